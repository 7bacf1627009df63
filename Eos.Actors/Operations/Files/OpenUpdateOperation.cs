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
/// Opens a file for an in-place update. The copies that <see cref="UpdatePlanner"/> chooses change together; the
/// others are replaced. For a handle, the directory stores nothing until a commit.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OpenUpdateOperation(OpenUpdate request, VirtualIdentity who, OperationFacts facts)
    : OpenOperation(request.Head, who, facts)
{
    /// <summary>The time after which a series needs a new open, which checks the quota and the disks.</summary>
    private static readonly TimeSpan MaxSeriesTime = TimeSpan.FromSeconds(1);

    private static readonly Refusal ReplicasMovedError = new(
        Errno.Busy,
        "its replicas have moved while it was being opened"
    )
    {
        Reason = ErrorReason.ReplicasMoved,
    };

    /// <summary>The file if it is already open; if null, the path is resolved and permissions are checked.</summary>
    internal HeldFile? Held { get; init; }

    /// <summary>The version of the configuration by which the request was admitted.</summary>
    internal ulong ConfigurationVersion { get; init; }

    private VirtualIdentity Writer => Held?.Holder ?? Who;

    /// <summary>The writer's call, with the rules of spaces and links that this operation has read so far.</summary>
    private DirectoryProtocol.Call WriterCall =>
        Held is null
            ? Call
            : Call with
            {
                Caller = Writer.Caller with
                {
                    SpaceRules = Caller.SpaceRules,
                    Links = Caller.Links,
                    PrincipalUid = Writer.Principal?.Uid,
                },
            };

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
            return Refuse(
                Errno.ReadOnly,
                $"{path}: filesystem {readOnly[0]} is {ExplainReadOnly(readOnly[0])}; drain it"
            );
        var online = (await OrderOnlineAsync(file.Id, file.Content)).RemoveAll(readOnly.Contains);
        var planner = new UpdatePlanner(request, entry, online, Lost, Facts);
        var (targets, shortage) = isLook ? planner.PlanRead() : planner.Plan(readOnly);
        if (targets is null)
            return shortage!.MayPass ? new Unknown(Op, $"{path}: {shortage.Error.Text}") : Refuse(shortage.Error, path);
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
        var capability = CapabilityFor(path, real, found, file, ViewRules.Places(Facts.View(), targets.Locations)) with
        {
            Pace = Pace(space, attributes, RequestOptions.None, writes: true),
            Allowed = left is { } volume
                ? Math.Max(Granted, file.Content.Size + file.Content.Layout.LogicalOf(volume))
                : null,
        };
        if (isLook)
            return RedirectTo(capability.ToReadBasis());
        if (Held is { Modified: not null })
            return await StoreOpenAsync(path, real, directory, found, targets, capability);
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
                targets,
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
        UpdateTargets targets,
        Capability capability
    )
    {
        var file = ((FileEntry)found.Entry!).File;
        var fills = new FillOrders(Facts, Context, file, ToRepair(capability));
        var fill = file.Content.ActiveFill;
        if (
            targets.StartsFill
            && (fill = await fills.CreateAsync(Op, targets.Logger!.Value, null, targets.Locations)) is null
        )
            return new Unknown(Op, $"{path}: a filesystem did not report its stripe");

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

        var marksMount = Held is not null && request.Head.Open is not null;
        var plan = new DirectoryProtocol.OpenPlan(file.Id, file.Content.Layout, file.Content.Locations, null)
        {
            Replaces = file.Id,
            Updates = file.Open,
            Limit = capability.Allowed,
            IsHeldOpen = Held is not null,
            IsAppend = request.IsAppend,
            IsRecorded = true,
            MarksMount = marksMount,
            Series =
                marksMount && fill is null && BucketRulesOf(directory) is null ? GrantSeries(found.Self, file) : null,
            Unwritten = Holes.Accept(Held is null ? null : request.Head.Open),
            Bucket = bucket,
            Preserves = copy,
            SnapshotEpoch = preservation.Epoch,
            IsPreserved = preservation.IsPreserved,
            Lineage = lineage,
            Fill = fill is null ? null : fill with { Stale = [] },
            StartsFill = targets.StartsFill,
            IsOnLastDisk = targets.IsOnLastDisk,
        };
        var ((_, reply), gone) = await AskAtAsync(real.Parent, parent => new DirectoryProtocol.OpenFile(
            parent,
            WriterCall,
            real.Name,
            Overwrite: true,
            plan
        ));
        if (gone is not null)
            return gone;
        // A service has changed the locations or layout since the lookup; the client's retry will use them.
        if (reply is DirectoryProtocol.Refused { Why: Errno.Stale })
            return new Unknown(Op, $"{path}: the file changed while it was being opened");
        if (
            reply is DirectoryProtocol.Refused { Why: Errno.Busy } busy
            && targets.StartsFill
            && ((FileEntry)found.Entry).Unlinked.Contains(fill!.Target)
        )
            return new Unknown(Op, $"{path}: {busy.Text}"); // The directory has just repeated the deletion order.
        if (reply is not DirectoryProtocol.FileOpened { Open: var open } opened)
            return Refuse(reply, path);
        // A retry gets the open of the first attempt, which cannot commit to a replica created since.
        if (
            targets.Locations.Except(open.Plan.Locations).Any()
            || open.Plan.Fill != plan.Fill
            || (plan.IsOnLastDisk && !open.Plan.IsOnLastDisk)
        )
            return Refuse(ReplicasMovedError, path);
        if (targets.StartsFill)
            await Context.OrderAsync(
                [fills.OrderFor(FillPolicy.Start(file.Content, fill!), targets.Locations)],
                TimeSpan.Zero
            );

        capability = capability with
        {
            Open = open.Id,
            Directory = opened.Directory,
            Places = ViewRules.Places(Facts.View(), targets.All),
            Fill = targets.Logger is null ? null : plan.Fill,
            Lineage = open.Plan.Lineage,
            IsInSeries = open.Plan.Series is not null,
            RecentUpdates = Held is null || plan.MarksMount ? "" : file.RecentUpdates,
        };
        return RedirectTo(capability) with
        {
            Appends = request.IsAppend || plan.MarksMount ? file.Appends : "",
            MarksMount = open.Plan.MarksMount,
        };
    }

    /// <returns>Null if a gateway must see each update: to log or limit it, or to read linked attributes.</returns>
    private SeriesGrant? GrantSeries(DirectoryRecord directory, FileRecord file)
    {
        if (Facts.IsAudited || Facts.Access.HasLimits || directory.Attributes.ContainsKey(AttributeRules.LinkKey))
            return null;

        // The cache may have been refreshed since the path was resolved.
        var above = Facts.Cache.FindAncestors(directory);
        if (above is null || above.Select(one => one.Record).Append(directory).Any(BucketRules.HasVersioning))
            return null;

        var end = above.Select(one => one.Until).Append(Facts.Now + MaxSeriesTime).Min();
        return new SeriesGrant(end, ConfigurationVersion, SeriesGrant.DigestOf(directory, file));
    }

    /// <summary>Returns the capability with which the servers read the file's current version for a new copy.</summary>
    private static Capability ToRepair(Capability update) =>
        update.ToReadBasis() with
        {
            IoClass = IoClass.UrgentRepair,
            Pace = CapabilityPace.None,
            IsWriteOnly = false,
        };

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

    private string ExplainReadOnly(FsId fs) =>
        Facts.View().Filesystems.GetValueOrDefault(fs) is { Report.Health.LacksEncryption: true }
            ? "not encrypted"
            : "mounted read-only";

    private static Refusal? ValidateUpdating(FileRecord file) =>
        file.IsOffline() ? new Refusal(Errno.NoMedium, "it is on tape only; stage it first")
        : file.Content.Locations.IsEmpty
            ? new Refusal(Errno.NoDevice, "it has no replica to update; upload the whole file instead")
        : null;

    /// <summary>Returns what is online of the locations and the fill's target, with the best head first.</summary>
    /// <remarks>All handles of a file get the same head, unless its disk fails.</remarks>
    private async Task<ImmutableArray<FsId>> OrderOnlineAsync(FileId file, Content content)
    {
        var all = content.ActiveFill is { } fill
            ? content.Locations.Remove(fill.Target).Add(fill.Target)
            : content.Locations;
        var holders = ViewRules.Holders(Facts.View(), all, Facts.Now, Facts.Settings.OfflineAfter);
        var order = Access.Order(holders, Geotag, Facts.Turn);
        await HasLostAsync(order);
        var online = (request.Opening == Opening.Transfer ? order : all.Intersect(order)).Except(Lost);
        return
        [
            .. online.OrderBy(fs =>
                (request.Avoided.Contains(fs) || UpdateHealth.IsUnfit(Facts.View(), fs, file), fs != Held?.Head)
            ),
        ];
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
            CountsAppends = true,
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
