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

    /// <inheritdoc cref="DirectoryProtocol.OpenFile.DraftOf"/>
    internal FileId DraftOf { get; init; }

    /// <summary>The filesystems that must take the data, with no space reserved; empty to choose freely.</summary>
    internal ImmutableArray<FsId> InPlace { get; init; } = [];

    /// <summary>The file being continued, if the caller has it open; if null, permissions are checked.</summary>
    internal FileRecord? Held { get; init; }

    protected override async Task<IFinal> RunAsync()
    {
        AbandonUpload(request.Earlier.Abandons);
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
        if (!request.Metadata.OfNewKey.IsEmpty && Who.IsByGrant)
            return Refuse(Errno.NotSupported, $"{path}: this object must be stored first and published separately");
        if (request.Intent.IsTrial)
            return await new TrialWriteOperation(path, request, Who, Facts).RunAsync(Context);
        if (options.IsInjection)
            return await new InjectOperation(request.Head, request, Who, Facts).RunAsync(Context);
        return await ChangeThroughLinksAsync(path, at => UploadAsync(at, options));
    }

    private UploadBucket Bucket => field ??= new(request, Who, Facts, Context);

    private bool Overwrites => request.Overwrite || !request.Metadata.OfNewKey.IsEmpty;

    private async Task<Result<FoundLink>> UploadAsync(ChangeTarget at, RequestOptions options)
    {
        var (upload, end) = await PrepareAsync(at, options);
        if (end is null && upload.Plan.Way == UploadWay.Inline)
        {
            if (await TryInlineAsync(upload) is { } outcome)
                return outcome;
            (upload, end) = await PrepareAsync(at, options);
        }
        return end is null ? await OpenDirectAsync(upload) : new(end);
    }

    /// <summary>Finds the directory, and chooses the layout, the filesystems and the way.</summary>
    private async Task<Result<PreparedUpload>> PrepareAsync(ChangeTarget at, RequestOptions options)
    {
        var path = at.Path;
        var (directory, missing) = await GetEffectiveDirectoryAsync(path.Parent, at.Links);
        if (missing is Refused { Why: Errno.NoEntry } && Bucket.MayMakeFolders)
            (directory, missing) = await Bucket.MakeFoldersAsync() is { } failure
                ? new(failure)
                : await GetEffectiveDirectoryAsync(path.Parent, at.Links);
        if (missing is not null)
            return new(missing);
        if (ReservedNames.CheckWrite(directory.Path.Child(path.Name)) is { } reserved)
            return Refuse(reserved);
        if (Encryption.ValidateDirectory(directory.Record.Attributes) is { } unsupported)
            return Refuse(unsupported, path);

        var locations = new UploadLocations(request, Who, Facts, options)
        {
            InPlace = InPlace,
            IsSmall = IsSmall(options),
            Geotag = Geotag,
        };
        var (choice, refusal) = locations.ChooseLayout(directory.Record);
        ImmutableArray<FsId> chosen = [];
        refusal ??= ValidateChecksumType(options, choice);
        if (refusal is null)
            (chosen, refusal) = locations.Choose(choice, Lost);
        if (refusal is null && MayBePlacedBetterSoon(choice, chosen))
            return new(new Unknown(Op, $"{path}: cannot be placed yet: not all disks have reported"));
        var plan = refusal is null ? await ChooseWayAsync(directory, path, choice, chosen, options) : default;
        while (refusal is null && NeedsProbe(plan, choice) && await HasLostAsync(chosen))
            (chosen, refusal) = locations.Choose(choice, Lost);
        if (refusal is null)
            return new PreparedUpload(at, options, directory, choice, chosen, plan);
        return MayBePlacedSoon(refusal, choice)
            ? new Result<PreparedUpload>(new Unknown(Op, $"{path}: cannot be placed yet: {refusal.Text}"))
            : Refuse(refusal, path);
    }

    /// <remarks>A node that sends all replicas itself connects before it reads any data, and so can retry.</remarks>
    private bool NeedsProbe(UploadPlan plan, LayoutChoice choice) =>
        plan.Way == UploadWay.Direct && (!plan.IsHeld || choice.Layout.IsCoded || request.Earlier.Abandons.Length > 0);

    /// <returns>Null if a filesystem has failed or the directory needs an open.</returns>
    private async Task<Result<FoundLink>?> TryInlineAsync(PreparedUpload upload)
    {
        var path = upload.At.Path;
        using var inline = await SendReplicasAsync(upload);
        var (plan, refusal) = await PlanAsync(upload, inline);
        // Wait even after an error, or the order to drop a bulk replica would overtake it.
        var areStored = await inline.AreReplicasStoredAsync();
        if (refusal is not null)
            return Refuse(refusal, path);
        if (!areStored)
            return null;

        var bucket = request.Publication.Bucket;
        var commit = inline.BeginCommit(bucket?.Id == upload.Directory.Directory ? bucket.Digest : null);
        var ((place, reply), end) = await AskToOpenAsync(upload, plan!, commit);
        inline.EndCommit(reply);
        if (end is not null)
            return new Result<FoundLink>(end);
        if (reply is DirectoryProtocol.OpenNeeded)
        {
            Facts.Cache.Forget(place.Directory);
            return null;
        }

        if (inline.IsCommitted)
            inline.CountTraffic(new(Who.Name, Who.Host, Who.Protocol, Who.App), Who.Gid, path.ToShortString());
        return await RespondAsync(upload, place, reply);
    }

    private async Task<Result<FoundLink>> OpenDirectAsync(PreparedUpload upload)
    {
        var (plan, refusal) = await PlanAsync(upload, inline: null);
        if (refusal is not null)
            return Refuse(refusal, upload.At.Path);
        var ((place, reply), end) = await AskToOpenAsync(upload, plan!, commit: null);
        return end is null ? await RespondAsync(upload, place, reply) : new(end);
    }

    private Task<Result<(Place Place, DirectoryProtocol.IReply? Reply)>> AskToOpenAsync(
        PreparedUpload upload,
        DirectoryProtocol.OpenPlan plan,
        DirectoryProtocol.InlineCommit? commit
    ) =>
        AskAtAsync(
            upload.At.Path.Parent,
            parent => new DirectoryProtocol.OpenFile(parent, Call, upload.At.Path.Name, Overwrites, plan)
            {
                IsSmall = upload.Plan.HasReceipt && plan is { Restored: null, Bin: null },
                IsConcurrent = request.Earlier.IsConcurrent,
                MustExist = upload.At.MustExist,
                Inline = commit,
                Resends = request.Earlier.Resends,
                DraftOf = DraftOf,
                ReplacedTag = request.Publication.ReplacedTag,
            },
            upload.At.Links
        );

    /// <remarks>A repeated request gets the directory's first reply, which may be that of the other way.</remarks>
    private async Task<Result<FoundLink>> RespondAsync(
        PreparedUpload upload,
        Place place,
        DirectoryProtocol.IReply? reply
    )
    {
        if (reply is DirectoryProtocol.LinkMet met)
            return new FoundLink(place, met);
        if (reply is not DirectoryProtocol.FileOpened opened)
            return Refuse(reply, upload.At.Path);

        UploadMeter.Count(upload.Plan);
        var real = place.Path.Child(upload.At.Path.Name);
        return new(
            await (opened.Open.Plan.IsInline ? DescribeAsync(opened, real) : RedirectAsync(upload, opened, real))
        );
    }

    private async Task<IFinal> RedirectAsync(PreparedUpload upload, DirectoryProtocol.FileOpened opened, EosPath real)
    {
        var ((path, _, _), options, place, choice, _, _) = upload;
        var directory = place.Record;
        var isOfClient = Modified is null;
        if (isOfClient && await FireCreateEventAsync(real, directory, opened, options) is { } failure)
            return failure;
        return new UploadRedirect(request, Who, Facts)
        {
            Client = isOfClient ? await ClientOfAsync(Who, options, real, directory, writes: true) : null,
            Replaced = isOfClient ? await FindReplacedAsync(path) : null,
            Pace = Pace(choice.Space, directory.Attributes, options, writes: true),
            Modified = options.Modified ?? Modified,
            ReservesSpace = InPlace.IsEmpty,
        }.Create(upload, opened);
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

    private async Task<InlineUpload> SendReplicasAsync(PreparedUpload upload)
    {
        var (_, options, directory, choice, chosen, _) = upload;
        var replica = new ReplicaRecord(
            await AllocateIdAsync(directory, options),
            directory.Directory,
            new OpenId(Op),
            (ulong)request.Source.Bytes.Length,
            ChecksumStream.Compute(choice.Layout.Checksum, request.Source.Bytes.Span),
            choice.Layout,
            options.Modified ?? Facts.Now,
            Who.Uid
        );
        _hasSentReplicas = true;
        return new InlineUpload(Context, Facts, replica, request.Source.Bytes, chosen);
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
        PreparedUpload upload,
        InlineUpload? inline
    )
    {
        var (at, options, directory, choice, chosen, _) = upload;
        var name = at.Path.Name;
        if (!await Bucket.IsCurrentAsync(directory, inline is not null))
            return (null, CachedBucket.StaleError);

        var booking = Math.Max(request.Size ?? options.TargetSize ?? 0, choice.Booking);
        var maxVersions = Authorization.IsRecipient(Caller, directory.Record) ? null : options.Versions;
        var removal = new Removal.ByUpload(directory.Record, maxVersions);
        var source = request.Options.GetValueOrDefault(CopyOptions.Restores);
        var isSave = request is { Head.Claim.IsSyncClient: true, Metadata.Continues: true, Replaces: not null };
        if (isSave || (source is not null && Overwrites))
            removal = removal.BySyncClient(directory.Path, at);
        var fate = PlanRemoval(removal);
        var keepsVersion = fate is EntryFate.Version;
        var isStaged =
            request.Publication.Supersedes.Length > 0 && directory.Path.Child(name).Role == EntryRole.StagedUpload;
        var bucket =
            directory.Record.HoldsParts() && !request.Metadata.OfNewKey.IsEmpty ? null : BucketRulesOf(directory);
        var isGranted = inline is not null && Held is { Content.Size: 0 } && request.Size <= Granted;
        var (exceeded, left) = isGranted
            ? default((Refusal?, ulong?))
            : await Quota.AskQuotaAsync(
                directory,
                choice.Space,
                choice.Layout.PhysicalOf(booking),
                isStaged ? request.Publication.Supersedes : name,
                replaces: Overwrites && !keepsVersion && bucket is not { IsEnabled: true },
                await new UploadParts(request.Head, Who, Facts, Context).MeasureAsync(
                    request.Publication.Parts,
                    directory,
                    choice.Layout
                ),
                isInline: inline is not null,
                reserves: Held is null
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
            FirstEpoch = Facts.FirstEpochIn(directory.Record),
            Bucket = bucket,
            IsInline = inline is not null,
            Limit =
                exceeded is not null ? unchanged
                : left is { } volume ? Math.Max(unchanged, choice.Layout.LogicalOf(volume))
                : null,
        };
        if (source is not null)
        {
            var restoring = new RestoringUpload(request.Head, directory, name, Who, Facts, Context);
            return await restoring.PlanAsync(plan, source, fate);
        }
        if (removal.SyncedPath is { } path)
            return await new RecycleOverwrittenOperation(request.Head, path, name, Who, Facts).PlanAsync(
                plan,
                fate,
                Context
            );
        if (!CopiedPermissions.AreRequested(request.Options))
            return (plan, null);

        var copied = new CopiedPermissions(request.Head, Who, Facts, Context);
        plan = await copied.ApplyAsync(plan, directory.Record, request.Options);
        if (copied.CheckSyncAccess(plan, directory.Record, name) is { } refused)
            return (plan, refused);
        return (plan, null);
    }

    private bool IsSmall(RequestOptions options) =>
        UploadPlan.IsSmallFile(request, options, isDraft: Modified is not null);

    /// <summary>Returns the file that the upload of a file handle will replace, or null if there is none.</summary>
    private async Task<FileId?> FindReplacedAsync(EosPath path) =>
        request is { Overwrite: true, Intent.Opening: not (Opening.Transfer or Opening.Join) }
        && await LookUpInParentAsync(path) is ({ Found.Entry: FileEntry there }, null)
            ? there.File.Id
            : null;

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
            Mode = request.Intent.Mode,
            Continues = request is { Metadata.Continues: true, Replaces: not null },
            IsHeldOpen = Held is not null,
            Import = Held is null ? request.Metadata.Import : null,
            Unwritten = Holes.Accept(Held is null ? null : request.Head.Open),
            Settings = Held is null || Facts.IsAudited ? null : request.Head.Open?.Settings,
            OfNewKey = request.Metadata.OfNewKey.IsEmpty ? null : request.Metadata.OfNewKey,
            Headers = ObjectAttributes.SharedHeadersIn(request.Options),
        };

    /// <summary>Returns the owner's remaining quota for a file another user continues, in physical bytes.</summary>
    private async Task<ulong?> GetOwnerQuotaLeftAsync(KnownPlace directory, string space, string name, bool keepsOld)
    {
        var continues = request is { Metadata.Continues: true, Replaces: not null };
        return !continues || Who.Uid == 0 || Held?.Owner.Uid == Who.Uid || !Quota.MayApply(directory)
            ? null
            : await Quota.AskOwnerVolumeLeftAsync(directory, space, name, keepsOld);
    }
}
