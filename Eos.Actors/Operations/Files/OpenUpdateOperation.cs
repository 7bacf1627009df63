using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Opens a file for an in-place update. All available replicas change together; the others are dropped at the commit
/// and recreated. For a handle, the directory stores nothing until a commit.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OpenUpdateOperation(OpenUpdate request, VirtualIdentity who, OperationFacts facts)
    : OpenOperation(request.Head, who, facts)
{
    /// <summary>The max file size for which a client waits for a new replica, in bytes.</summary>
    private const ulong MaxSizeToAwaitCopy = 64 << 20;

    /// <summary>The file if it is already open; if null, the path is resolved and permissions are checked.</summary>
    internal HeldFile? Held { get; init; }

    private VirtualIdentity Writer => Held?.Holder ?? Who;

    protected override async Task<IFinal> RunAsync()
    {
        if (Held is { } held)
            return
                Facts.AuthorizeWithoutPath(Writer.Caller, EntryAction.Resume, held.Found.Self, held.Found.Entry)
                    is { } locked
                ? Refuse(locked, held.DisplayPath)
                : await OpenAsync(held.DisplayPath, held.Path, held.Found);
        var (path, refused) = await ParseFileAsync(request.Path);
        if (refused is not null)
            return refused;
        var ((real, found), end) = await LookUpInParentAsync(path, follow: true);
        if (end is not null)
            return end;
        // Only a mount sends a modification time.
        var judged = request.Modified is null ? found.Entry : PosixRules.AsOpened(Caller, found.Entry);
        return Authorize(EntryAction.Write, real, found.Self, judged) is { } denied
            ? Refuse(denied, path)
            : await OpenAsync(path, real, found);
    }

    /// <param name="real">The path with symbolic links resolved.</param>
    private async Task<IFinal> OpenAsync(EosPath path, EosPath real, DirectoryProtocol.Found found)
    {
        if (found.Entry is ChildEntry or FileEntry { File.IsLink: true })
            return Refuse(Errno.IsADirectory, $"{path}: is a directory");
        if (found.Entry is not FileEntry { File: var file } entry)
            return Refuse(Errno.NoEntry, $"{path}: no such file or directory");
        if (FileHolder.Recall(Op, found.Directory, entry, Facts, Context) is { } recalled)
            return recalled;
        if (ValidateUpdating(file) is { } error)
            return Refuse(error, path);
        var isLook = Held is { IsReadOnly: true };
        if (!isLook && ReservedNames.CheckUpdate(real) is { } immutable)
            return Refuse(immutable);

        var readOnly = isLook ? [] : MountedReadOnly(file.Content);
        if (!readOnly.IsEmpty && file.Content.Locations.Length - readOnly.Length < file.Content.Layout.Needed)
            return Refuse(Errno.ReadOnly, $"{path}: filesystem {readOnly[0]} is mounted read-only; drain it");
        var serving = (await OrderReplicasAsync(file)).RemoveAll(place => readOnly.Contains(place.Fs));
        if ((isLook ? serving : await ExcludeDrainedAsync(real, file.Content, serving)) is not { } places)
            return new Unknown(Op, $"{path}: a replica is being created to replace one on a drained node");
        if (await ValidateLocationsAsync(path, real, file.Content, places, isLook) is { } tooFew)
            return tooFew;
        var (directory, missing) = await GetEffectiveDirectoryAsync(real.Parent);
        if (missing is not null)
            return missing;
        if (!isLook && Encryption.ValidateDirectory(directory.Record.Attributes) is { } unsupported)
            return Refuse(unsupported, path);
        // Only the commits of a handle pass a gateway, which keeps the S3 version or snapshot data that each replaces.
        var keepsOld = BucketRulesOf(directory) is not null || PreservationRules.MarkOf(found.Self, file) != default;
        if (request is { Opening: Opening.Transfer, MaySync: true } && keepsOld)
            return await new OpenUpdateOperation(request with { Opening = Opening.Handle }, Who, Facts).RunAsync(
                Context
            );

        var attributes = AttributeRules.Effective(Caller, found.Self);
        var space = SpaceAttributes.SpaceOf(attributes) is { Length: > 0 } named ? named : Facts.Settings.Usual.Space;
        var left = Writer.Uid == 0 ? null : await Quota.AskVolumeLeftAsync(directory, space, file.Owner);
        var capability = CapabilityFor(path, real, found, file, places) with
        {
            Pace = Pace(space, attributes, RequestOptions.None, writes: true),
            Allowed = left is { } volume
                ? Math.Max(Granted, file.Content.Size + file.Content.Layout.LogicalOf(volume))
                : null,
        };
        if (isLook)
            return RedirectTo(capability.ToReadBasis());
        if (Held is { Modified: not null })
            return await StoreOpenAsync(path, real, directory, found, capability);
        capability = capability with
        {
            Client = await ClientOfAsync(Writer, RequestOptions.None, real, found.Self, writes: true),
        };
        if (request.Opening == Opening.Transfer)
            return await StoreOpenAsync(
                path,
                real,
                directory,
                found,
                capability with
                {
                    Handle = HandleHolder.Direct(Writer),
                }
            );
        var isAllOrNothing = request.Opening == Opening.HandleAllOrNothing;
        var terms = new HandleTerms(new HandleHolder(Who).Write(), isAllOrNothing, IsNew: false);
        return RedirectTo(capability with { Handle = terms });
    }

    private async Task<IFinal> StoreOpenAsync(
        EosPath path,
        EosPath real,
        KnownPlace directory,
        DirectoryProtocol.Found found,
        Capability capability
    )
    {
        var file = ((FileEntry)found.Entry!).File;
        var lineage = KeepsSnapshotData(found.Self, file) ? PreservedName.Of(file) : default(PreservedName?);
        var preservation = new PreserveFileOperation(request.Head with { Anchors = [] }, path, found, file, Facts)
        {
            Updated = capability.Locations,
            Writer = (Writer.Uid, real),
        };
        if (lineage is null && await preservation.RunAsync(Context) is not Done and var unpreserved)
            return unpreserved;

        var entry = new FileEntry(real.Name, file);
        var bucket = BucketRulesOf(directory) is { } rules && KeyHistory.IsKept(entry, rules) ? rules : null;
        var (copy, failed) =
            bucket is null || RewriteRules.IsPlaceholder(file)
                ? default
                : await CopyVersionOperation.CopyAsync(directory, directory.Directory, entry, Op, Facts, Context);
        if (failed is not null)
            return failed;

        // A gateway may learn of the format late, and the file's list must have no gaps.
        var isRecorded = Facts.Format >= Levels.LiveFilesFormat || file.RecentUpdates.Length > 0;
        var plan = new DirectoryProtocol.OpenPlan(file.Id, file.Content.Layout, file.Content.Locations, null)
        {
            Replaces = file.Id,
            Updates = file.Open,
            Limit = capability.Allowed,
            IsHeldOpen = Held is not null,
            IsAppend = request.IsAppend,
            IsRecorded = isRecorded,
            MarksMount = isRecorded && Held is not null && request.Head.Open is not null,
            Unwritten = Holes.Accept(Held is null ? null : request.Head.Open),
            Bucket = bucket,
            Preserves = copy,
            SnapshotEpoch = preservation.Epoch,
            IsPreserved = preservation.IsPreserved,
            Lineage = lineage,
        };
        var call = Held is null ? Call : Call with { Caller = Writer.Caller with { SpaceRules = Caller.SpaceRules } };
        var ((_, reply), gone) = await AskAtAsync(real.Parent, parent => new DirectoryProtocol.OpenFile(
            parent,
            call,
            real.Name,
            Overwrite: true,
            plan
        ));
        if (gone is not null)
            return gone;
        // A service has changed the locations or layout since the lookup; the client's retry will use them.
        if (reply is DirectoryProtocol.Refused { Why: Errno.Stale })
            return new Unknown(Op, $"{path}: the file changed while it was being opened");
        // A retry gets the open of the first attempt, which cannot commit to a replica created since.
        if (reply is DirectoryProtocol.FileOpened first && capability.Locations.Except(first.Open.Plan.Locations).Any())
            return Refuse(Errno.Busy, $"{path}: its replicas have moved while it was being opened");
        return reply is DirectoryProtocol.FileOpened opened
            ? RedirectTo(
                capability with
                {
                    Open = opened.Open.Id,
                    Directory = opened.Directory,
                    Lineage = opened.Open.Plan.Lineage,
                    RecentUpdates = Held is null || plan.MarksMount ? "" : file.RecentUpdates,
                }
            ) with
            {
                Appends = request.IsAppend || plan.MarksMount ? file.Appends : "",
                MarksMount = opened.Open.Plan.MarksMount,
            }
            : Refuse(reply, path);
    }

    /// <summary>Checks for an append, after which snapshots show a prefix of the file and need no copy.</summary>
    private bool KeepsSnapshotData(DirectoryRecord directory, FileRecord file) =>
        PreservationRules.MarkOf(directory, file) != default
        && file.Content is { Layout.IsCoded: false, Size: > 0 }
        && (request.IsAppend || request.FirstOffset >= file.Content.Size);

    /// <summary>Returns the file's read-only filesystems, whose copies an update replaces like lost ones.</summary>
    private ImmutableArray<FsId> MountedReadOnly(Content content)
    {
        var filesystems = Facts.View().Filesystems;
        return content.Locations.RemoveAll(fs =>
            filesystems.GetValueOrDefault(fs)?.Report.Health.Error != Errno.ReadOnly
        );
    }

    private static Refusal? ValidateUpdating(FileRecord file) =>
        file.IsOffline() ? new Refusal(Errno.NoMedium, "it is on tape only; stage it first")
        : file.Content.Locations.IsEmpty
            ? new Refusal(Errno.NoDevice, "it has no replica to update; upload the whole file instead")
        : null;

    /// <summary>
    /// Excludes locations on drained nodes, which may stop during the update, unless too few others exist or can be
    /// created soon. Returns null while a replacement is being created.
    /// </summary>
    private async Task<ImmutableArray<ReplicaPlace>?> ExcludeDrainedAsync(
        EosPath real,
        Content content,
        ImmutableArray<ReplicaPlace> serving
    )
    {
        var drained = ViewRules.Drained(Facts.View());
        if (!drained.Any(content.Locations.Contains))
            return serving;
        var others = serving.RemoveAll(place => drained.Contains(place.Fs));
        if (others.Length >= OpenRules.MinCopiesToUpdate(content.Layout, content.Locations.Length))
            return others;

        var mayWait = request.Opening == Opening.Transfer && content.Size <= MaxSizeToAwaitCopy;
        if (!mayWait || others.Length < content.Layout.Needed)
            return serving;
        return await ReplaceLostAsync(real, drained) is Arranged { Work.IsEmpty: false } ? null : serving;
    }

    /// <summary>Returns null if enough copies are online; transient shortages make the client retry.</summary>
    private async Task<IFinal?> ValidateLocationsAsync(
        EosPath path,
        EosPath real,
        Content content,
        ImmutableArray<ReplicaPlace> places,
        bool isLook
    )
    {
        var online = places.Length;
        var missing = content.Locations.Except(places.Select(place => place.Fs)).ToList();
        var least = isLook
            ? content.Layout.Needed
            : OpenRules.MinCopiesToUpdate(content.Layout, content.Locations.Length);
        if (online >= least && (isLook || !missing.Except(ViewRules.Drained(Facts.View())).Any()))
            return null;
        var parts = content.Layout.IsCoded ? "stripes" : "replicas";
        var text = $"{path}: {online} of its {content.Locations.Length} {parts} are online; it needs {least}";
        if (Facts.IsLearning || JustLost.Any(content.Locations.Contains))
            return new Unknown(Op, text);
        if (online >= least)
            return null;

        var isRestarting = Restarting.Any(missing.Contains);
        var readOnly = isLook ? [] : MountedReadOnly(content);
        var replacing = online < content.Layout.Needed ? null : await ReplaceLostAsync(real, readOnly);
        if (replacing is not Arranged { Work.IsEmpty: false })
        {
            var mayPass = isRestarting || HasReturned(missing.Except(readOnly));
            return mayPass || IsWorthAnotherTry(replacing, content.Layout, least)
                ? new Unknown(Op, text)
                : Refuse(Errno.TryAgain, text);
        }
        if (request.Opening != Opening.Transfer)
            return null; // The handle's first commit waits for the new copies.
        return content.Size <= MaxSizeToAwaitCopy || isRestarting
            ? new Unknown(Op, text)
            : Refuse(Errno.Busy, $"{text}; replacements are being created");
    }

    /// <summary>Checks whether a retry may succeed after no copy was ordered; space is not the only cause.</summary>
    private bool IsWorthAnotherTry(IFinal? replacing, LayoutId layout, int least) =>
        replacing switch
        {
            Arranged => layout.Stripes >= least, // An earlier attempt's copy has completed the file's locations.
            Refused => JustLost.Any(),
            _ => replacing is Unknown,
        };

    /// <summary>Reads the file again, and orders copies to replace the unavailable ones.</summary>
    /// <param name="drained">Filesystems to treat as lost even if they are online.</param>
    private Task<IFinal> ReplaceLostAsync(EosPath file, ImmutableArray<FsId> drained)
    {
        var adjust = new AdjustReplicas(request.Head, file.ToString(), KeepsAll: true)
        {
            Excluded = [.. Lost, .. drained],
        };
        return new AdjustOperation(adjust, HeldFileOperation.RootIdentity, Facts)
        {
            Timeout = TimeSpan.Zero,
            Leaving = drained,
        }.RunAsync(Context);
    }

    /// <summary>Returns the available replicas, head first. All handles of a file get the same head.</summary>
    private async Task<ImmutableArray<ReplicaPlace>> OrderReplicasAsync(FileRecord file)
    {
        var locations = file.Content.Locations;
        var holders = ViewRules.Holders(Facts.View(), locations, Facts.Now, Facts.Settings.OfflineAfter);
        var order = Access.Order(holders, Geotag, Facts.Turn);
        await HasLostAsync(order);
        var serving = (request.Opening == Opening.Transfer ? order : locations.Intersect(order)).Except(Lost);
        return ViewRules.Places(Facts.View(), [.. serving.OrderBy(fs => fs != Held?.Head)]);
    }

    private Capability CapabilityFor(
        EosPath path,
        EosPath real,
        DirectoryProtocol.Found found,
        FileRecord file,
        ImmutableArray<ReplicaPlace> places
    )
    {
        var content = file.Content;
        var largest = Math.Min(
            Facts.Settings.MaxFileSize,
            Math.Max(content.Size, SizeRules.Largest(found.Self.Attributes))
        );
        return new Capability(
            CapabilityOperation.Write,
            new OpenId(Op),
            file.Id,
            found.Directory,
            path.ToShortString(),
            places,
            new CapabilityContent(content.Layout, content.Checksum, content.Size, 0, largest, 0),
            new CapabilityGrant(Writer.Uid, Writer.Gid, Facts.Now + Facts.Settings.CapabilityLife)
        )
        {
            IsWriteOnly = Authorize(EntryAction.Read.WithoutLocks, real, found.Self, found.Entry) is not null,
            Updates = file.Open,
            Generation = content.Generation + 1,
            CountsAppends = Facts.Format >= Levels.LiveFilesFormat,
            Modified = Held?.Modified ?? request.Modified,
        };
    }

    private Redirect RedirectTo(Capability capability) =>
        new(
            Op,
            capability.Places[0].Host,
            capability.Places[0].Port,
            capability.Path,
            Facts.Sign(capability),
            capability.File,
            capability.Open,
            capability.Content.Size ?? 0
        )
        {
            Locations = capability.Locations,
            ServerKeys = Facts.KeysOf(capability.Places[0]),
        };
}
