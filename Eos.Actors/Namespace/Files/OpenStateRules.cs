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
///   none --Delegate, create--> held --another opener--> recalled --silence--> none, and the mount is fenced
///     ^                          |                          |
///     +------ commit, Return ----+--------------------------+
/// </code>
/// </summary>
internal static class OpenStateRules
{
    public static readonly TimeSpan DelegationLifetime = TimeSpan.FromSeconds(30),
        HoldLifetime = TimeSpan.FromSeconds(45);

    /// <summary>
    /// How long an open protects the data before its first renewal, and how long a file stays shared after a recall.
    /// </summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    /// <summary>The longest time past a delegation's expiry that a failover can account for.</summary>
    private static readonly TimeSpan MaxFailover = TimeSpan.FromSeconds(90);

    private const int MaxHolders = 4,
        MaxFenced = 16;

    private static readonly Refusal FencedError = new(
        Errno.InputOutput,
        "the mount was unresponsive for too long, and another client has opened the file since"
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

        var after = Change(before, c, WriterRules.IsBeingWritten(s, c.Name), facts.Now);
        if (after == before)
            return Decision.Answer(new Held(c.Directory, c.Call.Op, file));
        var set = EventFor(c.StampAt(facts), c.Name, file, after);
        return Decision.Accept(
            set,
            new Held(c.Directory, c.Call.Op, file with { Opened = set.State }),
            c.Name.Length == 0 ? DeletionRules.BlockingOrders(s, c.File, s.UnlinkedOf(c.File)) : []
        );
    }

    /// <summary>Defers a write while another mount has a delegation. Returns null if it can proceed.</summary>
    public static Decision? AwaitDelegation(DirectoryState s, OpenFile c, FileEntry? entry, Facts facts)
    {
        var mount = MountIds.Of(c.Call.Op);
        if (entry?.File.Opened is not { } before || c.Plan.Converts is not null)
            return null;
        if (before.Fenced.Contains(mount))
            return c.Refuse(FencedError);
        if (!before.IsDelegatedToOther(mount))
            return null;
        var after = Recall(before, mount, WriterRules.IsBeingWritten(s, c.Name), facts.Now);
        var again = new Unknown(c.Directory, c.Call.Op);
        return after == before
            ? Decision.Answer(again)
            : Decision.Accept(EventFor(c.StampAt(facts), c.Name, entry.File, after), again);
    }

    /// <summary>Commits an upload and ends the delegation on the file that it changes or replaces.</summary>
    public static Decision Commit(DirectoryState s, FstProtocol.CommitFile c, Facts facts)
    {
        if (
            !s.Opens.TryGetValue(c.Open, out var open)
            || open.Plan.Converts is not null
            || s.Entries.Find(open.Name) is not FileEntry { File: { Opened: { } before } file }
        )
            return OpenRules.CommitFile(s, c, facts);

        var mount = MountIds.Of(c.Open.Op);
        if (before.Fenced.Contains(mount))
            return Decision.Answer(new FstProtocol.CommitRefused(c.Op, FencedError.Why, FencedError.Text));
        var after = Return(before, mount, facts.Now) with { Successor = open.Plan.Continues ? open.File : default };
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

    private static OpenState Change(OpenState state, Hold c, bool isCommitting, Instant now)
    {
        if (!c.HasChanges && c.Kind != HoldKind.Recall)
            state = state with { Fenced = state.Fenced.Remove(c.Mount) };
        if (c.Kind is not (HoldKind.Return or HoldKind.Close))
            state = Recall(state, c.Mount, isCommitting, now);
        return c.Kind switch
        {
            HoldKind.Open => state with { KeptUntil = Extend(state.KeptUntil, Grace, now) },
            HoldKind.Renew => AddHolder(
                state.IsDelegatedTo(c.Mount) ? Delegate(state, c.Mount, now) : state,
                c.Mount,
                now
            ),
            HoldKind.Delegate when state.IsDelegatedTo(c.Mount) || MayDelegate(state, c.Mount, now) => Delegate(
                state,
                c.Mount,
                now
            ),
            HoldKind.Return => Return(state, c.Mount, now),
            HoldKind.Close => Return(state, c.Mount, now) with
            {
                Holders = state.Holders.RemoveAll(holder => holder.Mount == c.Mount),
            },
            _ => state,
        };
    }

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
        state.Delegation is null
        && state.SharedUntil <= now
        && state.Holders.All(holder => holder.Mount == mount || holder.Until <= now);

    private static OpenState Delegate(OpenState state, ulong mount, Instant now) =>
        state with
        {
            Delegation = new(mount, Extend(state.Delegation?.Until ?? default, DelegationLifetime, now)),
        };

    /// <summary>Ends a delegation. A recalled file stays shared briefly, to let the waiting client in.</summary>
    private static OpenState Return(OpenState state, ulong mount, Instant now) =>
        state.Delegation?.Mount != mount
            ? state
            : state with
            {
                Delegation = null,
                IsRecalled = false,
                SharedUntil = state.IsRecalled ? Extend(state.SharedUntil, Grace, now) : state.SharedUntil,
            };

    /// <param name="isCommitting">Whether the holder's changes are being stored, which prevents revocation.</param>
    private static OpenState Recall(OpenState state, ulong opener, bool isCommitting, Instant now)
    {
        if (state.Delegation is not { } held || held.Mount == opener)
            return state;
        if (!state.IsRecalled && now - held.Until < MaxFailover)
            return state with { IsRecalled = true, Delegation = held with { Until = Extend(held.Until, Grace, now) } };
        return now < held.Until || isCommitting
            ? state
            : Return(state, held.Mount, now) with
            {
                Fenced = [.. state.Fenced.Append(held.Mount).TakeLast(MaxFenced)],
            };
    }
}
