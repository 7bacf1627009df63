using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using Eos.Client;
using Eos.Fst;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Host.XRootD;

internal sealed partial class NameRequests
{
    private const string BookingSizeKey = "eos.bookingsize";

    private async Task<Reply> OpenAsync(Request request, CancellationToken cancel)
    {
        var path = RootPath.Parse(request.Text);
        var options = (OpenOptions)request.UInt16(6) | path.OriginalOptions;
        var caller = ClientFor(path);
        var refused = GetFailedFilesystems(path);
        var isAgain = local.IsReopening(path, options);
        if (isAgain && local.TakeReconnectRedirect(path, options) is { } earlier)
            return earlier;
        if ((options & OpenOptions.Writing) == 0)
            return isAgain
                ? throw new EosException(Errno.Stale, $"{path.Path} may have changed since it was opened")
                : await OpenToReadAsync(request, caller, path, refused, cancel);

        ThrowIfInvalid(RequestOptions.Parse(path.Options).Refusal);
        if (isAgain)
            options |= OpenOptions.New; // It is no longer known whether the first open allowed overwriting.
        var mode = ModeOf(request);
        GatewayProtocol.Redirect to;
        try
        {
            to = await OpenToWriteAsync(caller, path, options, mode, refused, cancel);
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry && MakesParents(path, options))
        {
            var parent = path.Path[..Math.Max(1, path.Path.LastIndexOf('/'))];
            await caller.MakeDirectoryAsync(parent, parents: true, cancel: cancel);
            to = await OpenToWriteAsync(caller, path, options, mode, refused, cancel);
        }
        return await local.TryOpenAsync(request, path, options, to, (Keys, Redirect), cancel) ?? Redirect();

        string Keys() => BuildRedirectQuery(to, refused, options);

        Reply Redirect() => RedirectToDataPort(to, refused, options);
    }

    private async Task<Reply> OpenToReadAsync(
        Request request,
        EosClient caller,
        RootPath path,
        ImmutableArray<FsId> refused,
        CancellationToken cancel
    )
    {
        ThrowIfInvalid(RequestOptions.ParseToRead(path.Options).Refusal);
        var pinned = pins.Take(path);
        var found = pinned ?? await PinnedReads.OpenAtGatewayAsync(caller, path, refused, cancel);
        var needsPin = PinnedReads.NeedsPin(session, path);
        var options = (OpenOptions)request.UInt16(6);
        if (found.IsReport && _commands is not null)
            return await _commands.OpenAsync(() => report.ReadAsync(cancel), options.HasFlag(OpenOptions.ReturnStat));
        if (
            (!needsPin || local.IsCopy(path))
            && await local.TryOpenAsync(request, path, options, found, (Keys, Again), cancel) is { } here
        )
            return here;
        if (needsPin)
            return pins.Pin(session, path, found);
        return pinned is null
            ? RedirectToDataPort(found, refused)
            : RedirectToDataPort(found, refused).WithKey(RedirectKeys.FirstOpen, "1");

        string Keys() => BuildRedirectQuery(found, refused);

        Reply Again() =>
            RedirectToDataPort(found, refused)
                .WithKey(RedirectKeys.Version, PinnedReads.VersionOf(found))
                .WithKey(RedirectKeys.Generation, PinnedReads.GenerationOf(found));
    }

    /// <summary>Returns the requested mode plus owner read and write access, or null if no mode is given.</summary>
    private static uint? ModeOf(Request open) =>
        (open.UInt16(4) & Modes.Permissions) is > 0 and var bits ? bits | Modes.OwnerReadWrite : null;

    private static bool MakesParents(RootPath path, OpenOptions options) =>
        (options & (OpenOptions.MakeParents | OpenOptions.Async)) != 0
        && ((options & OpenOptions.Fresh) != 0 || path.AnnouncedLength.Length > 0);

    private async Task<GatewayProtocol.Redirect> OpenToWriteAsync(
        EosClient caller,
        RootPath path,
        OpenOptions options,
        uint? mode,
        ImmutableArray<FsId> refused,
        CancellationToken cancel
    )
    {
        var opening = OpeningOf(path, options);
        if ((options & OpenOptions.Fresh) == 0)
        {
            try
            {
                return await UpdateAsync(refused);
            }
            catch (EosException only) when (only.Reason == ErrorReason.NoTakeover)
            {
                return await UpdateAsync([]); // The failure may have passed.
            }
            catch (EosException missing) when (missing.Why == Errno.NoEntry && path.AnnouncedLength.Length > 0)
            {
                // An interrupted upload leaves no file, so `xrdcp --continue` restarts from the first byte.
            }
        }
        var query = path.Options;
        if (path.AnnouncedLength is { Length: > 0 } size && !query.ContainsKey(BookingSizeKey))
            query = query.SetItem(BookingSizeKey, size);
        var whole = new PutOptions(Overwrite: options.HasFlag(OpenOptions.Delete))
        {
            Query = query,
            Mode = mode,
            Opening = opening,
        };
        return await OpenWholeAsync(caller, path, whole, refused, cancel);

        Task<GatewayProtocol.Redirect> UpdateAsync(ImmutableArray<FsId> avoided) =>
            caller.OpenUpdateAsync(
                head => new GatewayProtocol.OpenUpdate(head, path.Path)
                {
                    Opening = opening,
                    MaySync = true,
                    Avoided = avoided,
                },
                cancel
            );
    }

    /// <summary>
    /// Opens a file for upload. A restarted upload may overwrite the file that its first attempt stored before the
    /// server failed.
    /// </summary>
    private static async Task<GatewayProtocol.Redirect> OpenWholeAsync(
        EosClient caller,
        RootPath path,
        PutOptions options,
        ImmutableArray<FsId> refused,
        CancellationToken cancel
    )
    {
        try
        {
            return await caller.OpenWriteAsync(path.Path, options, refused, cancel);
        }
        catch (EosException there)
            when (there.Why == Errno.Exists && ulong.TryParse(path.Value(RedirectKeys.File), out var own))
        {
            options = options with { Overwrite = true, Replaces = new FileId(own) };
            return await caller.OpenWriteAsync(path.Path, options, refused, cancel);
        }
    }

    /// <summary>Chooses the write mode. Copy tools write in order and announce the size, but xrdcp may not.</summary>
    private GatewayProtocol.Opening OpeningOf(RootPath path, OpenOptions options)
    {
        var isFresh = (options & OpenOptions.Fresh) != 0;
        if (path.AnnouncedLength.Length > 0 || (isFresh && session.App == "xrdcp"))
            return GatewayProtocol.Opening.Transfer;
        return options.HasFlag(OpenOptions.Posc) || path.Value("tpc.src").Length > 0
            ? GatewayProtocol.Opening.HandleAllOrNothing
            : GatewayProtocol.Opening.Handle;
    }

    /// <summary>Redirects a truncate request to the data port, which performs it.</summary>
    private async Task<Reply> TruncateAsync(Request request, CancellationToken cancel)
    {
        var path = RootPath.Parse(request.Text);
        return RedirectToDataPort(await ClientFor(path).OpenUpdateAsync(path.Path, cancel), []);
    }

    /// <summary>Returns the filesystems that failed for this open. The <c>tried</c> key names only hosts.</summary>
    private static ImmutableArray<FsId> GetFailedFilesystems(RootPath path) =>
        path.Value(RedirectKeys.Tried).Length == 0
            ? []
            :
            [
                .. $"{path.Value(RedirectKeys.Refused)},{path.Value(RedirectKeys.Filesystem)}"
                    .Split(',', StringSplitOptions.RemoveEmptyEntries)
                    .Where(text => Digits.TryParse(text, out uint _))
                    .Select(text => new FsId(uint.Parse(text, CultureInfo.InvariantCulture)))
                    .Distinct(),
            ];

    /// <summary>
    /// Builds the redirect to a data port. A loopback host is replaced by the host that the client used for this node.
    /// </summary>
    private Reply RedirectToDataPort(
        GatewayProtocol.Redirect redirect,
        ImmutableArray<FsId> refused,
        OpenOptions options = OpenOptions.None
    )
    {
        // The gateway's redirect contains only the HTTP port.
        var port = SignedCapability.Peek(redirect.Capability)?.Places[0].RootPort ?? 0;
        if (port == 0)
            throw new EosException(Errno.NotSupported, $"{redirect.Host} does not serve its files over root://");
        var isHere = IPAddress.TryParse(redirect.Host, out var address) && IPAddress.IsLoopback(address);
        var host = isHere ? session.ServerAddress.Host : redirect.Host;
        return Reply.Redirect(RootHost.Format(host), port, BuildRedirectQuery(redirect, refused, options));
    }

    /// <summary>Returns the query parameters for the data port, which are added to the client's own.</summary>
    private string BuildRedirectQuery(
        GatewayProtocol.Redirect redirect,
        ImmutableArray<FsId> refused,
        OpenOptions options = OpenOptions.None
    )
    {
        var query =
            $"{FstProtocol.CapabilityQuery}={redirect.Capability}&{RedirectKeys.Manager}={RootHost.Format(session.ServerAddress)}"
            + $"&{RedirectKeys.Filesystem}={redirect.Locations.FirstOrDefault()}"
            + $"&{RedirectKeys.Refused}={string.Join(',', refused)}";
        if ((options & OpenOptions.FirstOnly) != 0)
            query += $"&{RedirectKeys.OriginalOptions}={(int)(options & OpenOptions.FirstOnly)}";
        return query;
    }

    private static void ThrowIfInvalid(Refusal? bad)
    {
        if (bad is not null)
            throw new EosException(bad.Why, bad.Text);
    }
}
