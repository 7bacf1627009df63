using Eos.Kernel;
using static Eos.Api.LeaseProtocol;

namespace Eos.Mounts;

/// <summary>Tracks the recalls of binding leases that one node's mounts have not confirmed yet.</summary>
internal sealed class PendingRecalls
{
    /// <summary>How long a mount is denied binding leases after it was slow to confirm a recall.</summary>
    public static readonly TimeSpan Suspension = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan SlowThreshold = BindingTime / 2;

    private readonly Queue<Recall> _all = new();
    private readonly Dictionary<LeaseHolder, Recall> _unsent = [];
    private readonly Dictionary<LeaseHolder, Recall> _sent = [];

    /// <summary>The mounts that must renew in order to receive a recall.</summary>
    public IEnumerable<ulong> MountsToNotify => _unsent.Keys.Select(holder => holder.Mount);

    /// <param name="position">The position up to which the mount is known to be current.</param>
    public void Add(LeaseHolder holder, ulong position, Instant now)
    {
        if (now < holder.BindingUntil && !_unsent.ContainsKey(holder))
            _all.Enqueue(_unsent[holder] = new Recall(holder, position, now, holder.BindingUntil));
    }

    /// <summary>Marks the mount's pending recall as sent, just before the response goes out.</summary>
    /// <returns>Whether the mount must confirm the response.</returns>
    public bool MarkSent(LeaseHolder holder)
    {
        if (_unsent.Remove(holder, out var recall))
            _sent[holder] = recall;
        return _sent.ContainsKey(holder);
    }

    /// <summary>Records that the mount has received its last response.</summary>
    public void Confirm(LeaseHolder holder, Instant now)
    {
        if (_sent.Remove(holder, out var recall))
            recall.End(now);
    }

    /// <returns>The position up to which all recalls are complete, or null if none is pending.</returns>
    public ulong? FindConfirmed(Instant now)
    {
        for (; _all.TryPeek(out var first); _all.Dequeue())
        {
            if (!first.HasEnded && now < first.Until)
                return first.Position;

            first.End(first.Until);
            foreach (var recalls in (Dictionary<LeaseHolder, Recall>[])[_unsent, _sent])
                if (recalls.GetValueOrDefault(first.Holder) == first)
                    recalls.Remove(first.Holder);
        }

        return null;
    }

    private sealed class Recall(LeaseHolder holder, ulong position, Instant begun, Instant until)
    {
        public LeaseHolder Holder => holder;

        public ulong Position => position;

        /// <summary>The time at which the mount stops relying on its leases, even if it misses the recall.</summary>
        public Instant Until => until;

        public bool HasEnded { get; private set; }

        public void End(Instant at)
        {
            if (!HasEnded && at - begun > SlowThreshold)
                holder.SuspendedUntil = at + Suspension;
            HasEnded = true;
        }
    }
}
