using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Traffic;
using Eos.Views;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Opens a file for reading. The directory's rules decide access. The nearest online replica serves the read, with the
/// others as fallbacks.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OpenReadOperation(OpenRead request, VirtualIdentity who, OperationFacts facts)
    : OpenOperation(request.Head, who, facts)
{
    private const string ImplicitRequest = "eos:implicit-prepare";

    /// <summary>Whether the file is a snapshot's, whose data may still be that of the live file.</summary>
    private bool _isInSnapshot;

    /// <inheritdoc cref="Capability.Snapshot"/>
    private SnapshotRead? _snapshot;

    /// <summary>The file if it is already open; if null, the path is resolved and permissions are checked.</summary>
    internal HeldFile? Held { get; init; }

    /// <summary>Whether this is a speculative open, which is rejected if it would have any side effect.</summary>
    internal bool IsPrefetch { get; init; }

    /// <inheritdoc cref="PrefetchProtocol.Prefetch.IncludesHardLinks"/>
    internal bool PrefetchesHardLinks { get; init; }

    /// <summary>The result of a lookup that the caller has just made, or null to look the path up.</summary>
    internal (EosPath Real, DirectoryProtocol.Found Found)? Known { get; init; }

    protected override async Task<IFinal> RunAsync()
    {
        if (Held is { } held)
            return Authorize(EntryAction.Resume, held.Path, held.Found.Self, held.Found.Entry) is { } locked
                ? Refuse(locked, held.DisplayPath)
                : await OpenAsync(held.DisplayPath, held.Path, held.Found, RequestOptions.None);
        var (path, refused) = await ParseFileAsync(request.Path);
        if (refused is not null)
            return refused;
        var (options, bad) = RequestOptions.ParseToRead(request.Options);
        if (bad is not null)
            return Refuse(bad, path);
        var ((real, found), end) = Known is { } known
            ? await RecheckAsync(known)
            : await LookUpInParentAsync(path, follow: !IsPrefetch);
        if (end is null && PrefetchesHardLinks && found.Entry is FileEntry { File.IsHardLink: true })
            ((real, found), end) = await LookUpInParentAsync(path, follow: true);
        if (end is not null)
            return end;
        return await CheckReadAsync(EntryAction.Read, real, found) is { } denied
            ? Refuse(denied, path)
            : await OpenAsync(path, real, found, options);
    }

    /// <param name="real">The path with symbolic links resolved.</param>
    private async Task<IFinal> OpenAsync(
        EosPath path,
        EosPath real,
        DirectoryProtocol.Found found,
        RequestOptions options
    )
    {
        if (found.Entry is ChildEntry or FileEntry { File.IsLink: true })
            return Refuse(Errno.IsADirectory, $"{path}: is a directory");
        if (found.Entry is not FileEntry file)
            return Refuse(Errno.NoEntry, $"{path}: no such file or directory");

        if (file.File.InSnapshot is { } item)
            return await OpenInSnapshotAsync(path, real, found, item, options);
        if (IsPrefetch && !await MayPrefetchAsync(found, file.File))
            return Refuse(Errno.NotSupported, $"{path}: cannot be prefetched; open it separately");
        if (file.Name.Length > 0 && FileHolder.Recall(Op, found.Directory, file, Facts, Context) is { } recalled)
            return recalled;
        if (file.File.IsOffline())
            return await StageAsync(real);

        var holders = AvailableLocations(file.File, options);
        var source = FindInlineSource(file.File, holders);
        var canFailOver = request.IsRelayed && holders.Length > file.File.Content.Layout.Needed;
        while (source is null && !canFailOver && !holders.IsEmpty && await HasLostAsync([holders[0]]))
            holders = AvailableLocations(file.File, options);
        var client = await ClientOfAsync(Who, options, real, found.Self, writes: false);
        if (PolicyConversions.Find(Facts, ConversionPolicy.Access, file.File.Content) is not null)
            client = client with { ReportsClose = true };
        var answer = RedirectTo(path, found.Self, file.File, options, holders, client);
        if (answer is not Redirect redirect)
            return answer;
        if (IsPrefetch)
            return client.ReportsClose
                ? Refuse(Errno.NotSupported, $"{path}: cannot be prefetched, because its close must be reported")
                : redirect with
                {
                    Entry = EntryListing.ToEntry(path.Name, file.File).WithHome(found.Directory, Walked),
                };
        if (Held is null && EventsOf(Who, options) is { } events)
            if (await events.FireAsync(WorkflowNames.Open, real, found.Self, file.File) is { } failure)
                return failure;
        NoteAccess(found, file);
        redirect = redirect with
        {
            ContentType = file.File.Attributes.GetValueOrDefault(ObjectAttributes.ContentType, ""),
            ContentEncoding = file.File.Attributes.GetValueOrDefault(ObjectAttributes.ContentEncoding, ""),
            IsReport = file.File.IsReport(),
        };
        return !request.TakesBytes
            ? redirect
            : redirect with
            {
                Bytes = source is { } fs ? await ReadInlineAsync(fs, redirect.Capability) : default,
                Entry = EntryListing.ToEntry(path.Name, file.File).WithHome(found.Directory, Walked) with
                {
                    NeedsOpen = await HasOpenEventAsync(found.Self),
                },
            };
    }

    /// <summary>Opens the file that holds the data of a snapshot's entry. The response describes the entry.</summary>
    private async Task<IFinal> OpenInSnapshotAsync(
        EosPath path,
        EosPath real,
        DirectoryProtocol.Found found,
        TreeSnapshotItem item,
        RequestOptions options
    )
    {
        var shown = ((FileEntry)found.Entry!).File;
        var data =
            shown.Content.Size == 0 ? new(found.Directory, shown.WithLocations([]))
            : item.Holder is var (home, same) && PreservedFiles.Holds(same, PreservedName.Of(shown), shown.Content.Size)
                ? new(home, same)
            : await new PreservedFiles(item.Mark, Facts, Context).FindDataAsync(shown);
        if (data.File is not { } stored)
            return data.IsInTransit
                ? new Unknown(Op, $"{path}: its data is being moved")
                : Refuse(Errno.InputOutput, $"{path}: the snapshot's data was not found");

        var file = shown with { Id = stored.Id, Open = stored.Open, Content = stored.Content, InSnapshot = null };
        if (shown.Content.Size > 0)
        {
            var isPrefix = stored.Content.Size > shown.Content.Size;
            _snapshot = new(item.Mark, PreservedName.Of(shown), isPrefix ? null : stored.Content.Generation);
            file = file with { Content = PreservedFiles.ContentOf(shown, stored) };
        }

        var holder = found with
        {
            Self = found.Self with { Id = data.Directory },
            Entry = new FileEntry(real.Name, file),
        };
        _isInSnapshot = true;
        var answer = await OpenAsync(path, real, holder, options);
        return answer is Redirect redirect
            ? redirect with
            {
                File = shown.Id,
                Open = shown.Open,
                Entry = redirect.Entry is { } entry
                    ? entry with
                    {
                        Id = shown.Id.Value,
                        SnapshotEpoch = item.Epoch,
                        OtherLinks = (ulong)Math.Max(0, item.Links - 1),
                    }
                    : null,
            }
            : answer;
    }

    /// <summary>Gives this operation the shares and policies on the path of a known entry, from the cache.</summary>
    private async Task<Result<(EosPath, DirectoryProtocol.Found)>> RecheckAsync(
        (EosPath Real, DirectoryProtocol.Found Found) known
    )
    {
        var (place, _) = await GetCachedDirectoryAsync(known.Real.Parent);
        var isPlain =
            place is { Shares: null }
            && place.Directory == known.Found.Directory
            && place.Record.Attributes.SequenceEqual(known.Found.Self.Attributes);
        return isPlain ? known : await LookUpInParentAsync(known.Real, follow: true);
    }

    private async Task<bool> MayPrefetchAsync(DirectoryProtocol.Found found, FileRecord file) =>
        file is { Content.Size: > 0 and <= Capability.SmallBytes, Opened: null or { Delegation: null } }
        && !file.IsOffline()
        && FindDueResolution(found, file) is null
        && !await HasOpenEventAsync(found.Self);

    private async Task<bool> HasOpenEventAsync(DirectoryRecord directory) =>
        EventsOf(Who, RequestOptions.None) is { } events && await events.HasAsync(WorkflowNames.Open, directory);

    /// <summary>Returns the filesystem that reads the file for the response, or null for a plain redirect.</summary>
    private FsId? FindInlineSource(FileRecord file, ImmutableArray<FsId> holders)
    {
        if (!request.TakesBytes || holders.IsEmpty || file.Content.Size is 0 or > Capability.SmallBytes)
            return null;
        if (_snapshot is { IsPrefix: true })
            return null; // The data server would wait for a gateway, while this one waits for the data server.
        foreach (var fs in holders.Where(fs => IsLocal(fs) && !IsSuspect(fs) && Facts.ForwardedFrom is null))
            return fs;
        return !IsSuspect(holders[0]) && Facts.Inline.CanUse([holders[0]], Facts) ? holders[0] : null;
    }

    /// <returns>The verified data, or none if the client must use the data port.</returns>
    private async Task<ReadOnlyMemory<byte>> ReadInlineAsync(FsId fs, string capability) =>
        IsLocal(fs) ? await Context.CarryAsync(here => here.ReadAsync(capability))
        : await Facts.Inline.AskAsync(Context, [new InlineProtocol.ReadFile(fs, Facts.NewOp(), capability)])
            is [var read]
            ? read.Bytes
        : default;

    private bool IsLocal(FsId fs) => Facts.View().Filesystems.GetValueOrDefault(fs) is { IsHere: true };

    private bool IsSuspect(FsId fs) => ViewRules.IsSuspect(Facts.View(), fs);

    /// <summary>Rejects the read of an offline file and, except over HTTP, stages the file for a retry.</summary>
    private async Task<IFinal> StageAsync(EosPath file)
    {
        var stage = new WorkflowProtocol.Prepare(request.Head, file.ToString(), TapeStep.Stage, ImplicitRequest);
        var answer = request.Head.Claim.Door is "http" or "https"
            ? null
            : await new PrepareOperation(stage, Who, Facts) { CausedBy = WorkflowNames.Offline }.RunAsync(Context);
        return answer is null or Status
            ? Refuse(
                Errno.NoMedium,
                $"{file}: it is on tape only; {(answer is null ? "stage it first" : "it is being staged")}"
            )
            : answer;
    }

    /// <summary>
    /// Updates the access time if it is tracked and stale, unless writes are stalled. The update is not awaited and may
    /// be lost.
    /// </summary>
    private void NoteAccess(DirectoryProtocol.Found found, FileEntry file)
    {
        if (FindDueResolution(found, file.File) is not { } resolution)
            return;

        var stalls = AccessBook.Parse(Facts.Instance()).Stalls;
        if (stalls.ContainsKey("*") || stalls.ContainsKey("w:*"))
            return;
        Context.TellDirectory(
            new DirectoryProtocol.NoteAccess(found.Directory, Facts.NewOp(), file.Name, file.File.Id, resolution)
        );
    }

    /// <summary>Returns the access time resolution, or null if the time is not tracked or is recent enough.</summary>
    private TimeSpan? FindDueResolution(DirectoryProtocol.Found found, FileRecord file)
    {
        var attributes = AttributeRules.Effective(Caller, found.Self);
        var space = SpaceAttributes.SpaceOf(attributes) is { Length: > 0 } named ? named : Facts.Settings.Usual.Space;
        var ofSpace = Facts.View().Configuration.SpaceKeys(space).GetValueOrDefault(AccessTimeRules.SpaceKey);
        return
            AccessTimeRules.Resolution(attributes, ofSpace) is { } resolution
            && AccessTimeRules.IsDue(file, resolution, Facts.Now)
            ? resolution
            : null;
    }

    /// <summary>Returns the filesystems that the client has excluded from the read.</summary>
    private ImmutableArray<FsId> Excluded(FileRecord file, RequestOptions options)
    {
        var unwanted = file.Content.Locations.Where(fs => options.Forced is { } only && fs != only);
        return [.. request.Excluded, .. options.Excluded, .. unwanted];
    }

    /// <summary>Returns the filesystems that can serve the file, best first.</summary>
    private ImmutableArray<FsId> AvailableLocations(FileRecord file, RequestOptions options)
    {
        var excluded = Excluded(file, options);
        var locations = IsEmptyWithoutReplicas(file) ? [.. Facts.View().Filesystems.Keys] : file.Content.Locations;
        var holders = ViewRules
            .Holders(Facts.View(), locations, Facts.Now, Facts.Settings.OfflineAfter)
            .Where(h => !excluded.Contains(h.Fs) && !Lost.Contains(h.Fs))
            .ToList();
        var ordered = holders is [var only] ? [only.Fs] : Access.Order(holders, Geotag, Facts.Turn);
        return IsEmptyWithoutReplicas(file) ? [.. ordered.Take(1)] : ordered;
    }

    /// <summary>Checks for an empty file without replicas, which any filesystem serves without an open id.</summary>
    private static bool IsEmptyWithoutReplicas(FileRecord file) => file.Content is { Size: 0, Locations.IsEmpty: true };

    /// <summary>Marks suspect disks, and numbers the stripes in the order of the upload's locations.</summary>
    private ImmutableArray<ReplicaPlace> WithReadHints(ImmutableArray<ReplicaPlace> places, Content content) =>
        [
            .. places.Select(place =>
                place with
                {
                    LikelyStripe = content is { Layout.IsCoded: true, Size: > 0 }
                        ? content.Locations.IndexOf(place.Fs)
                        : null,
                    IsSuspect = IsSuspect(place.Fs),
                }
            ),
        ];

    private IFinal RedirectTo(
        EosPath path,
        DirectoryRecord directory,
        FileRecord file,
        RequestOptions options,
        ImmutableArray<FsId> holders,
        TransferClient client
    )
    {
        var excluded = Excluded(file, options);
        var places = ViewRules.Places(Facts.View(), holders);
        if (file.Content.Locations.IsEmpty && places.IsEmpty)
            return new Refused(Op, Errno.NoDevice, $"{path}: has no replica");
        var isReadable = IsEmptyWithoutReplicas(file) || places.Length >= file.Content.Layout.Needed;
        if (
            !isReadable
            && Facts.IsLearning
            && file.Content.Locations.Any(fs => !excluded.Contains(fs) && !Facts.View().Filesystems.ContainsKey(fs))
        )
            return new Unknown(Op, $"{path}: the filesystems that store the file are not known yet");
        var missed = file.Content.Locations.Except(holders).Except(excluded);
        if (!isReadable && (JustLost.Union(Restarting).Intersect(missed).Any() || HasReturned(missed)))
            return new Unknown(Op, $"{path}: the filesystems that store the file have just gone offline");
        if (!isReadable)
            return new Refused(
                Op,
                Errno.NetworkUnreachable,
                (
                    file.Content.Layout.IsCoded
                        ? $"{path}: only {places.Length} of {file.Content.Layout.Needed} required stripes are online"
                        : $"{path}: all replicas are offline"
                ) + (excluded.IsEmpty ? "" : " or excluded")
            );

        var attributes = AttributeRules.Effective(Caller, directory);
        var capability = new Capability(
            CapabilityOperation.Read,
            IsEmptyWithoutReplicas(file) ? default : file.Open,
            file.Id,
            directory.Id,
            path.ToShortString(),
            WithReadHints(places, file.Content),
            new CapabilityContent(
                file.Content.Layout,
                file.Content.Checksum,
                file.Content.Size,
                0,
                Facts.Settings.MaxFileSize,
                0
            ),
            new CapabilityGrant(Who.Uid, Who.Gid, Facts.Now + Facts.Settings.CapabilityLife)
        )
        {
            Generation = file.Content.Generation,
            Lineage = file.Content.Lineage,
            IsExactVersion = _isInSnapshot,
            Snapshot = _snapshot,
            Modified = file.Times.Modified,
            Client = client,
            Pace = Pace(
                SpaceAttributes.SpaceOf(attributes) is { Length: > 0 } named
                    ? named
                    : options.Space ?? Facts.Settings.Usual.Space,
                attributes,
                options,
                writes: false
            ),
        };
        return new Redirect(
            Op,
            places[0].Host,
            places[0].Port,
            path.ToShortString(),
            Facts.Sign(capability),
            file.Id,
            file.Open,
            file.Content.Size
        )
        {
            Locations = capability.Locations,
            ServerKeys = Facts.KeysOf(places[0]),
        };
    }
}
