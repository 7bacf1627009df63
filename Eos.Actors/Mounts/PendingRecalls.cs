using Eos.Kernel;
using static Eos.Api.LeaseProtocol;

namespace Eos.Mounts;

/// <summary>The recalls of binding leases that the mounts of one node have not confirmed yet.</summary>
internal sealed class PendingRecalls
{
    /// <summary>A mount that keeps a change waiting for long has no binding leases for this time.</summary>
    public static readonly TimeSpan Suspension = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Slow = BindingTime / 2;

    private readonly Queue<Recall> _all = new();
    private readonly Dictionary<LeaseHolder, Recall> _untold = [];
    private readonly Dictionary<LeaseHolder, Recall> _told = [];

    /// <summary>The mounts that must renew to learn of a recall.</summary>
    public IEnumerable<ulong> Untold => _untold.Keys.Select(holder => holder.Mount);

    /// <param name="position">The mount is known to be right only up to there.</param>
    public void Add(LeaseHolder holder, ulong position, Instant now)
    {
        if (now < holder.BindingUntil && !_untold.ContainsKey(holder))
            _all.Enqueue(_untold[holder] = new Recall(holder, position, now, holder.BindingUntil));
    }

    /// <summary>The mount is about to be answered.</summary>
    /// <returns>Whether it must confirm that.</returns>
    public bool Tell(LeaseHolder holder)
    {
        if (_untold.Remove(holder, out var recall))
            _told[holder] = recall;
        return _told.ContainsKey(holder);
    }

    /// <summary>The mount has had its last answer.</summary>
    public void Confirm(LeaseHolder holder, Instant now)
    {
        if (_told.Remove(holder, out var recall))
            recall.End(now);
    }

    /// <returns>The position up to which no mount relies on a recalled lease. Null: none does.</returns>
    public ulong? FindConfirmed(Instant now)
    {
        for (; _all.TryPeek(out var first); _all.Dequeue())
        {
            if (!first.HasEnded && now < first.Until)
                return first.Position;

            first.End(first.Until);
            foreach (var recalls in (Dictionary<LeaseHolder, Recall>[])[_untold, _told])
                if (recalls.GetValueOrDefault(first.Holder) == first)
                    recalls.Remove(first.Holder);
        }

        return null;
    }

    private sealed class Recall(LeaseHolder holder, ulong position, Instant begun, Instant until)
    {
        public LeaseHolder Holder => holder;

        public ulong Position => position;

        /// <summary>From then on the mount relies on no lease, unless it has heard of the recall.</summary>
        public Instant Until => until;

        public bool HasEnded { get; private set; }

        public void End(Instant at)
        {
            if (!HasEnded && at - begun > Slow)
                holder.SuspendedUntil = at + Suspension;
            HasEnded = true;
        }
    }
}
