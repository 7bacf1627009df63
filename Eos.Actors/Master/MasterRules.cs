using System.Collections.Immutable;
using System.ComponentModel;
using static Eos.Kv.SystemProtocol;
using Step = (
    Eos.Master.MasterState State,
    System.Collections.Immutable.ImmutableArray<Eos.Master.MasterEffect> Effects
);

namespace Eos.Master;

/// <summary>
/// Elects the master, which holds the <c>master</c> lease and acts for the whole instance. The holder measures the
/// lease from when it sent the request, so it stops before others see the lease expire. It stops its services before it
/// releases the lease. The role is also free once the holder's session expires, so services must not act without a
/// valid session. If an administrator names the next master, other nodes defer to it while it is alive. Pure.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MasterRules
{
    /// <param name="self">This node's address.</param>
    /// <param name="now">The current time of a monotonic clock.</param>
    public static Step Next(MasterState s, MasterInput input, string self, TimeSpan now, MasterSettings settings) =>
        (s.Phase, input) switch
        {
            (MasterPhase.Master, MasterInput.Leave) => (
                s with
                {
                    Phase = MasterPhase.Yielding,
                    Leaves = true,
                },
                [new MasterEffect.StopServices(), new MasterEffect.Record("steps down: shutting down")]
            ),
            (_, MasterInput.Leave) => (s with { Leaves = true }, []),
            (MasterPhase.Standby, _) when s.Leaves => (s, []),
            // A lost lease can still be valid in the store, which then grants its holder the same token again.
            (MasterPhase.Contending, MasterInput.Granted x) when s.Leaves || x.Token == s.LastToken => (
                Standby(s),
                [new MasterEffect.GiveBack(x.Token)]
            ),
            (MasterPhase.Standby, MasterInput.Looked x) => x.Holder.Length == 0 && MayTake(x, self)
                ? (s with { Phase = MasterPhase.Contending, Sent = now }, [new MasterEffect.Acquire()])
                : (s, []),
            (MasterPhase.Contending, MasterInput.Granted x) => Take(s, x, now, settings),
            (MasterPhase.Contending, MasterInput.NotGranted) => (Standby(s), []),
            (MasterPhase.Contending, MasterInput.Tick) when now - s.Sent >= settings.Lease => (Standby(s), []),
            (MasterPhase.Master, MasterInput.Granted x) => x.Token == s.Token
                ? (s with { Until = Later(s.Until, Deadline(x, settings)) }, [])
                : (s, []),
            (MasterPhase.Master, MasterInput.NotGranted) => Lose(s, "the lease has expired"),
            (MasterPhase.Master, MasterInput.SessionLost) => Lose(s, "the node's session has expired"),
            (MasterPhase.Master, MasterInput.Tick) when now >= s.Until => Lose(
                s,
                "the lease could not be renewed in time"
            ),
            (MasterPhase.Master, MasterInput.Tick) when IsDue(s, now, settings) => (
                s with
                {
                    Sent = now,
                },
                [new MasterEffect.Renew(s.Token)]
            ),
            (MasterPhase.Master, MasterInput.Looked x) when Wanted(x) is { } wanted && wanted != self => (
                s with
                {
                    Phase = MasterPhase.Yielding,
                },
                [new MasterEffect.StopServices(), new MasterEffect.Record($"steps down for {wanted}")]
            ),
            (MasterPhase.Master, MasterInput.Looked x) when x.Wishes.Wanted.Length > 0 || x.Wishes.Last != self => (
                s,
                [new MasterEffect.Settle()]
            ),
            (MasterPhase.Yielding, MasterInput.ServicesStopped) => (
                Standby(s),
                s.Token == 0 ? [] : [new MasterEffect.GiveBack(s.Token)]
            ),
            _ => (s, []),
        };

    /// <summary>Returns the master's lease, or null if there is no master.</summary>
    /// <param name="leases">The leases whose names start with the master lease's name.</param>
    /// <param name="holding">The nodes with valid sessions. A holder without one has lost the role.</param>
    public static LeaseRow? RoleOf(IEnumerable<LeaseRow> leases, ImmutableDictionary<Incarnation, TimeSpan> holding) =>
        leases.FirstOrDefault(row =>
            row.Name == MasterProtocol.LeaseName
            && row.Remaining > TimeSpan.Zero
            && Incarnation.Parse(row.Holder) is { } holder
            && holding.ContainsKey(holder)
        );

    /// <summary>Requests a preferred node if none is master, unless an administrator controls the role.</summary>
    internal static MasterWishes Prefer(MasterWishes wishes, string holder, ImmutableArray<string> preferred) =>
        preferred.IsEmpty || preferred.Contains(holder) || wishes is not { Failover: true, Wanted: "" }
            ? wishes
            : wishes with
            {
                Wanted = preferred.Contains(wishes.Last) ? wishes.Last : preferred[0],
            };

    private static MasterState Standby(MasterState s) =>
        MasterState.Start with
        {
            Leaves = s.Leaves,
            LastToken = s.LastToken,
        };

    /// <summary>Returns the node that was requested as master, or null if it is not a live candidate.</summary>
    private static string? Wanted(MasterInput.Looked x) =>
        x.Candidates.Contains(x.Wishes.Wanted) ? x.Wishes.Wanted : null;

    private static bool MayTake(MasterInput.Looked x, string self) =>
        Wanted(x) is { } wanted
            ? wanted == self
            : x.Wishes.Failover || x.Wishes.Last.Length == 0 || x.Wishes.Last == self;

    private static Step Take(MasterState s, MasterInput.Granted x, TimeSpan now, MasterSettings settings)
    {
        var next = new MasterState(MasterPhase.Master, x.Token, Deadline(x, settings), x.SentAt)
        {
            LastToken = x.Token,
        };
        return now < next.Until
            ? (
                next,
                [
                    new MasterEffect.Record($"takes the role with token {x.Token}"),
                    new MasterEffect.StartServices(x.Token),
                ]
            )
            : (Standby(s), [new MasterEffect.GiveBack(x.Token)]);
    }

    /// <summary>
    /// Handles a lost lease, which needs no release. The node competes again once its services have stopped.
    /// </summary>
    private static Step Lose(MasterState s, string why) =>
        (
            s with
            {
                Phase = MasterPhase.Yielding,
                Token = 0,
            },
            [new MasterEffect.StopServices(), new MasterEffect.Record($"loses the role: {why}")]
        );

    private static bool IsDue(MasterState s, TimeSpan now, MasterSettings settings) =>
        now - s.Sent >= settings.Retry && s.Until - now <= settings.Lease / 2;

    private static TimeSpan Deadline(MasterInput.Granted x, MasterSettings settings) =>
        x.SentAt + settings.Lease * (1 - settings.ClockDrift);

    private static TimeSpan Later(TimeSpan a, TimeSpan b) => a > b ? a : b;
}
