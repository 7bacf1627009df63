using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.OpenStateProtocol;

namespace Eos.Namespace;

/// <summary>
/// The files that mounts have open. A delegation lets one mount buffer writes:
/// <code>
///   none --Delegate, create--> held --another client--> recalled --silence--> overdue --change--> none, and fenced
///     ^                          |                          |                    |
///     +------ commit, Return ----+--------------------------+--------------------+
/// </code>
/// Other clients wait while a delegation is recalled, and use the stored data once it is overdue.
/// </summary>
internal static class OpenStateRules
{
    public static readonly TimeSpan DelegationLifetime = TimeSpan.FromSeconds(30),
        HoldLifetime = TimeSpan.FromSeconds(45);

    /// <summary>
    /// How long an open protects the data before its first renewal, and how long a file stays shared after a recall.
    /// </summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    /// <summary>The max wait for a silent holder. With the delay of retries, a client waits less than 30 s.</summary>
    private static readonly TimeSpan RecallTimeout = TimeSpan.FromSeconds(20);

    /// <summary>The longest time past a delegation's expiry that a failover can account for.</summary>
    private static readonly TimeSpan MaxFailover = TimeSpan.FromSeconds(90);

    private const int MaxHolders = 4,
        MaxFenced = 16;

    private static readonly Refusal FencedError = new(
        Errno.InputOutput,
        "the mount was unresponsive for too long, and another client has changed or locked the file since"
    );

    public static OpenState ForNewFile(OpId op, Instant now) =>
        new() { Delegation = new(MountIds.Of(op), now + DelegationLifetime) };

    public static Decision Hold(DirectoryState s, Hold c, Facts facts)
    {
        if (Find(s, c.Name, c.File) is not { } file)
            return c.Refuse(Errno.Stale, $"'{c.Name}' was removed or replaced");
        var before = file.Opened ?? OpenState.None;
        if (c.HasChanges && before.Fenced.Contains(c.Mount))
            return c.Refuse(FencedError);

        var after = Change(before, c, WriterOf(s, c.Name), facts);
        if (c.Delegates)
            after = Change(after, c with { Kind = HoldKind.Delegate }, WriterOf(s, c.Name), facts);
        var set = EventFor(c.StampAt(facts), c.Name, file, after);
        var decision =
            after == before
                ? Decision.Answer(new Held(c.Directory, c.Call.Op, file))
                : Decision.Accept(
                    set,
                    new Held(c.Directory, c.Call.Op, file with { Opened = set.State }),
                    c.Name.Length == 0 ? DeletionRules.BlockingOrders(s, c.File, s.UnlinkedOf(c.File)) : []
                );
        return FollowUpRules.EndWithDelegation(s, c, decision, facts);
    }

    /// <summary>Defers a write while another mount has a delegation. Returns null if it can proceed.</summary>
    public static Decision? AwaitDelegation(OpenFile c, FileEntry? entry, Facts facts)
    {
        var mount = MountIds.Of(c.Call.Op);
        if (entry?.File.Opened is not { } before || c.Plan.Converts is not null)
            return null;
        if (before.Fenced.Contains(mount))
            return c.Refuse(FencedError);
        return before.Blocks(mount, facts.Now) ? AwaitRecall(c, entry, facts) : null;
    }

    /// <summary>
    /// Decides on a command. If it would take a file from the mount that has its delegation, that is recalled first, so
    /// that a version or a recycled file includes the buffered writes. A file that is deleted outright is not recalled,
    /// and its writes stay in the mount's spool.
    /// </summary>
    public static Decision Guard(
        DirectoryState s,
        ICommand c,
        Facts facts,
        Func<DirectoryState, ICommand, Facts, Decision> decide
    )
    {
        var decision = decide(s, c, facts);
        if (FindDisplaced(s, c, decision) is not ({ File.Opened: { } before } entry, var needsRecall))
            return decision;
        if (!before.IsOverdue(facts.Now))
            return needsRecall ? AwaitRecall(c, entry, facts) : decision;

        var fenced = EventFor(c.StampAt(facts), entry.Name, entry.File, Revoke(before, facts.Now));
        decision = Guard(s.Apply(fenced), c, facts, decide);
        return decision with { Events = decision.Events.Insert(0, fenced) };
    }

    /// <summary>Keeps the mounts that lose their locks from committing what they wrote under those locks.</summary>
    public static IEnumerable<IEvent> FenceWriters(
        DirectoryState s,
        PosixProtocol.SetLocks c,
        FileRecord file,
        IEnumerable<ulong> mounts,
        Facts facts
    )
    {
        var before = file.Opened ?? OpenState.None;
        var after = mounts
            .Where(mount => before.Delegation?.Mount == mount || WriterOf(s, c.Name) == mount)
            .Aggregate(before, (state, mount) => Fence(state, mount, facts.Now));
        return after == before ? [] : [EventFor(c.StampAt(facts), c.Name, file, after)];
    }

    /// <summary>
    /// Commits an upload or update. It ends the writer's delegation unless it opens a follow-up, and revokes an overdue
    /// one.
    /// </summary>
    public static Decision Commit(DirectoryState s, FstProtocol.CommitFile c, Facts facts)
    {
        if (FollowUpRules.IsOutdated(s, c, facts))
            return Decision.Answer(new FstProtocol.CommitRefused(c.Op, Errno.Busy, "the update must be opened again"));

        c = FollowUpRules.Restrict(s, c, facts);
        if (
            !s.Opens.TryGetValue(c.Open, out var open)
            || open.Plan.Converts is not null
            || s.Entries.Find(open.Name) is not FileEntry { File: { Opened: { } before } file }
        )
            return OpenRules.CommitFile(s, c, facts);

        var mount = MountIds.Of(c.Open.Op);
        if (before.Fenced.Contains(mount))
            return Decision.Answer(new FstProtocol.CommitRefused(c.Op, FencedError.Why, FencedError.Text));
        if (c.Next is not null && open.Plan.Series is not null)
            return OpenRules.CommitFile(s, c, facts);

        var after = Return(before, mount, facts.Now) with { Successor = open.Plan.InheritsInode ? open.File : default };
        if (after.IsOverdue(facts.Now))
            after = Revoke(after, facts.Now);
        var ended = EventFor(new Stamp(c.Op, 0, facts.Now), open.Name, file, after);
        var decision = OpenRules.CommitFile(s.Apply(ended), c, facts);
        return decision.Events.IsEmpty ? decision : decision with { Events = decision.Events.Insert(0, ended) };
    }

    /// <summary>Removes files that are still open from a decision's replica deletion orders.</summary>
    /// <param name="after">The state of the directory after the decision.</param>
    public static Decision SpareOpenFiles(Decision decision, DirectoryState after, Instant now)
    {
        return after.Kept.IsEmpty ? decision : decision with { Effects = [.. decision.Effects.SelectMany(Spare)] };

        IEnumerable<Effect> Spare(Effect effect) =>
            effect is not Effect.DeleteReplicas { Order: var order } ? [effect]
            : order.Files.RemoveAll(file => after.Kept.GetValueOrDefault(file) > now) is { IsEmpty: false } rest
                ? [new Effect.DeleteReplicas(order with { Files = rest })]
            : [];
    }

    /// <summary>Discards removed files that have no replicas and that no mount has open any more.</summary>
    public static IEnumerable<IEvent> Sweep(DirectoryState s, Stamp stamp) =>
        s
            .Kept.Where(kept => kept.Value <= stamp.At && s.UnlinkedOf(kept.Key).IsEmpty)
            .Select(kept => new OpenStateSet(stamp, "", kept.Key, null) { IsUrgent = true });

    /// <summary>Checks whether storing the events can be deferred, because mounts resend their holds.</summary>
    public static bool CanDefer(ImmutableArray<IEvent> events) => events is [OpenStateSet { IsUrgent: false }];

    public static DirectoryState Apply(DirectoryState s, OpenStateSet x)
    {
        if (x.Name.Length > 0)
            return Find(s, x.Name, x.File) is { } file ? s.WithFile(x.Name, file with { Opened = x.State }) : s;
        return s.Detached.Find(DirectoryState.DetachedKey(x.File)) is DetachedEntry detached
            ? s.WithDetachedEntry(detached with { File = detached.File with { Opened = x.State } })
            : s;
    }

    private static FileRecord? Find(DirectoryState s, string name, FileId id) =>
        (name.Length == 0 ? s.DetachedOf(id) : s.Entries.Find(name)) is FileEntry { File: var file } && file.Id == id
            ? file
            : null;

    /// <summary>Returns the mount id of the client that is uploading or updating the file, or null.</summary>
    private static ulong? WriterOf(DirectoryState s, string name) =>
        WriterRules.FindOpen(s, name) is { Plan.Converts: null } open ? MountIds.Of(open.Id.Op) : null;

    /// <summary>Finds a file delegated to another mount that the decision removes, replaces or empties.</summary>
    private static (FileEntry Entry, bool NeedsRecall)? FindDisplaced(DirectoryState s, ICommand c, Decision decision)
    {
        if (
            decision.Events.IsEmpty
            || c is (IMove and not PrepareMove { Overwrite: true, Exchanges: null }) or OpenStateProtocol.Hold
        )
            return null;

        List<string> names = c is PrepareMove target
            ? [target.Name]
            : [.. decision.Events.SelectMany(e => e.TouchedIn(s).Names)];
        foreach (var entry in FilesIn(s))
        {
            var file = entry.File;
            if (file.Opened?.Delegation is not { } held || held.Mount == MountIds.Of(c.Call.Op))
                continue;
            if (c is PrepareMove move)
                return (entry, move.Displaces is not null);

            var after = decision.Events.Aggregate(s, (state, e) => state.Apply(e));
            if (FilesIn(after).FirstOrDefault(other => other.File.Id == file.Id) is not { } now)
                return (
                    entry,
                    c is RemoveFile { Unwritten: not null }
                        || after.Outbox.Values.Any(leaving => leaving.File.Id == file.Id)
                );
            if (
                now.File.Content.Size != file.Content.Size
                || (now.File.IsOffline() && !file.IsOffline())
                || (now.Name != entry.Name && EntryRoles.OfName(now.Name).IsObjectHistory())
            )
                return (entry, true);
        }

        return null;

        IEnumerable<FileEntry> FilesIn(DirectoryState state) =>
            names.Select(name => state.Entries.Find(name)).OfType<FileEntry>();
    }

    /// <summary>Recalls a file's delegation, and makes the sender repeat its command.</summary>
    private static Decision AwaitRecall(ICommand c, FileEntry entry, Facts facts)
    {
        var after = Recall(entry.File.Opened!, MountIds.Of(c.Call.Op), facts);
        var again = new Unknown(c.Directory, c.Call.Op);
        return after == entry.File.Opened
            ? Decision.Answer(again)
            : Decision.Accept(EventFor(c.StampAt(facts), entry.Name, entry.File, after), again);
    }

    private static OpenStateSet EventFor(Stamp stamp, string name, FileRecord file, OpenState after)
    {
        var isIdle =
            after is { Delegation: null, Fenced.IsEmpty: true }
            && after.OpenUntil <= stamp.At
            && after.SharedUntil <= stamp.At;
        var before = file.Opened ?? OpenState.None;
        return new(stamp, name, file.Id, isIdle ? null : after)
        {
            IsUrgent = (after.IsRecalled && !before.IsRecalled) || after.Fenced != before.Fenced,
        };
    }

    /// <param name="writer">The result of <see cref="WriterOf"/>.</param>
    private static OpenState Change(OpenState state, Hold c, ulong? writer, Facts facts)
    {
        var now = facts.Now;
        if (!c.HasChanges && c.Kind != HoldKind.Recall)
            state = state with { Fenced = state.Fenced.Remove(c.Mount) };
        if (c.Kind is not (HoldKind.Return or HoldKind.Close))
            state = Recall(state, c.Mount, facts);
        return c.Kind switch
        {
            HoldKind.Open => state with { KeptUntil = Extend(state.KeptUntil, Grace, now) },
            HoldKind.Renew => AddHolder(Renew(state, c.Mount, isCommitting: writer == c.Mount, now), c.Mount, now),
            HoldKind.Delegate
                when state.IsDelegatedTo(c.Mount)
                    || ((writer ?? c.Mount) == c.Mount && MayDelegate(state, c.Mount, now)) => Delegate(
                state,
                c.Mount,
                now
            ),
            HoldKind.Reserve when state.Delegation is null => Delegate(state, c.Mount, now),
            HoldKind.Return => Return(state, c.Mount, now),
            HoldKind.Close => Return(state, c.Mount, now) with
            {
                Holders = state.Holders.RemoveAll(holder => holder.Mount == c.Mount),
            },
            _ => state,
        };
    }

    /// <summary>Extends the mount's delegation. A recalled one lasts only while the mount is committing.</summary>
    private static OpenState Renew(OpenState state, ulong mount, bool isCommitting, Instant now) =>
        state.IsDelegatedTo(mount) ? Delegate(state, mount, now)
        : state.Delegation?.Mount == mount && isCommitting ? state with { Delegation = new(mount, now + RecallTimeout) }
        : state;

    /// <summary>Extends a deadline only after 25% of its lifetime, so most renewals store nothing.</summary>
    private static Instant Extend(Instant until, TimeSpan life, Instant now) =>
        until - now > life * 0.75 ? until : now + life;

    private static OpenState AddHolder(OpenState state, ulong mount, Instant now)
    {
        var own = state.Holders.FirstOrDefault(holder => holder.Mount == mount);
        var others = state.Holders.RemoveAll(holder => holder.Mount == mount || holder.Until <= now);
        if (others.Length >= MaxHolders)
            return state with
            {
                KeptUntil = Extend(state.KeptUntil, HoldLifetime, now),
                SharedUntil = Extend(state.SharedUntil, HoldLifetime, now),
            };
        var until = Extend(own?.Until ?? default, HoldLifetime, now);
        return until == own?.Until ? state : state with { Holders = others.Add(new(mount, until)) };
    }

    private static bool MayDelegate(OpenState state, ulong mount, Instant now) =>
        state.Delegation is null && !state.IsShared(mount, now);

    private static OpenState Delegate(OpenState state, ulong mount, Instant now) =>
        state with
        {
            Delegation = new(mount, Extend(state.Delegation?.Until ?? default, DelegationLifetime, now)),
        };

    /// <summary>
    /// Ends a delegation. A recalled file stays shared briefly, to let the waiting client in, and keeps its data in
    /// case that client removes it.
    /// </summary>
    private static OpenState Return(OpenState state, ulong mount, Instant now) =>
        state.Delegation?.Mount != mount ? state
        : !state.IsRecalled ? state with { Delegation = null }
        : state with
        {
            Delegation = null,
            IsRecalled = false,
            SharedUntil = Extend(state.SharedUntil, Grace, now),
            KeptUntil = Extend(state.KeptUntil, Grace, now),
        };

    /// <summary>Starts a recall. The holder gets extra time if a failover or an outage may have silenced it.</summary>
    private static OpenState Recall(OpenState state, ulong opener, Facts facts)
    {
        var now = facts.Now;
        if (state.Delegation is not { } held || held.Mount == opener || state.IsRecalled)
            return state;

        TimeSpan[] waits =
        [
            held.Until - now,
            now - held.Until < MaxFailover ? Grace : default,
            RecallTimeout - facts.Uptime,
        ];
        var wait = waits.Max() < RecallTimeout ? waits.Max() : RecallTimeout;
        return state with { IsRecalled = true, Delegation = held with { Until = now + wait } };
    }

    private static OpenState Revoke(OpenState state, Instant now) => Fence(state, state.Delegation!.Mount, now);

    private static OpenState Fence(OpenState state, ulong mount, Instant now) =>
        Return(state, mount, now) with
        {
            Fenced = [.. state.Fenced.Remove(mount).Append(mount).TakeLast(MaxFenced)],
        };
}
