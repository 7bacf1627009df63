using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.QuotaProtocol;

namespace Eos.Namespace;

/// <summary>
/// Remembers, in memory, the uploads that a quota node's totals may not show yet. An upload that fits the totals, but
/// not together with the earlier reservations, must wait until those have expired. The totals then decide. A
/// reservation never causes a refusal, so it needs no release, and counting an upload twice costs only time.
/// </summary>
internal sealed class QuotaReservations
{
    /// <summary>An upload is reserved if it needs more than one in this many parts of the remaining quota.</summary>
    private const ulong MinFraction = 10_000;

    /// <summary>The part of a lease that covers the open's commit and the gateways' cache of bucket usage.</summary>
    private static readonly TimeSpan LeaseMargin = TimeSpan.FromSeconds(2);

    /// <summary>The granted and the waiting uploads, in the order of their first queries.</summary>
    private readonly List<Reservation> _queue = [];

    private sealed record Reservation(OpId Upload, OwnerUsage Usage, Instant Expires, bool IsGranted);

    /// <summary>Checks whether an upload is large enough to be reserved. This also bounds the queue.</summary>
    public static bool IsNeeded(ulong growth, ulong left) => growth > left / MinFraction;

    /// <summary>Returns the physical bytes that an upload adds to the usage that it replaces.</summary>
    public static ulong GrowthOf(ulong volume, Usage replaced) =>
        volume - Math.Min(volume, replaced.Physical + replaced.BookedBytes);

    /// <summary>Returns a turn's reply. For a query of the quota, it takes the reservations into account.</summary>
    public object? ReplyTo(Turn turn, DirectoryParts parts) =>
        turn is { Message: AskQuota query, Decision.Reply: QuotaSaid said }
            ? Reserve(turn.After, query, said, parts.Settings.Totals.Interval, parts.Clock.Now)
            : turn.Decision.Reply;

    /// <summary>Reserves or queues an upload, and returns the reply that replaces that of the totals alone.</summary>
    /// <param name="interval">The time that totals take for each directory level.</param>
    public QuotaSaid Reserve(DirectoryState s, AskQuota q, QuotaSaid said, TimeSpan interval, Instant now)
    {
        if (q.Upload is not { } upload)
            return said;

        var isRefused = said.Refusal.Length > 0;
        _queue.RemoveAll(one => one.Expires <= now || (isRefused && one.Upload == upload));
        if (isRefused)
            return said;

        var index = _queue.FindIndex(one => one.Upload == upload);
        var earlier = _queue.Take(index < 0 ? _queue.Count : index).Select(one => one.Usage);
        var isGranted =
            (index >= 0 && _queue[index].IsGranted)
            || QuotaRules.AskQuota(s, q with { Outside = q.Outside.AddRange(earlier) }).Refusal.Length == 0;

        var usage = new OwnerUsage(q.Owner, new Usage(0, 0, 0, 0, GrowthOf(q.Volume, q.Share)));
        var reservation = new Reservation(upload, usage, now + LeaseMargin + interval * q.Depth, isGranted);
        if (index < 0)
            _queue.Add(reservation);
        else
            _queue[index] = reservation;
        return said with { MustWait = !isGranted };
    }
}
