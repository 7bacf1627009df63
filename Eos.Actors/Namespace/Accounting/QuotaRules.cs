using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.QuotaProtocol;

namespace Eos.Namespace;

/// <summary>
/// Enforces quota limits and authorizes changes to them. Matches EOS (mgm/quota), including its off-by-one comparisons.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class QuotaRules
{
    /// <summary>The fraction of a limit above which the status is "warning".</summary>
    private const double WarningThreshold = 0.95;

    /// <summary>The unused quota above which <see cref="QuotaSaid.IsAmple"/> is set.</summary>
    private const ulong AmpleVolume = 4ul << 30,
        AmpleInodes = 10_000;

    /// <summary>The attribute that enforces a quota node even if the space has quota off. Not inherited.</summary>
    internal const string EnforceKey = AttributeKeys.EnforceQuota;

    public static Decision SetQuota(DirectoryState s, SetQuota c, Facts facts)
    {
        if (c.Authorize(s, facts, EntryAction.SetQuota) is { } denied)
            return c.Refuse(denied);
        if (c.Volume is null && c.Inodes is null)
            return c.Refuse(Errno.Invalid, "a volume limit or an inode limit is required");
        var limit = s.Quota.Limits.GetValueOrDefault(c.Subject);
        if (c.OnlyThere && (c.Volume is null || limit.Volume == 0) && (c.Inodes is null || limit.Inodes == 0))
            return c.Refuse(Errno.Invalid, $"no such quota is defined for {c.Subject}");
        var stamp = c.StampAt(facts);
        var limited = Accept(
            c,
            new QuotaLimited(stamp, c.Subject, new QuotaLimit(c.Volume ?? limit.Volume, c.Inodes ?? limit.Inodes))
        );
        return c.Enforces
            ? limited.And(new AttributesChanged(stamp, "", s.Self!.Attributes.Clear().Add(EnforceKey, "1"), []))
            : limited;
    }

    /// <summary>Checks whether the caller may remove a quota node or its directory.</summary>
    public static bool MayEnd(Caller caller) => caller.IsRoot || caller.IsAdmin;

    public static Decision EndQuotaNode(DirectoryState s, EndQuotaNode c, Facts facts)
    {
        if (!MayEnd(c.Call.Caller))
            return c.Refuse(Errno.NotPermitted, "only root and adm may remove quota nodes");
        return s.Self!.IsQuotaNode ? Accept(c, new QuotaEnded(c.StampAt(facts))) : RejectNotQuotaNode(c);
    }

    public static Decision CorrectQuota(DirectoryState s, CorrectQuota c, Facts facts)
    {
        if (!c.Call.Caller.IsRoot)
            return c.Refuse(Errno.NotPermitted, "only root may correct quota usage");
        if (!s.Self!.IsQuotaNode)
            return RejectNotQuotaNode(c);
        var sums = QuotaNode.Empty.UsageOf(c.Subject, s.Totals.Own, s.Totals.Below.Usage);
        var old = s.Quota.Corrections.GetValueOrDefault(c.Subject);
        var correction = new QuotaCorrection(
            Difference(c.Inodes, sums.Files, old.Files),
            Difference(c.Logical, sums.Logical, old.Logical),
            Difference(c.Physical, sums.Physical, old.Physical)
        );
        return Accept(c, new QuotaCorrected(c.StampAt(facts), c.Subject, correction));

        static long Difference(ulong? wanted, ulong sum, long before) =>
            wanted is { } value ? unchecked((long)(value - sum)) : before;
    }

    public static Decision RecountQuota(DirectoryState s, RecountQuota c, Facts facts)
    {
        if (!c.Call.Caller.IsRoot)
            return c.Refuse(Errno.NotPermitted, "only root may recount quota usage");
        return s.Self!.IsQuotaNode ? Accept(c, new QuotaRecounted(c.StampAt(facts))) : RejectNotQuotaNode(c);
    }

    public static Decision RecountTotals(DirectoryState s, RecountTotals c, Facts facts)
    {
        if (!c.Call.Caller.IsRoot)
            return c.Refuse(Errno.NotPermitted, "only root may recount directory sizes");
        var sums = s.Entries.Sums();
        var opens = s.Opens.Values.Select(o => ImmutableArray.Create(new OwnerUsage(o.Owner, Usage.Measure(o))));
        return Accept(c, new TotalsRecounted(c.StampAt(facts), sums.Counts, UsageTable.Sum([sums.Own, .. opens])));
    }

    public static QuotaSaid AskQuota(DirectoryState s, AskQuota q)
    {
        if (!s.Self!.IsQuotaNode)
            return new QuotaSaid(q.Directory, q.Op, "", null);
        var subjects = SubjectsOf(s.Quota, q.Owner);
        if (subjects.Count == 0 && !q.AllowsUnlimited)
            return new QuotaSaid(
                q.Directory,
                q.Op,
                $"uid={q.Owner.Uid} gid={q.Owner.Gid} has no quota on this quota node",
                null
            );

        var left = default(ulong?);
        var isAmple = true;
        var reserve = q with { Volume = AmpleVolume, Inodes = AmpleInodes };
        foreach (var subject in subjects)
        {
            var limit = s.Quota.Limits[subject];
            var usage = Without(s.Quota.UsageOf(subject, s.Totals.Own, s.Totals.Below.Usage, q.Outside), q.Share);
            var excess = q.IsRestore ? HistoryUse.Of(s.Quota, subject).Excess : HistoryUse.ExcessOf(s.Quota, subject);
            usage = usage with { Physical = usage.Physical + excess };
            if (Exceeded(subject, limit, usage, q) is { } what)
                return new QuotaSaid(
                    q.Directory,
                    q.Op,
                    $"{what} quota of {NameOf(subject)} exceeded; delete files, or ask an administrator for more",
                    null
                );
            isAmple &= Exceeded(subject, limit, usage, reserve) is null;
            if (limit.Volume > 0)
                left = Math.Min(left ?? ulong.MaxValue, limit.Volume - usage.Physical - usage.BookedBytes);
        }
        return new QuotaSaid(q.Directory, q.Op, "", left) { IsAmple = isAmple };
    }

    /// <summary>Returns the subjects whose limits apply to an owner: the user and group, or else the project.</summary>
    internal static List<QuotaSubject> SubjectsOf(QuotaNode node, Api.Owner owner)
    {
        var user = new QuotaSubject(QuotaKind.User, owner.Uid);
        var group = new QuotaSubject(QuotaKind.Group, owner.Gid);
        var subjects = new[] { user, group }.Where(node.Limits.ContainsKey).ToList();
        if (subjects.Count == 0 && node.Limits.ContainsKey(QuotaSubject.Project))
            subjects.Add(QuotaSubject.Project);
        return subjects;
    }

    /// <summary>Checks whether a limit of the user or the group takes the place of the project's.</summary>
    internal static bool IsExemptFromProject(QuotaNode node, Api.Owner owner) =>
        SubjectsOf(node, owner) is [_, ..] subjects && !subjects.Contains(QuotaSubject.Project);

    public static ShareSaid AskShare(DirectoryState s, AskShare q)
    {
        var share = default(Usage);
        var file = (s.Entries.Find(q.Name) as FileEntry)?.File;
        if (file is not null && file.Owner == q.Owner && (q.Replaces || file.Open.Op == q.By))
            share += Usage.Measure(file);
        // Concurrent uploads of the name replace each other, unless each may stay as a version.
        var opens = ConcurrentUploads.OpensOf(s, q.Name).Where(open => open.Owner == q.Owner);
        foreach (var open in q.Replaces ? opens : opens.TakeLast(1))
            share += Usage.Measure(open);
        return new ShareSaid(q.Directory, q.Op, share);
    }

    /// <summary>Returns "ok", "warning", "exceeded", or "ignored" if there is no limit.</summary>
    public static string StatusOf(ulong used, ulong limit)
    {
        if (limit == 0)
            return "ignored";
        if (used >= limit)
            return "exceeded";
        return used > limit * WarningThreshold ? "warning" : "ok";
    }

    /// <summary>Checks whether <see cref="StatusOf"/> is "warning" or "exceeded".</summary>
    internal static bool IsNearlyReached(ulong used, ulong limit) => limit > 0 && used > limit * WarningThreshold;

    /// <summary>Subtracts a share, clamping at zero, because the totals lag and may not include it yet.</summary>
    private static Usage Without(Usage usage, Usage share) =>
        new(
            SubtractClamped(usage.Files, share.Files),
            SubtractClamped(usage.Logical, share.Logical),
            SubtractClamped(usage.Physical, share.Physical),
            SubtractClamped(usage.BookedFiles, share.BookedFiles),
            SubtractClamped(usage.BookedBytes, share.BookedBytes)
        );

    private static ulong SubtractClamped(ulong value, ulong part) => value > part ? value - part : 0;

    /// <summary>
    /// Returns the name of the exceeded limit, or null. As in EOS, a user may have one file more than the limit and a
    /// group one less, and the volume must stay below the limit.
    /// </summary>
    private static string? Exceeded(QuotaSubject subject, QuotaLimit limit, Usage usage, AskQuota q)
    {
        var volume = (Int128)limit.Volume - usage.Physical - usage.BookedBytes;
        var inodes = (Int128)limit.Inodes - usage.Files - usage.BookedFiles;
        if (limit.Volume > 0 && volume <= q.Volume)
            return "volume";
        var isWithin = subject.Kind == QuotaKind.User ? inodes + 1 >= q.Inodes : inodes > q.Inodes;
        return limit.Inodes > 0 && !isWithin ? "inode" : null;
    }

    private static string NameOf(QuotaSubject subject) =>
        subject == QuotaSubject.Project ? "this directory tree" : subject.ToString();

    private static Decision RejectNotQuotaNode(ICommand c) => c.Refuse(Errno.Invalid, "not a quota node");

    private static Decision Accept(ICommand c, IEvent e) => Decision.Accept(e, c.Done());
}
