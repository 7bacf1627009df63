using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Security.Cryptography;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using Redirect = Eos.Gateway.GatewayProtocol.Redirect;

namespace Eos.Host.XRootD;

/// <summary>Keeps a reader at the version that it has opened, also when it opens the file again by itself.</summary>
/// <remarks>
/// After a broken connection XRootD's library opens the file again at the last address where a manager of managers has
/// redirected it, with the keys of that address alone. So the port for names first sends a reader to itself, with the
/// version among the keys. The gateway's answer waits here meanwhile: it is asked once. A file that was
/// opened without any flag is opened again at its data port, with its first capability.
/// </remarks>
/// <param name="alias">The name that clients use for this node and others; empty: there is none.</param>
internal sealed class PinnedReads(string alias, IClock clock)
{
    private const int MaxWaiting = 4096;
    private static readonly TimeSpan HopTime = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, (Redirect Answer, Instant Until)> _waiting = new();

    /// <summary>Whether the client is sent to this port once more. Third-party copies do not open again.</summary>
    public static bool NeedsPin(RootSession session, RootPath path) =>
        session.ReopensFiles
        && !IsPinned(path)
        && !path.Query.Keys.Any(key => key.StartsWith("tpc.", StringComparison.Ordinal));

    /// <summary>Asks the gateway; a client that opens again gets its version or ESTALE.</summary>
    /// <param name="open">Asks for the file without these filesystems.</param>
    public static async Task<Redirect> AskAsync(
        RootPath path,
        ImmutableArray<FsId> refused,
        Func<ImmutableArray<FsId>, Task<Redirect>> open
    )
    {
        if (!IsPinned(path))
            return await open(refused);
        if (path.Value(RedirectKeys.FirstOpen).Length > 0)
        {
            // a filesystem that has refused an older version may have this one
            var newest = await open([]);
            var tried = SignedCapability.Peek(path.Value(FstProtocol.CapabilityQuery));
            return tried?.Open == newest.Open ? await open(refused) : newest;
        }
        try
        {
            var answer = await open(refused);
            return VersionOf(answer) == path.Value(RedirectKeys.Version) ? answer : throw Changed(path);
        }
        catch (EosException gone) when (gone.Why is Errno.NoEntry or Errno.IsADirectory)
        {
            throw Changed(path);
        }
    }

    /// <summary>
    /// Opens the file at a data port; for a pinned reader only in the version of its capability. At its first open the
    /// library takes ESTALE back to the port for names.
    /// </summary>
    public static async Task<TransferOutcome<FileReader>> OpenAsync(
        DataServer server,
        Admission from,
        RootPath path,
        CancellationToken cancel
    )
    {
        var opened = await server.OpenReadAsync(from.WithPin(Guid.NewGuid()), alone: false, cancel);
        if (!IsPinned(path))
            return opened;
        if (opened.Value is not { } reader)
            return opened.Refusal!.Why == Errno.InputOutput && from.IsGone() ? throw Changed(path) : opened;
        if (reader.Record.Generation == from.Grant.Capability.Generation)
            return opened;
        await reader.DisposeAsync();
        throw Changed(path);
    }

    /// <summary>Sends the client to this port again, with all its keys and the version.</summary>
    public Reply Pin(RootSession session, RootPath path, Redirect answer)
    {
        var hop = RandomNumberGenerator.GetHexString(32);
        Keep(hop, answer);
        var query = path.Query.SetItem(RedirectKeys.Version, VersionOf(answer)).SetItem(RedirectKeys.Hop, hop);
        return Reply.Redirect(
            RootHost.Write(alias.Length > 0 ? alias : session.Here.Host),
            session.Here.Port,
            string.Join('&', query.Select(pair => $"{pair.Key}={pair.Value}"))
        );
    }

    /// <summary>The answer that waits for this client, once; null: there is none.</summary>
    public Redirect? Take(RootPath path) =>
        _waiting.TryRemove(path.Value(RedirectKeys.Hop), out var kept) && clock.Now < kept.Until ? kept.Answer : null;

    /// <summary>The value of <see cref="RedirectKeys.Version"/>.</summary>
    public static string VersionOf(Redirect answer) => $"{answer.File}.{answer.Open}";

    private static bool IsPinned(RootPath path) => path.Value(RedirectKeys.Version).Length > 0;

    private static EosException Changed(RootPath path) =>
        new(Errno.Stale, $"{path.Path} was changed, renamed or removed since it was opened");

    /// <summary>Clients that never come back fill the table. Who loses an answer has the gateway asked again.</summary>
    private void Keep(string hop, Redirect answer)
    {
        if (_waiting.Count >= MaxWaiting)
            _waiting.Clear();
        _waiting[hop] = (answer, clock.Now + HopTime);
    }
}
