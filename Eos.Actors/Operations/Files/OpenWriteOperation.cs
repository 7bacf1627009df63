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
/// Opens a file for writing: chooses filesystems, stores the open in the directory, and redirects the client to the
/// head filesystem with a capability.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OpenWriteOperation(OpenWrite request, VirtualIdentity who, OperationFacts facts)
    : OpenOperation(request.Head, who, facts)
{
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
        if ((badOption ?? ValidateTargetSize(options)) is { } contradiction)
            return Refuse(contradiction, path);
        var key = request.OfNewKey;
        if (!key.IsEmpty && (Who.IsByGrant || !IsSmall(options) || !UnstoredOpens.FitsReceipt(key)))
            return Refuse(Errno.NotSupported, $"{path}: this object must be stored first and published separately");
        if (request.IsTrial)
            return await new TrialWriteOperation(path, request, Who, Facts).RunAsync(Context);
        if (options.IsInjection)
            return await new InjectOperation(request.Head, request, Who, Facts).RunAsync(Context);
        var answer = await OpenAsync(path, options);
        return answer is Redirect redirect && HasAllBytes ? await StoreAsync(redirect, path) : answer;
    }

    private bool Overwrites =>
        request.Overwrite || (!request.OfNewKey.IsEmpty && Facts.Format >= Levels.EntryRolesFormat);

    private bool HasAllBytes =>
        request is { Opening: Opening.Transfer, Size: > 0 and <= Capability.SmallBytes }
        && (ulong)request.Bytes.Length == request.Size;

    private async Task<IFinal> StoreAsync(Redirect redirect, EosPath path)
    {
        if (await Context.CarryAsync(here => here.WriteAsync(redirect.Capability, request.Bytes)) is not { } outcome)
            return redirect;
        if (outcome.Refusal is { } refusal)
            return Refuse(refusal.Why, refusal.Text);
        return await FindAsync(path, follow: true) is (FoundFile file, null) && file.Record.Id == redirect.File
            ? new Status(Op, file.Path.ToString(), EntryListing.ToEntry(path.Name, file.Record))
            : new Done(Op);
    }

    /// <summary>Opens the path, following symbolic links and creating a missing target.</summary>
    /// <param name="links">The number of links already followed.</param>
    /// <param name="mustExist">Whether the last link followed was a hard link.</param>
    private async Task<IFinal> OpenAsync(EosPath path, RequestOptions options, int links = 0, bool mustExist = false)
    {
        var (directory, missing) = await KnowEffectiveAsync(path.Parent, links);
        if (missing is not null)
            return missing;
        if (ReservedNames.CheckWrite(directory.Path.Child(path.Name)) is { } reserved)
            return Refuse(reserved);
        if (Encryption.ValidateDirectory(directory.Record.Attributes) is { } unsupported)
            return Refuse(unsupported, path);
        var (choice, chosen, refusal) = Choose(directory.Record, options);
        while (refusal is null && await HasLostAsync(chosen))
            (choice, chosen, refusal) = Choose(directory.Record, options);
        if (refusal is not null)
            return MayBePlacedSoon(refusal, choice)
                ? new Unknown(Op, $"{path}: cannot be placed yet: {refusal.Text}")
                : Refuse(refusal, path);

        var booking = Math.Max(request.Size ?? options.TargetSize ?? 0, choice.Booking);
        var versions = options.Versions ?? VersionRules.Wanted(directory.Record.Attributes);
        var isStaged = request.Supersedes.Length > 0 && path.Role == EntryRole.StagedUpload;
        var bucket = BucketRulesOf(directory);
        var (exceeded, left) = await Quota.AskQuotaAsync(
            directory,
            choice.Space,
            choice.Layout.PhysicalOf(booking),
            isStaged ? request.Supersedes : path.Name,
            replaces: Overwrites && versions <= 0 && bucket is not { IsEnabled: true },
            await MeasurePartsAsync(directory, choice.Layout)
        );
        // A user who is over quota can still shrink a file, but only to zero if the old data is kept as a version.
        var stored = Held?.Content.Size ?? 0;
        var unchanged = Math.Max(Granted, stored) - (versions > 0 || bucket is { IsEnabled: true } ? stored : 0);
        if (exceeded is not null && (Held is null || request.Size > unchanged))
            return Refuse(exceeded, path);
        left = await GetOwnerQuotaLeftAsync(directory, choice.Space, path.Name, versions > 0) ?? left;

        var plan = await PlanAsync(choice, chosen, options, versions, bucket) with
        {
            Booking = booking,
            Bucket = bucket,
            Limit =
                exceeded is not null ? unchanged
                : left is { } volume ? Math.Max(unchanged, choice.Layout.LogicalOf(volume))
                : null,
        };
        if (CopiedPermissions.AreRequested(request.Options))
            plan = await new CopiedPermissions(request.Head, Who, Facts, Context).ApplyAsync(
                plan,
                directory.Record,
                request.Options
            );
        var ((place, reply), end) = await AskAtAsync(
            path.Parent,
            parent => new DirectoryProtocol.OpenFile(parent, Call, path.Name, Overwrites, plan)
            {
                IsSmall = IsSmall(options),
                IsConcurrent = request.IsConcurrent,
                MustExist = mustExist || ReservedNames.MustExist(path),
            },
            links
        );
        if (end is not null)
            return end;
        if (reply is DirectoryProtocol.FileOpened opened)
        {
            if (Modified is not null)
                return RedirectTo(path, directory.Record, opened, choice, options, null, null);
            var real = place.Path.Child(path.Name);
            if (await FireCreateEventAsync(real, directory.Record, opened, options) is { } failure)
                return failure;
            var client = await ClientOfAsync(Who, options, real, directory.Record, writes: true);
            return RedirectTo(
                path,
                directory.Record,
                opened,
                choice,
                options,
                await CreateHandleOptionsAsync(path, options),
                client
            );
        }
        return reply is DirectoryProtocol.LinkMet met
            ? await ContinueAtLinkTargetAsync(place, path, met, (at, followed, isHard) =>
                OpenAsync(at, options, followed, isHard)
            )
            : Refuse(reply, path);
    }

    /// <summary>Returns the usage of the caller's upload parts, which are removed when the file is stored.</summary>
    private async Task<Usage> MeasurePartsAsync(KnownPlace directory, LayoutId layout) =>
        request.Parts.Length > 0
        && await FindAsync(EosPath.ParseUnchecked(request.Parts))
            is (FoundDirectory { Record: var parts, Counts: var counts }, null)
        && parts.HoldsParts()
        && parts.Owner == OwnershipRules.OwnerOfNew(Caller, directory.Record)
        && (await KnowAsync(EosPath.ParseUnchecked(request.Parts))).Value?.DeepestQuotaNode
            == directory.DeepestQuotaNode
            ? new(counts.Files, counts.Bytes, layout.PhysicalOf(counts.Bytes), 0, 0)
            : default;

    /// <summary>Checks whether the client announced a small file whose data goes directly to its filesystems.</summary>
    private bool IsSmall(RequestOptions options) =>
        (request.Size ?? options.TargetSize ?? options.Booking) <= Capability.SmallBytes
        && (request.Opening == Opening.Transfer || Modified is not null)
        && Facts.Format >= Levels.PacksFormat
        && UnstoredOpens.FitsReceipt(request.Import?.Attributes ?? NoOptions);

    /// <summary>Checks whether suitable filesystems may only be unknown to this node or briefly offline.</summary>
    private bool MayBePlacedSoon(Refusal refusal, LayoutChoice choice) =>
        refusal.Why is Errno.NoSpace or Errno.NoNetwork or Errno.TryAgain
        && (
            (choice.Stripes > 1 && Facts.IsLearning)
            || JustLost.Any()
            || (refusal.Why != Errno.NoSpace && Restarting.Any())
        );

    /// <summary>Fires the create event, and abandons the open if its action fails.</summary>
    private async Task<IFinal?> FireCreateEventAsync(
        EosPath real,
        DirectoryRecord directory,
        DirectoryProtocol.FileOpened opened,
        RequestOptions options
    )
    {
        if (EventsOf(Who, options) is not { } events)
            return null;
        var failure = await events.FireAsync(WorkflowNames.Create, real, directory, opened.Open.File, null);
        if (failure is not null)
            Context.TellDirectory(
                new FstProtocol.AbandonOpen(opened.Directory, Facts.NewOp(), opened.Open.Id, opened.Open.File)
            );
        return failure;
    }

    /// <summary>Returns the handle options. An announced size or checksum makes the upload all-or-nothing.</summary>
    private async Task<HandleTerms> CreateHandleOptionsAsync(EosPath path, RequestOptions options)
    {
        if (request.Opening is Opening.Transfer or Opening.Join)
            return HandleHolder.Direct(Who);
        var replaced =
            request.Overwrite && await LookAtAsync(path) is ({ Found.Entry: FileEntry there }, null)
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
        return new HandleTerms(holder.Write(), isAllOrNothing, IsNew: replaced is null);
    }

    /// <summary>Builds the open plan, allocating ids for the file and its version directory.</summary>
    private async Task<DirectoryProtocol.OpenPlan> PlanAsync(
        LayoutChoice choice,
        ImmutableArray<FsId> chosen,
        RequestOptions options,
        int versions,
        BucketRules? bucket
    )
    {
        var folder =
            versions > 0 ? new DirectoryId(await Context.NextNumberAsync(IdProtocol.Counter.Directory)) : default;
        var file =
            bucket is null && IsSmall(options) && RewriteRules.KeepsId(request.Head, Held)
                ? Held.Id
                : new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        return new DirectoryProtocol.OpenPlan(file, choice.Layout, chosen, request.Size ?? options.TargetSize)
        {
            Versions = versions > 0 ? new DirectoryProtocol.VersionPlan(folder, versions) : null,
            Replaces = request.Replaces,
            Mode = request.Mode,
            Continues = request is { Continues: true, Replaces: not null },
            IsHeldOpen = Held is not null,
            Import = Held is null ? request.Import : null,
            Unwritten = Holes.Accept(Held is null ? null : request.Head.Open),
            Settings = Held is null || Facts.IsAudited ? null : request.Head.Open?.Settings,
            OfNewKey = request.OfNewKey.IsEmpty ? null : request.OfNewKey,
            Headers =
                Facts.Format >= Levels.VerifiedMetadata ? ObjectAttributes.SharedHeadersIn(request.Options) : null,
        };
    }

    /// <summary>Returns the owner's remaining quota for a file another user continues, in physical bytes.</summary>
    private async Task<ulong?> GetOwnerQuotaLeftAsync(KnownPlace directory, string space, string name, bool keepsOld)
    {
        var continues = request is { Continues: true, Replaces: not null };
        if (!continues || Who.Uid == 0 || !Quota.MayApply(directory))
            return null;
        var reply = await AskAsync(Lookup(directory.Directory, name));
        return reply is DirectoryProtocol.Found { Entry: FileEntry { File: var file } } && file.Owner.Uid != Who.Uid
            ? await Quota.AskVolumeLeftAsync(directory, space, file.Owner)
                + (keepsOld ? 0 : Usage.Measure(file).Physical)
            : null;
    }

    private Refusal? ValidateTargetSize(RequestOptions options) =>
        options.TargetSize is { } target && request.Size is { } size && target != size
            ? new Refusal(Errno.Invalid, $"eos.targetsize is {target} bytes, but the upload has {size} bytes")
            : null;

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
        var size = Math.Max(request.Size ?? 0, choice.Booking);
        var isSmall = IsSmall(options);
        var turn = isSmall ? Facts.SmallTurns.Take(Facts.Turn, Facts.Now) : Facts.Turn;
        var wanted = PlacementRequest.For(choice.Space, choice.Layout, size, turn) with
        {
            Excluded = [.. options.Excluded],
            Group = choice.Group,
            Policy = choice.Placement,
            ClientGeotag = Who.Geotag,
        };
        if (ChooseBeside(choice, wanted) is { IsEmpty: false } near)
            return (choice, near, null);
        if (request.Opening == Opening.Join && Facts.Format < Levels.ServerCopiesFormat)
            return (choice, [], new(Errno.CrossDevice, "the file cannot be placed on the filesystems of its parts"));
        var (chosen, full) = Facts.PlaceUpload(wanted, [.. request.Excluded, .. Lost]);
        var bytesAreHere = isSmall || request.Supersedes.Length > 0;
        return (choice, ViewRules.WithNearestFirst(Facts.View(), chosen, Geotag, prefersOwn: bytesAreHere), full);
    }

    /// <summary>Places all replicas on filesystems that the client named, or returns none if that fails.</summary>
    private ImmutableArray<FsId> ChooseBeside(LayoutChoice choice, PlacementRequest wanted)
    {
        if (request.Beside.IsEmpty || choice.Layout.IsCoded)
            return [];
        var usable = Facts.CandidatesAmong(request.Beside.Except(request.Excluded).Except(Lost));
        var (near, refusal) = UploadPlacement.Choose(wanted, [.. usable], []);
        return refusal is null && near.Length == choice.Stripes ? near : [];
    }

    private IFinal RedirectTo(
        EosPath path,
        DirectoryRecord directory,
        DirectoryProtocol.FileOpened opened,
        LayoutChoice choice,
        RequestOptions options,
        HandleTerms? handle,
        TransferClient? client
    )
    {
        var plan = opened.Open.Plan;
        var places = ViewRules.Places(Facts.View(), plan.Locations);
        if (places.Length < plan.Locations.Length)
            return new Refused(Op, Errno.NetworkUnreachable, $"{path}: a chosen filesystem is no longer known");
        var hasDraft = handle is { IsDirect: false };
        var isBeside = !plan.Layout.IsCoded && plan.Locations.All(fs => request.Beside.Contains(fs));
        var capability = new Capability(
            CapabilityOperation.Write,
            opened.Open.Id,
            plan.File,
            opened.Directory,
            path.ToShortString(),
            places,
            new CapabilityContent(
                plan.Layout,
                new Checksum(plan.Layout.Checksum, options.Checksum),
                InPlace.IsEmpty ? plan.Size : null,
                hasDraft ? SizeRules.Smallest(directory.Attributes) : 0,
                Math.Min(Facts.Settings.MaxFileSize, SizeRules.Largest(directory.Attributes)),
                InPlace.IsEmpty ? Math.Max(plan.Size ?? 0, choice.Booking) : 0
            ),
            new CapabilityGrant(Who.Uid, Who.Gid, Facts.Now + Facts.Settings.CapabilityLife)
        )
        {
            Pace = Pace(choice.Space, directory.Attributes, options, writes: true),
            Modified = options.Modified ?? Modified,
            Handle = handle,
            Client = client,
            Allowed = hasDraft ? plan.Limit : null,
            IsJoin = request.Opening == Opening.Join && isBeside,
            IsPull = request.Opening == Opening.Join && !isBeside,
            Receipt = opened.Receipt,
            IsSmall = IsSmall(options),
        };
        return new Redirect(
            Op,
            places[0].Host,
            places[0].Port,
            path.ToShortString(),
            Facts.Sign(capability),
            plan.File,
            opened.Open.Id,
            0
        )
        {
            Locations = plan.Locations,
            IsOutdated = !plan.Locations.All(Facts.Places.IsWritable),
            ServerKeys = Facts.KeysOf(places[0]),
            Warning = TeamDirectory.Warn(directory, plan)
                ?? Placement.Weakness(
                    PlacementRequest.For(choice.Space, plan.Layout, 0, 0),
                    plan.Locations,
                    Facts.CandidatesAmong(plan.Locations)
                ),
        };
    }
}
