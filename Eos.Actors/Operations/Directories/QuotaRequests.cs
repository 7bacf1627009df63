using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using static Eos.Operations.DirectoryClient;

namespace Eos.Operations;

/// <summary>
/// Checks quota before a write. A write is charged to the nearest quota node. In a bucket, it is also charged to the
/// home of a user who has one limit for both.
/// </summary>
internal sealed class QuotaRequests(DirectorySession session)
{
    private static readonly TimeSpan ReservationPollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>A quota node whose limits apply to a write.</summary>
    /// <param name="Buckets">The usage in buckets that counts against the node's limits.</param>
    /// <param name="AllowsUnlimited">Whether an owner without a limit may write.</param>
    private sealed record Charge(
        DirectoryId Node,
        string Path,
        ImmutableArray<OwnerUsage> Buckets,
        bool AllowsUnlimited
    );

    private OperationFacts Facts => session.Facts;

    private AccountTable Accounts => Facts.Users().Accounts;

    /// <summary>
    /// Asks whether the owner of new files in a directory may add a file of this physical size.
    /// Skipped for root, without a node, or if quota is off for the space.
    /// </summary>
    /// <param name="name">The file's name, to credit an earlier attempt or the replaced file at the limit.</param>
    /// <param name="replaces">Whether an existing file of that name is removed.</param>
    /// <param name="credit">Other usage that is freed when the file is stored.</param>
    /// <param name="isInline">Whether the file is so small that a recent reply with ample quota covers it.</param>
    /// <param name="reserves">Whether to reserve the volume, which may wait for earlier uploads.</param>
    /// <returns>EDQUOT if the quota is exceeded; otherwise the remaining volume, if it is limited.</returns>
    public async Task<(Refusal? Exceeded, ulong? Left)> AskQuotaAsync(
        KnownPlace place,
        string space,
        ulong volume,
        string name,
        bool replaces,
        Usage credit = default,
        ulong files = 1,
        bool isInline = false,
        bool reserves = false
    )
    {
        if (session.Who.Uid == 0 || !MayApply(place))
            return (null, null);

        var owner = OwnershipRules.OwnerOfNew(session.Caller, place.Record);
        var left = default(ulong?);
        foreach (var charge in await FindChargesAsync(place, space, owner))
        {
            var now = Facts.Now;
            if (isInline && Facts.Cache.HasAmpleQuota(charge.Node, owner, charge.AllowsUnlimited, now))
                continue;

            var said = await AdmitAsync(charge, credit);
            if (said is { IsAmple: true } && credit == default)
                Facts.Cache.RememberAmpleQuota(charge.Node, owner, charge.AllowsUnlimited, now);
            if (said is { Refusal.Length: > 0 })
            {
                var share = await session.AskAsync(
                    new QuotaProtocol.AskShare(place.Directory, Facts.NewOp(), name, owner, session.Op, replaces)
                );
                if (share is QuotaProtocol.ShareSaid { Share: var counted } && counted != default)
                    said = await AdmitAsync(charge, counted + credit);
            }
            if (said is { Refusal.Length: > 0 })
            {
                var text = await ExplainAsync(charge, owner, place, volume) ?? said.Refusal;
                return (new Refusal(Errno.QuotaExceeded, text), null);
            }
            left = Min(left, said?.Left);
        }
        return (null, left);

        async Task<QuotaProtocol.QuotaSaid?> AdmitAsync(Charge charge, Usage replaced)
        {
            var query = QueryOf(charge, owner, volume, files, replaced);
            var said = await AskAsync(query);
            return reserves && NeedsReservation(query, said, place, name)
                ? await ReserveAsync(query, place, Accounts.UserOfHome(charge.Path))
                : said;
        }
    }

    /// <summary>Returns EDQUOT if restored or moved files, which keep their owners, exceed a limit.</summary>
    /// <param name="from">The directory that the files leave, or null if they come from the recycle bin.</param>
    public async Task<Refusal?> CheckArrivalAsync(KnownPlace place, ImmutableArray<OwnerUsage> load, KnownPlace? from)
    {
        var space = ChooseLayout(place).Space;
        foreach (var (owner, usage) in load)
        foreach (var charge in await FindChargesAsync(place, space, owner))
        {
            if (from is not null && (await FindChargesAsync(from, space, owner)).Exists(old => old.Node == charge.Node))
                continue;

            var query = new QuotaProtocol.AskQuota(
                charge.Node,
                Facts.NewOp(),
                owner,
                usage.Physical,
                usage.Files,
                default
            )
            {
                AllowsUnlimited = charge.AllowsUnlimited || owner.Uid != session.Who.Uid,
                Outside = charge.Buckets.AddRange(load.RemoveAll(row => row.Owner == owner)),
                IsRestore = from is null,
            };
            if (await session.AskAsync(query) is QuotaProtocol.QuotaSaid { Refusal.Length: > 0 } said)
                return new Refusal(Errno.QuotaExceeded, said.Refusal);
        }

        return null;
    }

    /// <summary>Returns the physical bytes that an owner may still use, or null if there is no limit.</summary>
    public async Task<ulong?> AskVolumeLeftAsync(KnownPlace place, string space, Owner owner)
    {
        var left = default(ulong?);
        foreach (var charge in owner.Uid == 0 ? [] : await FindChargesAsync(place, space, owner))
        {
            var said = await AskAsync(QueryOf(charge, owner, 0, 0, default));
            left = Min(left, said is { Refusal.Length: > 0 } ? 0 : said?.Left);
        }
        return left;
    }

    /// <summary>Returns the physical bytes that another user's file may grow to, or null for no limit.</summary>
    /// <param name="keepsOld">Whether the file's current contents stay charged, as a version.</param>
    public async Task<ulong?> AskOwnerVolumeLeftAsync(KnownPlace place, string space, string name, bool keepsOld)
    {
        var reply = await session.AskAsync(session.Lookup(place.Directory, name));
        return
            reply is DirectoryProtocol.Found { Entry: FileEntry { File: var file } }
            && file.Owner.Uid != session.Who.Uid
            ? await AskVolumeLeftAsync(place, space, file.Owner) + (keepsOld ? 0 : Usage.Measure(file).Physical)
            : null;
    }

    /// <summary>Returns what the caller can still store in a directory, given its effective attributes.</summary>
    /// <param name="standIn">The owner whose limits to report instead of the caller's.</param>
    public async Task<SpaceLeft> MeasureAsync(KnownPlace place, Owner? standIn = null)
    {
        var choice = ChooseLayout(place);
        var owner = standIn ?? OwnershipRules.OwnerOfNew(session.Caller, place.Record);
        var isExempt = session.Who.Uid == 0 && standIn is null;
        var uses = new List<(QuotaUse? Bytes, QuotaUse? Files)>();
        var isHidden = false;
        foreach (var charge in isExempt ? [] : await FindChargesAsync(place, choice.Space, owner))
        {
            if (await ReadUseAsync(charge, owner, choice.Layout) is { } use)
                uses.Add(use);
            else
                isHidden = true;
        }

        return new(
            Tightest(uses.Select(use => use.Bytes)),
            Tightest(uses.Select(use => use.Files)),
            SpaceLeft.Fitting(Facts.Candidates.Where(one => one.Space == choice.Space), choice.Layout)
        )
        {
            HasHiddenLimits = isHidden,
        };
    }

    /// <summary>Returns the home or team that a quota node's path belongs to, or null.</summary>
    public HistoryHolder? HolderOf(string path) =>
        Accounts.UserOfHome(path) is { } user ? HistoryHolder.Of(user)
        : Accounts.TeamOfDirectory(path) is { } team ? HistoryHolder.Of(team)
        : null;

    public QuotaAdvice AdviceFor(HistoryHolder holder, KnownPlace place) =>
        new(holder, place.Record.Snapshots, ChooseLayout(place).Layout, Facts, session.Context);

    /// <inheritdoc cref="HistoryQuota.IsOverAllowanceAsync"/>
    public Task<bool> IsOverAllowanceAsync(KnownPlace place) =>
        new HistoryQuota(place.Record.Snapshots, Facts, session.Context).IsOverAllowanceAsync(place, session.Who.Uid);

    /// <summary>Checks, without a query, whether any quota can apply in a directory.</summary>
    public bool MayApply(KnownPlace place) => place.DeepestQuotaNode is not null || IsInBuckets(place);

    private static ulong? Min(ulong? one, ulong? other) => one is null || other < one ? other : one;

    private static QuotaUse? Tightest(IEnumerable<QuotaUse?> uses) => uses.OfType<QuotaUse>().MinBy(use => use.Left);

    private LayoutChoice ChooseLayout(KnownPlace place) =>
        LayoutPolicy.FindSpace(Facts.QuestionOf(place.Record.Attributes)).Choice;

    /// <summary>Checks whether a directory is in a bucket, and not under a quota node of that bucket.</summary>
    private bool IsInBuckets(KnownPlace place) =>
        place.Path.Names is [_, _, _, _, ..]
        && $"{place.Path.Above(3)}" == ObjectNames.BucketsOf(Facts.Settings.Instance)
        && (place.DeepestQuotaNode is null || place.DeepestQuotaPath.Names.Length <= 3);

    private async Task<List<Charge>> FindChargesAsync(KnownPlace place, string space, Owner owner)
    {
        var charges = new List<Charge>();
        if (FindNode(place, space) is { } node)
        {
            var path = $"{place.DeepestQuotaPath}";
            charges.Add(new(node, path, await ReadBucketsAsync(Accounts.UserOfHome(path)), !IsOn(space)));
        }
        if (Accounts.User(owner.Uid) is not { CountsBuckets: true } user || !IsInBuckets(place))
            return charges;

        // The caller's key may be limited to one bucket, so root resolves the home.
        var walker = new PathWalker(DirectorySession.OfRoot(Facts, session.Context));
        if (
            await walker.GetCachedDirectoryAsync(EosPath.ParseUnchecked(user.Home))
                is ({ Record.IsQuotaNode: true } home, null)
            && FindNode(home, space) is not null
        )
            charges.Add(new(home.Directory, user.Home, await ReadBucketsAsync(user), AllowsUnlimited: true));
        return charges;
    }

    /// <summary>Returns the usage in buckets that counts against a user's home.</summary>
    public async Task<ImmutableArray<OwnerUsage>> ReadBucketsAsync(Account? user) =>
        user is { CountsBuckets: true } ? await Facts.BucketUsage.ReadAsync(user.Uid, Facts, session.Context) : [];

    private QuotaProtocol.AskQuota QueryOf(Charge charge, Owner owner, ulong volume, ulong files, Usage credit) =>
        new(charge.Node, Facts.NewOp(), owner, volume, files, credit)
        {
            AllowsUnlimited = charge.AllowsUnlimited,
            Outside = charge.Buckets,
        };

    private async Task<QuotaProtocol.QuotaSaid?> AskAsync(QuotaProtocol.AskQuota query) =>
        await session.AskAsync(query) as QuotaProtocol.QuotaSaid;

    /// <summary>A caller who may not create files reserves nothing, so that it cannot delay those who may.</summary>
    private bool NeedsReservation(
        QuotaProtocol.AskQuota query,
        QuotaProtocol.QuotaSaid? said,
        KnownPlace place,
        string name
    ) =>
        said?.Left is { } left
        && QuotaReservations.IsNeeded(QuotaReservations.GrowthOf(query.Volume, query.Share), left)
        && session.Authorize(EntryAction.Create.WithoutLocks, place.Path.Child(name), place.Record) is null;

    /// <summary>Waits for a reservation or a refusal. The request's deadline ends the wait.</summary>
    private async Task<QuotaProtocol.QuotaSaid?> ReserveAsync(
        QuotaProtocol.AskQuota query,
        KnownPlace place,
        Account? bucketUser
    )
    {
        query = query with { Upload = session.Op, Depth = (uint)place.Path.Names.Length };
        while (true)
        {
            var said = await AskAsync(query with { Op = Facts.NewOp() });
            if (said is not { MustWait: true })
                return said;

            await session.Context.DelayAsync(ReservationPollInterval);
            query = query with { Outside = await ReadBucketsAsync(bucketUser) };
        }
    }

    /// <summary>Returns a node's tightest limits for an owner. Both are zero if the owner may not write.</summary>
    /// <returns>Null if the caller may not see them.</returns>
    private async Task<(QuotaUse? Bytes, QuotaUse? Files)?> ReadUseAsync(Charge charge, Owner owner, LayoutId layout)
    {
        var reply = await session.AskAsync(new QuotaProtocol.ReadQuota(charge.Node, Facts.NewOp()));
        if (reply is not QuotaProtocol.QuotaRead read)
            return (null, null);

        var subjects = QuotaRules.SubjectsOf(read.Book, owner);
        if (subjects.Count == 0 && !charge.AllowsUnlimited)
            return (new(0, 0), new(0, 0));
        if (subjects.Exists(subject => QuotaVisibility.IsHidden(Facts, session.Caller, read, charge.Path, subject)))
            return null;

        var (bytes, files) = (new List<QuotaUse>(), new List<QuotaUse>());
        foreach (var subject in subjects)
        {
            var limit = read.Book.Limits[subject];
            var used = read.Book.UsageOf(subject, read.Usage, charge.Buckets);
            var history = HistoryUse.Of(read.Book, subject);
            var bin = HistoryUse.OfBin(read.Book, subject);
            used = used with { Physical = used.Physical + history.Excess + bin.Excess };
            if (limit.Volume > 0)
                bytes.Add(
                    new(layout.LogicalOf(limit.Volume), SizeOf(used))
                    {
                        InBuckets = SizeOf(QuotaNode.Empty.UsageOf(subject, charge.Buckets)),
                        History = history.In(layout),
                        Bin = bin.In(layout),
                    }
                );
            if (limit.Inodes > 0)
                files.Add(new(limit.Inodes, used.Files + used.BookedFiles));
        }
        return (Tightest(bytes), Tightest(files));

        ulong SizeOf(Usage usage) => layout.LogicalOf(usage.Physical + usage.BookedBytes);
    }

    /// <summary>Describes the exceeded limit of a home or team directory. Returns null for other nodes.</summary>
    private async Task<string?> ExplainAsync(Charge charge, Owner owner, KnownPlace place, ulong volume)
    {
        if (HolderOf(charge.Path) is not { } holder)
            return null;

        var layout = ChooseLayout(place).Layout;
        if (await ReadUseAsync(charge, owner, layout) is not var (bytes, files))
            return $"{holder} does not have enough space left";

        var size = layout.LogicalOf(volume);
        if (bytes is { Max: > 0 } && bytes.Left <= size)
        {
            var needs = bytes.Left > 0 ? $", and this file needs {ByteCount.Format(size)}" : "";
            var advice = await AdviceFor(holder, place).ForBytesAsync(bytes, size);
            return $"{holder} is full: {bytes.DescribeBytes()}{needs}; {advice}";
        }

        return files is { Max: > 0, Left: <= 1 }
            ? $"{holder} is full: {files.Used} of {files.Max} files used; {QuotaAdvice.ForFiles}"
            : null;
    }

    /// <summary>Returns the quota node whose limits apply in a directory, or null.</summary>
    private DirectoryId? FindNode(KnownPlace place, string space) =>
        place.DeepestQuotaNode is { } node && (place.IsQuotaEnforced || IsOn(space)) ? node : null;

    /// <summary>Checks whether the space enforces quota, so that writing below a quota node requires a limit.</summary>
    private bool IsOn(string space) => Facts.View().Configuration.IsOn(space, "quota");
}
