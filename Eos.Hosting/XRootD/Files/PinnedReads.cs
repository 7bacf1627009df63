using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Security.Cryptography;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using Redirect = Eos.Gateway.GatewayProtocol.Redirect;

namespace Eos.Host.XRootD;

/// <summary>
/// Pins a reader to the file version that it opened, even if the client reopens the file automatically.
/// </summary>
/// <remarks>
/// After a lost connection, the XRootD client reopens the file at the last address that a meta-manager redirected it
/// to, with only that address's query. The namespace port therefore first redirects a reader to itself, with the
/// version in the query, and caches the gateway's response meanwhile to avoid a second request. A file opened without
/// flags is reopened at its data port, with its first capability.
/// </remarks>
/// <param name="alias">The host name that this node shares with others, or empty if there is none.</param>
internal sealed class PinnedReads(string alias, IClock clock)
{
    private const int MaxWaiting = 4096;
    private static readonly TimeSpan CacheLifetime = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, (Redirect Answer, Instant Until)> _waiting = new();

    /// <summary>Checks whether the client needs the pinning redirect. Third-party copies never reopen files.</summary>
    public static bool NeedsPin(RootSession session, RootPath path) =>
        session.ReopensFiles
        && !IsPinned(path)
        && !path.Query.Keys.Any(key => key.StartsWith("tpc.", StringComparison.Ordinal));

    /// <summary>Opens the file. A client that reopens gets its version, with any appends, or ESTALE.</summary>
    public static async Task<Redirect> OpenAtGatewayAsync(
        EosClient caller,
        RootPath path,
        ImmutableArray<FsId> refused,
        CancellationToken cancel
    )
    {
        Task<Redirect> Open(ImmutableArray<FsId> without) =>
            caller.OpenReadAsync(path.Path, without, path.Options, cancel);

        if (!IsPinned(path))
            return await Open(refused);
        if (path.Value(RedirectKeys.FirstOpen).Length > 0)
        {
            // A filesystem that rejected an older version may have the current one.
            var newest = await Open([]);
            var tried = SignedCapability.Peek(path.Value(FstProtocol.CapabilityQuery));
            return tried?.Open == newest.Open ? await Open(refused) : newest;
        }
        try
        {
            var answer = await Open(refused);
            return await HasPinnedBytesAsync(caller, path, answer, cancel) ? answer : throw CreateStaleError(path);
        }
        catch (EosException gone) when (gone.Why is Errno.NoEntry or Errno.IsADirectory)
        {
            throw CreateStaleError(path);
        }
    }

    /// <summary>
    /// Opens the file at a data port. A pinned reader gets only the version in its capability, or ESTALE. On the first
    /// open, the client responds to ESTALE by returning to the namespace port.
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
            return opened.Refusal!.Why == Errno.InputOutput && await from.IsGoneAsync()
                ? throw CreateStaleError(path)
                : opened;
        if (reader.Record.Generation == from.Grant.Capability.Generation)
            return opened;
        await reader.DisposeAsync();
        throw CreateStaleError(path);
    }

    /// <summary>Redirects the client to this same port, with the version added to its query.</summary>
    public Reply Pin(RootSession session, RootPath path, Redirect answer)
    {
        var hop = RandomNumberGenerator.GetHexString(32);
        Cache(hop, answer);
        var query = path
            .Query.SetItem(RedirectKeys.Version, VersionOf(answer))
            .SetItem(RedirectKeys.Generation, GenerationOf(answer))
            .SetItem(RedirectKeys.PinnedResponse, hop);
        return Reply.Redirect(
            RootHost.Format(alias.Length > 0 ? alias : session.ServerAddress.Host),
            session.ServerAddress.Port,
            string.Join('&', query.Select(pair => $"{pair.Key}={pair.Value}"))
        );
    }

    /// <summary>Removes and returns the gateway response cached for this client, or null if there is none.</summary>
    public Redirect? Take(RootPath path) =>
        _waiting.TryRemove(path.Value(RedirectKeys.PinnedResponse), out var kept) && clock.Now < kept.Until
            ? kept.Answer
            : null;

    /// <summary>Returns the value for <see cref="RedirectKeys.Version"/>.</summary>
    public static string VersionOf(Redirect answer) => $"{answer.File}.{answer.Open}";

    /// <summary>Returns the value for <see cref="RedirectKeys.Generation"/>.</summary>
    public static string GenerationOf(Redirect answer) => $"{ReadVersion.Of(answer).Generation}";

    /// <summary>Checks whether a response is for the pinned version, or for one that only appends to it.</summary>
    private static async Task<bool> HasPinnedBytesAsync(
        EosClient caller,
        RootPath path,
        Redirect answer,
        CancellationToken cancel
    )
    {
        var pinned = path.Value(RedirectKeys.Version);
        if (pinned == VersionOf(answer))
            return true;
        try
        {
            return pinned.StartsWith($"{answer.File}.", StringComparison.Ordinal)
                && Digits.TryParse(path.Value(RedirectKeys.Generation), out uint generation)
                && await caller.DataPorts.ExtendsAsync(answer, generation, cancel);
        }
        catch (TransferFault fault)
        {
            throw fault.ToEosException();
        }
    }

    private static bool IsPinned(RootPath path) => path.Value(RedirectKeys.Version).Length > 0;

    private static EosException CreateStaleError(RootPath path) =>
        new(Errno.Stale, $"{path.Path} was changed, renamed or removed since it was opened");

    /// <summary>Caches a response. If abandoned entries fill the cache, it is cleared; a miss is harmless.</summary>
    private void Cache(string hop, Redirect answer)
    {
        if (_waiting.Count >= MaxWaiting)
            _waiting.Clear();
        _waiting[hop] = (answer, clock.Now + CacheLifetime);
    }
}
