using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Client;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Opens a file for writing: chooses filesystems, and follows the <see cref="UploadPlan"/>. It either stores the
/// request's data as an <see cref="InlineUpload"/>, or opens the file and returns a capability.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OpenWriteOperation(OpenWrite request, VirtualIdentity who, OperationFacts facts)
    : OpenOperation(request.Head, who, facts)
{
    /// <summary>Whether replicas were sent inline, which is tried only once.</summary>
    private bool _hasSentReplicas;

    /// <summary>The time at which a draft's data was written, or null if a client sends the data.</summary>
    internal Instant? Modified { get; init; }

    /// <summary>The filesystems that must take the data, with no space reserved; empty to choose freely.</summary>
    internal ImmutableArray<FsId> InPlace { get; init; } = [];

    /// <summary>The file being continued, if the caller has it open; if null, permissions are checked.</summary>
    internal FileRecord? Held { get; init; }

    protected override async Task<IFinal> RunAsync()
    {
        AbandonUpload(request.Abandons);
        var (path, refused) = await ParseAsync(request.Path);
        if (refused is not null)
            return refused;
        if (path.IsRoot || request.Path.EndsWith('/'))
            return Refuse(Errno.IsADirectory, $"{request.Path}: is a directory");
        var max = Facts.Settings.MaxFileSize;
        if (request.Size > max)
            return Refuse(Errno.FileTooLarge, $"{path}: {request.Size} bytes exceed the max file size of {max} bytes");
        var (options, badOption) = RequestOptions.Parse(request.Options);
        if ((badOption ?? options.ValidateSize(request.Size)) is { } contradiction)
            return Refuse(contradiction, path);
        if (!request.OfNewKey.IsEmpty && Who.IsByGrant)
            return Refuse(Errno.NotSupported, $"{path}: this object must be stored first and published separately");
        if (request.IsTrial)
            return await new TrialWriteOperation(path, request, Who, Facts).RunAsync(Context);
        if (options.IsInjection)
            return await new InjectOperation(request.Head, request, Who, Facts).RunAsync(Context);
        return await OpenAsync(path, options);
    }

    private bool Overwrites => request.Overwrite || !request.OfNewKey.IsEmpty;

    /// <summary>Opens the path, following symbolic links and creating a missing target.</summary>
    /// <param name="links">The number of links already followed.</param>
    /// <param name="mustExist">Whether the last link followed was a hard link.</param>
    private async Task<IFinal> OpenAsync(EosPath path, RequestOptions options, int links = 0, bool mustExist = false)
    {
        var (directory, missing) = await GetEffectiveDirectoryAsync(path.Parent, links);
        if (missing is not null)
            return missing;
        if (ReservedNames.CheckWrite(directory.Path.Child(path.Name)) is { } reserved)
            return Refuse(reserved);
        if (Encryption.ValidateDirectory(directory.Record.Attributes) is { } unsupported)
            return Refuse(unsupported, path);
        var (choice, chosen, refusal) = Choose(directory.Record, options);
        var upload = refusal is null ? await ChooseWayAsync(directory, path, choice, chosen, options) : default;
        using var inline =
            refusal is null && upload.Way == UploadWay.Inline
                ? await SendReplicasAsync(directory, choice, chosen, options)
                : null;
        while (inline is null && refusal is null && await HasLostAsync(chosen))
            (choice, chosen, refusal) = Choose(directory.Record, options);
        if (refusal is not null)
            return MayBePlacedSoon(refusal, choice)
                ? new Unknown(Op, $"{path}: cannot be placed yet: {refusal.Text}")
                : Refuse(refusal, path);

        (var plan, refusal) = await PlanAsync(directory, path.Name, choice, chosen, options, inline);
        // Wait even after an error, or the order to drop a bulk replica would overtake it.
        var hasFailed = inline is not null && !await inline.AreReplicasStoredAsync();
        if (refusal is not null)
            return Refuse(refusal, path);
        if (hasFailed)
            return await OpenAsync(path, options, links, mustExist);

        var commit = inline?.BeginCommit(request.Bucket?.Id == directory.Directory ? request.Bucket.Digest : null);
        var ((place, reply), end) = await AskAtAsync(
            path.Parent,
            parent => new DirectoryProtocol.OpenFile(parent, Call, path.Name, Overwrites, plan!)
            {
                IsSmall = upload.HasReceipt && plan!.Restored is null,
                IsConcurrent = request.IsConcurrent,
                MustExist = mustExist || ReservedNames.MustExist(path),
                Inline = commit,
                Resends = request.Resends,
            },
            links
        );
        inline?.EndCommit(reply);
        if (end is not null)
            return end;

        var real = place.Path.Child(path.Name);
        if (reply is DirectoryProtocol.FileOpened)
            UploadMeter.Count(upload);
        switch (reply)
        {
            case DirectoryProtocol.FileOpened { Open.Plan.IsInline: true } stored:
                if (stored.Open.File == inline?.Record.File)
                    inline.CountTraffic(new(Who.Name, Who.Host, Who.Protocol, Who.App), Who.Gid, path.ToShortString());
                return await DescribeAsync(stored, real);
            case DirectoryProtocol.FileOpened opened:
                return await RedirectAsync(path, real, directory.Record, opened, choice, options, upload.Way);
            case DirectoryProtocol.OpenNeeded:
                Facts.Cache.Forget(place.Directory);
                return await OpenAsync(path, options, links, mustExist);
            case DirectoryProtocol.LinkMet met:
                return await ContinueAtLinkTargetAsync(place, path, met, (at, followed, isHard) =>
                    OpenAsync(at, options, followed, isHard)
                );
            default:
                return Refuse(reply, path);
        }
    }

    private async Task<IFinal> RedirectAsync(
        EosPath path,
        EosPath real,
        DirectoryRecord directory,
        DirectoryProtocol.FileOpened opened,
        LayoutChoice choice,
        RequestOptions options,
        UploadWay way
    )
    {
        var isOfClient = Modified is null;
        if (isOfClient && await FireCreateEventAsync(real, directory, opened, options) is { } failure)
            return failure;
        return new UploadRedirect(request, Who, Facts)
        {
            Client = isOfClient ? await ClientOfAsync(Who, options, real, directory, writes: true) : null,
            Handle = isOfClient ? await CreateHandleOptionsAsync(path, options) : null,
            Pace = Pace(choice.Space, directory.Attributes, options, writes: true),
            Modified = options.Modified ?? Modified,
            ReservesSpace = InPlace.IsEmpty,
            Way = way,
        }.Create(path, directory, opened, choice, options);
    }

    private async Task<UploadPlan> ChooseWayAsync(
        KnownPlace directory,
        EosPath path,
        LayoutChoice choice,
        ImmutableArray<FsId> chosen,
        RequestOptions options
    )
    {
        var real = directory.Path.Child(path.Name);
        var record = directory.Record;
        var client = await ClientOfAsync(Who, options, real, record, writes: true);
        var events = real.Role.IsUnfinished() ? null : EventsOf(Who, options);
        var context = new UploadContext(request, options, choice.Layout)
        {
            IsDraft = Modified is not null,
            IsLimited =
                IsWriteLimited(client)
                || Pace(choice.Space, record.Attributes, options, writes: true) != CapabilityPace.None,
            HasEvents =
                client.ReportsClose || (events is not null && await events.HasAsync(WorkflowNames.Create, record)),
            HasDistantFilesystem = !Facts.Inline.CanUse(chosen, Facts),
            // The directory decides. This only keeps callers without write access off the disks.
            IsDirectoryInDoubt =
                Facts.Cache.EpochOf(directory.Directory) == 0
                || (Held is null && Authorize(EntryAction.Create.WithoutLocks, real, record) is not null),
            HasFailedInline = _hasSentReplicas,
        };
        return UploadPlan.For(context);
    }

    private async Task<InlineUpload> SendReplicasAsync(
        KnownPlace directory,
        LayoutChoice choice,
        ImmutableArray<FsId> chosen,
        RequestOptions options
    )
    {
        var replica = new ReplicaRecord(
            await AllocateIdAsync(directory, options),
            directory.Directory,
            new OpenId(Op),
            (ulong)request.Bytes.Length,
            ChecksumStream.Compute(choice.Layout.Checksum, request.Bytes.Span),
            choice.Layout,
            options.Modified ?? Facts.Now,
            Who.Uid
        );
        _hasSentReplicas = true;
        return new InlineUpload(Context, Facts, replica, request.Bytes, chosen);
    }

    /// <summary>Returns the response for a stored file. After a retry, the file must be looked up.</summary>
    private async Task<IFinal> DescribeAsync(DirectoryProtocol.FileOpened opened, EosPath real) =>
        (opened.Stored ?? ((await StatEntryAsync(real)).Value as FoundFile)?.Record) is { } file
        && file.Id == opened.Open.File
            ? new Status(Op, $"{real}", EntryListing.ToEntry(request.Path[(request.Path.LastIndexOf('/') + 1)..], file))
            : new Done(Op);

    private async Task<FileId> AllocateIdAsync(KnownPlace directory, RequestOptions options) =>
        !_hasSentReplicas
        && BucketRulesOf(directory) is null
        && IsSmall(options)
        && RewriteRules.KeepsId(request.Head, Held)
            ? Held.Id
            : new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));

    /// <summary>Checks the bucket and the quota, and builds the plan. Inline replicas are stored meanwhile.</summary>
    private async Task<(DirectoryProtocol.OpenPlan? Plan, Refusal? Refusal)> PlanAsync(
        KnownPlace directory,
        string name,
        LayoutChoice choice,
        ImmutableArray<FsId> chosen,
        RequestOptions options,
        InlineUpload? inline
    )
    {
        if (
            request.Bucket is { } cached
            && !await new CachedBucketCheck(request.Head, Facts, Context).IsCurrentAsync(
                cached,
                directory,
                inline is not null
            )
        )
            return (null, CachedBucket.StaleError);

        var booking = Math.Max(request.Size ?? options.TargetSize ?? 0, choice.Booking);
        var maxVersions = Authorization.IsRecipient(Caller, directory.Record) ? null : options.Versions;
        var fate = PlanRemoval(new Removal.ByUpload(directory.Record, maxVersions));
        var keepsVersion = fate is EntryFate.Version;
        var isStaged = request.Supersedes.Length > 0 && directory.Path.Child(name).Role == EntryRole.StagedUpload;
        var bucket = directory.Record.HoldsParts() && !request.OfNewKey.IsEmpty ? null : BucketRulesOf(directory);
        var isGranted = inline is not null && Held is { Content.Size: 0 } && request.Size <= Granted;
        var (exceeded, left) = isGranted
            ? default((Refusal?, ulong?))
            : await Quota.AskQuotaAsync(
                directory,
                choice.Space,
                choice.Layout.PhysicalOf(booking),
                isStaged ? request.Supersedes : name,
                replaces: Overwrites && !keepsVersion && bucket is not { IsEnabled: true },
                await MeasurePartsAsync(directory, choice.Layout)
            );
        // A user who is over quota can still shrink a file, but only to zero if the old data is kept as a version.
        var stored = Held?.Content.Size ?? 0;
        var unchanged = Math.Max(Granted, stored) - (keepsVersion || bucket is { IsEnabled: true } ? stored : 0);
        if (exceeded is not null && stored > 0 && await Quota.IsOverAllowanceAsync(directory))
            unchanged = Math.Max(Granted, stored) - stored;
        if (exceeded is not null && (Held is null || request.Size > unchanged))
            return (null, exceeded);
        left = await GetOwnerQuotaLeftAsync(directory, choice.Space, name, keepsVersion) ?? left;

        var file = inline?.Record.File ?? await AllocateIdAsync(directory, options);
        var plan = await CreatePlanAsync(file, choice, chosen, options, fate) with
        {
            Booking = booking,
            Bucket = bucket,
            IsInline = inline is not null,
            Limit =
                exceeded is not null ? unchanged
                : left is { } volume ? Math.Max(unchanged, choice.Layout.LogicalOf(volume))
                : null,
        };
        if (request.Options.TryGetValue(CopyOptions.Restores, out var source))
            return await new RestorePlanner(request.Head, Who, Facts, Context).PlanFileAsync(
                plan,
                source,
                directory,
                name
            );
        if (CopiedPermissions.AreRequested(request.Options))
            plan = await new CopiedPermissions(request.Head, Who, Facts, Context).ApplyAsync(
                plan,
                directory.Record,
                request.Options
            );
        return (plan, null);
    }

    /// <summary>Returns the usage of the caller's upload parts, which are removed when the file is stored.</summary>
    private async Task<Usage> MeasurePartsAsync(KnownPlace directory, LayoutId layout)
    {
        if (request.Parts.Length == 0)
            return default;
        var path = EosPath.ParseUnchecked(request.Parts);
        if (await StatEntryAsync(path) is not (FoundDirectory { Record: var parts, Counts: var counts }, null))
            return default;
        if (!parts.HoldsParts() || parts.Owner != OwnershipRules.OwnerOfNew(Caller, directory.Record))
            return default;

        var (place, _) = await GetCachedDirectoryAsync(path);
        return place?.DeepestQuotaNode == directory.DeepestQuotaNode
            ? new(counts.Files, counts.Bytes, layout.PhysicalOf(counts.Bytes), 0, 0)
            : default;
    }

    private bool IsSmall(RequestOptions options) => UploadPlan.IsSmall(request, options, isDraft: Modified is not null);

    /// <summary>Returns the handle options. An announced size or checksum makes the upload all-or-nothing.</summary>
    private async Task<HandleTerms> CreateHandleOptionsAsync(EosPath path, RequestOptions options)
    {
        if (request.Opening is Opening.Transfer or Opening.Join)
            return HandleHolder.Direct(Who);
        var replaced =
            request.Overwrite && await LookUpInParentAsync(path) is ({ Found.Entry: FileEntry there }, null)
                ? there.File.Id
                : default(FileId?);
        var holder = new HandleHolder(Who)
        {
            Replaces = replaced,
            Overwrites = request.Overwrite,
            Mode = request.Mode,
            Options = request.Options,
        };
        var isAllOrNothing =
            request.Opening == Opening.HandleAllOrNothing
            || options.TargetSize is not null
            || options.Checksum.Length > 0;
        return new HandleTerms(holder.Write(), isAllOrNothing, IsNew: replaced is null) { Replaces = replaced };
    }

    /// <summary>Creates the plan from the request, allocating an id for the file's version directory.</summary>
    private async Task<DirectoryProtocol.OpenPlan> CreatePlanAsync(
        FileId file,
        LayoutChoice choice,
        ImmutableArray<FsId> chosen,
        RequestOptions options,
        EntryFate fate
    ) =>
        new(file, choice.Layout, chosen, request.Size ?? options.TargetSize)
        {
            Versions = fate is EntryFate.Version version ? await PrepareVersionAsync(version) : null,
            Replaces = request.Replaces,
            Mode = request.Mode,
            Continues = request is { Continues: true, Replaces: not null },
            IsHeldOpen = Held is not null,
            Import = Held is null ? request.Import : null,
            Unwritten = Holes.Accept(Held is null ? null : request.Head.Open),
            Settings = Held is null || Facts.IsAudited ? null : request.Head.Open?.Settings,
            OfNewKey = request.OfNewKey.IsEmpty ? null : request.OfNewKey,
            Headers = ObjectAttributes.SharedHeadersIn(request.Options),
        };

    /// <summary>Returns the owner's remaining quota for a file another user continues, in physical bytes.</summary>
    private async Task<ulong?> GetOwnerQuotaLeftAsync(KnownPlace directory, string space, string name, bool keepsOld)
    {
        var continues = request is { Continues: true, Replaces: not null };
        if (!continues || Who.Uid == 0 || Held?.Owner.Uid == Who.Uid || !Quota.MayApply(directory))
            return null;
        var reply = await AskAsync(Lookup(directory.Directory, name));
        return reply is DirectoryProtocol.Found { Entry: FileEntry { File: var file } } && file.Owner.Uid != Who.Uid
            ? await Quota.AskVolumeLeftAsync(directory, space, file.Owner)
                + (keepsOld ? 0 : Usage.Measure(file).Physical)
            : null;
    }

    /// <summary>Chooses the layout, from client, space and directory settings, and the filesystems.</summary>
    private (LayoutChoice Choice, ImmutableArray<FsId> Chosen, Refusal? Refusal) Choose(
        DirectoryRecord directory,
        RequestOptions options
    )
    {
        if (request.Checksum is { } type)
            options = options with { Layout = options.Layout.SetItem("checksum", type.Name()) };
        var (choice, bad) = LayoutPolicy.FindSpace(
            Facts.QuestionOf(directory.Attributes) with
            {
                Asked = options,
                MayPass = Who.IsSudoer,
            }
        );
        if ((bad ?? ValidateChecksumType(options, choice)) is { } refusal)
            return (choice, [], refusal);
        if (!InPlace.IsEmpty)
            return (choice, InPlace, InPlace.Any(Lost.Contains) ? new(Errno.NoSpace, "no space for the file") : null);
        var locations = new UploadLocations(request, Who, Facts, Lost);
        var (chosen, full) = locations.Choose(choice, options, IsSmall(options), Geotag);
        return (choice, chosen, full);
    }
}
