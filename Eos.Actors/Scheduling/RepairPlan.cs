using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>The inputs for planning the repair of a file.</summary>
/// <param name="Candidates">The filesystems of the file's groups, which may receive new copies.</param>
internal sealed record RepairContext(
    FileHealth Health,
    ulong Size,
    IReadOnlyCollection<Candidate> Candidates,
    ulong Turn
)
{
    /// <summary>The filesystem that the file must be moved off, if any.</summary>
    public FsId? MoveOff { get; init; }

    /// <summary>The filesystems that must not get a copy now, because they failed or are still deleting one.</summary>
    public ImmutableArray<FsId> Excluded { get; init; } = [];

    /// <summary>Returns the number of running copies that read or write a filesystem.</summary>
    public Func<FsId, int> LoadOf { get; init; } = _ => 0;
}

/// <summary>One step that brings a file closer to its layout.</summary>
internal abstract record RepairStep
{
    /// <summary>Does nothing, because no repair is needed or offline filesystems may still return.</summary>
    public sealed record None : RepairStep;

    public sealed record Copy(FsId Target, FsId? Replaces) : RepairStep;

    /// <summary>Rebuilds a bad copy on the same filesystem.</summary>
    public sealed record Repair(FsId Fs) : RepairStep;

    /// <summary>Drops a copy, but only after all good copies have been read in full.</summary>
    public sealed record Drop(FsId Fs) : RepairStep;

    public sealed record Stuck(Refusal Why) : RepairStep;
}

/// <summary>
/// Plans the next repair step for a file. No step reduces the good copies below the wanted count, and a file that
/// can't be repaired keeps all its copies.
/// </summary>
internal static class RepairPlan
{
    /// <summary>The number of running copies from which a disk shares the rebuild of what it has lost.</summary>
    private const int BusyLoad = 2;

    /// <summary>A disk with less than this part of the median free space is not preferred for being idle.</summary>
    private const double MinFreeRatio = 0.25;

    public static IoClass ClassOf(FileHealth health) =>
        health is { Spare: <= 0, State: < FileState.Crowded } ? IoClass.UrgentRepair : IoClass.Repair;

    /// <summary>Returns the filesystem that a new copy must be read from, or null if the reads can be spread.</summary>
    /// <param name="leaving">The location that the copy replaces. A replica there is the last resort.</param>
    public static FsId? OnlySource(FileHealth health, FsId? leaving)
    {
        var others = health.Good.RemoveAll(place => place.Fs == leaving);
        if (health.Layout.IsCoded || others.IsEmpty)
            return others.Length < health.Good.Length ? leaving : null;
        return others is [var only] ? only.Fs : null;
    }

    public static RepairStep Next(RepairContext q)
    {
        var health = q.Health;
        if (health.IsEmpty)
            return new RepairStep.None();
        if (health.Spare < 0)
            return PlanForUnreadable(q);

        // A duplicate stripe is dropped first, because it occupies the slot of a missing one.
        var isWhole = health.Good.Length >= health.Wanted;
        if ((isWhole ? health.All.Except(health.Good) : health.Surplus).FirstOrDefault() is { } surplus)
            return new RepairStep.Drop(surplus.Fs);

        var steps = RequiredSteps(q).ToList();
        return steps.Find(step => step is not RepairStep.Stuck) ?? steps.FirstOrDefault() ?? Spread(q);
    }

    /// <summary>
    /// Returns the missing stripes that one source computes in a single pass, with their targets. If the missing
    /// stripes are unknown or the only target shares a node with a source, returns none, so targets rebuild their own.
    /// </summary>
    public static List<(int Stripe, RepairStep.Copy Copy)> Rebuilds(RepairContext q)
    {
        var health = q.Health;
        if (
            health is not { Layout.IsCoded: true, Spare: >= 0, Bad: [], Offline: [], Surplus: [] }
            || health.Good.Any(place => place.Stripe is null)
        )
            return [];

        var copies = new List<(int Stripe, RepairStep.Copy Copy)>();
        var present = health.Good.Select(place => place.Stripe!.Value);
        var excluded = q.Excluded.AddRange(health.Dead.Select(place => place.Fs));
        foreach (var stripe in Enumerable.Range(0, health.Layout.Stripes).Except(present))
        {
            if (RequiredSteps(q with { Health = health, Excluded = excluded }).First() is not RepairStep.Copy copy)
                break;
            copies.Add((stripe, copy));
            health = health with
            {
                Good = health.Good.Add(new CopyLocation(copy.Target, Presence.Online)),
                Dead = health.Dead.RemoveAll(place => place.Fs == copy.Replaces),
            };
        }

        if (copies is not [var only])
            return copies;
        var node = q.Candidates.First(candidate => candidate.Fs == only.Copy.Target).Node;
        return q.Health.Good.Any(place => place.Node == node) ? [] : copies;
    }

    /// <summary>Checks whether moving a copy preserves the file's tolerance of node and device loss.</summary>
    public static bool KeepsSpread(FileHealth health, CopyLocation from, string node, ulong device)
    {
        if (node == from.Node)
            return device == from.Device || !health.HasOtherReplicaOn(from, device);

        var there = health.All.Count(place => place.Node == node && place != from);
        var allowed = health.Layout.IsCoded ? health.Layout.Parities : 1;
        return there < allowed || there + 1 < health.All.Count(place => place.Node == from.Node);
    }

    /// <summary>Returns EIO for a lost file, or ENETUNREACH if its filesystems may come back online.</summary>
    public static Refusal UnreadableError(FileHealth health)
    {
        var kind = health.Layout.IsCoded ? "stripes" : "replicas";
        var text = $"{health.Good.Length} good {kind} online, {health.Layout.Needed} needed to read it";
        return new Refusal(health.State == FileState.Lost ? Errno.InputOutput : Errno.NetworkUnreachable, text);
    }

    private static IEnumerable<RepairStep> RequiredSteps(RepairContext q)
    {
        var health = q.Health;
        if (health.Good.Length + health.Bad.Length + health.Offline.Length < health.Wanted)
            yield return CopyFor(q, health.Dead.OrderBy(place => place.Fs != q.MoveOff).FirstOrDefault());
        foreach (var bad in health.Bad)
            yield return CanRepair(q, bad) ? RepairOrRelieve(q, bad) : CopyFor(q, bad);
        if (health.All.FirstOrDefault(place => place.Fs == q.MoveOff) is { } leaving)
            yield return CopyFor(q, leaving);
    }

    /// <summary>
    /// Rebuilds a copy in place, unless it is missing from a busy disk: a replaced disk alone would need days. Small
    /// files stay, since they are stored fastest in shared syncs.
    /// </summary>
    private static RepairStep RepairOrRelieve(RepairContext q, CopyLocation bad)
    {
        var inPlace = new RepairStep.Repair(bad.Fs);
        var load = q.LoadOf(bad.Fs);
        if (bad.Fault != CopyFault.Missing || q.Size <= Capability.SmallBytes || load < BusyLoad)
            return inPlace;
        if (CopyFor(q, bad) is not RepairStep.Copy copy || q.LoadOf(copy.Target) >= load)
            return inPlace;

        var staying = q.Health.All.Except(q.Health.Dead).Where(place => place != bad).Select(place => place.Fs);
        return SpreadingAsWell(q, bad.Fs, [.. staying]).Any(other => other.Fs == copy.Target) ? copy : inPlace;
    }

    /// <summary>Returns the filesystems that are no nearer to the staying copies than the given one is.</summary>
    private static IEnumerable<Candidate> SpreadingAsWell(RepairContext q, FsId fs, ImmutableArray<FsId> staying)
    {
        var there = q.Candidates.Where(c => staying.Contains(c.Fs)).ToList();
        return from given in q.Candidates.Where(c => c.Fs == fs)
            let limit = Nearness(given)
            from other in q.Candidates
            let near = Nearness(other)
            where
                other.Group == given.Group
                && near.OnNode <= limit.OnNode
                && near.OnDevice <= limit.OnDevice
                && near.Sum <= limit.Sum
                && near.Max <= limit.Max
            select other;

        (int OnNode, int OnDevice, int Sum, int Max) Nearness(Candidate c)
        {
            var common = there.ConvertAll(copy => Geotags.Common(copy.Geotag, c.Geotag));
            var onNode = there.Count(copy => copy.Node == c.Node);
            return (onNode, there.Count(c.SharesDeviceWith), common.Sum(), common.DefaultIfEmpty().Max());
        }
    }

    /// <summary>Replaces the choice of placement with the least busy filesystem that is as safe for the file.</summary>
    private static FsId LeastBusy(RepairContext q, PlacementRequest wanted, FsId chosen)
    {
        if (q.LoadOf(chosen) == 0)
            return chosen;

        var peers = SpreadingAsWell(q, chosen, wanted.Beside)
            .Where(c => c.Fs == chosen || (Placement.Fits(c, wanted) && !c.IsAvoided && !c.IsSuspect))
            .OrderByDescending(c => c.Usable)
            .ToList();
        var minFree = peers[peers.Count / 2].Usable * MinFreeRatio;
        return peers.Where(c => c.Usable >= minFree).MinBy(c => (q.LoadOf(c.Fs), c.Fs != chosen))!.Fs;
    }

    /// <summary>Plans for an unreadable file. Copies damaged in different blocks can still be combined.</summary>
    private static RepairStep PlanForUnreadable(RepairContext q)
    {
        var health = q.Health;
        var stuck = new RepairStep.Stuck(UnreadableError(health));
        var damaged = health.Bad.Where(place => place.IsPartlyReadable).ToList();
        if (health.Layout.IsCoded ? health.Spare + damaged.Count < 0 : damaged.Count < 2)
            return stuck;

        // Each attempt reads the same blocks, so a second one helps only if the first target's disk failed.
        var writable = damaged.Where(place => place.IsWritable).Take(2).ToList();
        if (writable.Find(place => CanRepair(q, place)) is { } copy)
            return new RepairStep.Repair(copy.Fs);

        // A new stripe would replace a damaged one, whose intact blocks the file may still need.
        var needsNewReplica = writable.Count == 0 && !health.Layout.IsCoded && q.Excluded.IsEmpty;
        return needsNewReplica && CopyFor(q, null) is RepairStep.Copy elsewhere ? elsewhere : stuck;
    }

    private static bool CanRepair(RepairContext q, CopyLocation bad) => bad.IsWritable && !q.Excluded.Contains(bad.Fs);

    /// <summary>Plans the move of a misplaced copy, but only to a node or device that has fewer copies.</summary>
    private static RepairStep Spread(RepairContext q)
    {
        var health = q.Health;
        if (
            health.State is not (FileState.Healthy or FileState.Crowded)
            || health.Misplaced is not { } misplaced
            || CopyFor(q, misplaced) is not RepairStep.Copy copy
        )
            return new RepairStep.None();

        var target = q.Candidates.First(candidate => candidate.Fs == copy.Target);
        return health.SpreadsBetter(misplaced, target.Node, target.Device) ? copy : new RepairStep.None();
    }

    private static RepairStep CopyFor(RepairContext q, CopyLocation? replaced)
    {
        var health = q.Health;
        var staying = health.All.Except(health.Dead).Where(place => place != replaced).ToList();
        var home = health.All.First();
        if (q.Candidates.FirstOrDefault(candidate => candidate.Fs == home.Fs) is not { Space: var space } known)
            return new RepairStep.Stuck(new Refusal(Errno.TryAgain, $"filesystem {home.Fs} is not in any group"));

        var wanted = PlacementRequest.For(space, health.Layout, q.Size, q.Turn) with
        {
            Replicas = 1,
            Group = staying.Count == 0 ? home.Group : "",
            Beside = [.. staying.Select(place => place.Fs)],
            Excluded = [.. health.All.Select(place => place.Fs), .. q.Excluded],
        };
        if (Placement.Choose(wanted, q.Candidates) is ([var target], null))
            return new RepairStep.Copy(LeastBusy(q, wanted, target), replaced?.Fs);

        // The failure is temporary if a node that is down could take the copy after it restarts.
        var later = q.Candidates.Select(candidate => candidate.AsIfUp());
        var mayPass = Placement.Choose(wanted, [.. later]).Refusal is null;
        var isSingleServer = wanted.FitsOneNode(known);
        var where = health.Layout.IsCoded || isSingleServer ? "" : " on another node";
        var remedy =
            isSingleServer && q.MoveOff is not null && staying.Count > 0
                ? "; add a disk, or give up the second replica with 'eos config replicas 1'"
                : "";
        return new RepairStep.Stuck(
            new Refusal(
                mayPass ? Errno.NetworkUnreachable : Errno.NoSpace,
                $"group {home.Group} has no further writable filesystem{where} with enough free space{remedy}"
            )
        );
    }
}
