using Eos.Host.Authentication;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Host.Callers;

/// <summary>
/// Limits a node's connections and shares them fairly. A caller gets another connection only while it holds fewer than
/// remain free. One caller thus gets at most half, the next half of the rest, and so on.
/// </summary>
/// <param name="max">The limit for all callers together.</param>
/// <param name="parent">A parent budget that also counts each connection, or null.</param>
internal sealed class ConnectionBudget(long max, ConnectionBudget? parent = null)
{
    /// <summary>The max rejected connections kept open to receive the error. Others are closed at once.</summary>
    public const int MaxRejected = 16;

    /// <summary>The memory that one connection uses, excluding its open files, in bytes.</summary>
    private const long BytesPerConnection = 64 << 10;

    /// <summary>How long a rejected connection stays open.</summary>
    public static readonly TimeSpan RejectionLinger = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, int> _held = [];
    private long _total;
    private int _rejected;

    /// <summary>The process-wide budget, which leaves capacity for files and cluster connections.</summary>
    public static ConnectionBudget ProcessWide { get; } =
        new(Math.Min((ProcessLimits.OpenFiles / 3) - MaxRejected, ProcessLimits.Memory / 8 / BytesPerConnection));

    /// <summary>Returns the name of an authenticated caller, or null if only its address is known.</summary>
    public static string? NameOf(ClientIdentity identity) =>
        identity.Credentials switch
        {
            Proof.None => null,
            _ when identity.User.Uid == VirtualIdentity.NobodyId && identity.Name.Length > 0 => identity.Name,
            _ => $"uid {identity.User.Uid}",
        };

    /// <summary>Counts a connection until its lease is disposed. Returns null if it must be closed at once.</summary>
    /// <param name="caller">An address, or the result of <see cref="NameOf"/>.</param>
    public Lease? Admit(string caller)
    {
        if (Take(caller) is not { } refusal)
            return new Lease(this, caller, null);
        return Outermost.TryCountRejected() ? new Lease(this, null, refusal) : null;
    }

    private ConnectionBudget Outermost => parent?.Outermost ?? this;

    /// <summary>Counts a connection and returns null, or returns the reason for rejecting it.</summary>
    private string? Take(string caller)
    {
        lock (_lock)
        {
            var held = _held.GetValueOrDefault(caller);
            if (_total >= max)
                return $"too many connections: this node accepts at most {max}";
            if (held >= max - _total)
                return $"too many connections: {caller} has {held}, and the rest are reserved for other callers";
            if (parent?.Take(caller) is { } refusal)
                return refusal;
            _held[caller] = held + 1;
            _total++;
            return null;
        }
    }

    private bool TryCountRejected()
    {
        if (Interlocked.Increment(ref _rejected) <= MaxRejected)
            return true;
        Interlocked.Decrement(ref _rejected);
        return false;
    }

    private void Release(string caller)
    {
        lock (_lock)
        {
            if (--_held[caller] == 0)
                _held.Remove(caller);
            _total--;
            parent?.Release(caller);
        }
    }

    /// <summary>One connection's slot in the budget. Not thread-safe.</summary>
    /// <param name="caller">The caller that is charged, or null for a rejected connection.</param>
    internal sealed class Lease(ConnectionBudget budget, string? caller, string? refusal) : IDisposable
    {
        /// <summary>
        /// The error to send before closing after <see cref="RejectionLinger"/>, or null if accepted.
        /// </summary>
        public string? Rejection => refusal;

        /// <summary>Charges the connection to the authenticated user, or rejects it at that user's limit.</summary>
        public void MoveTo(ClientIdentity identity)
        {
            if (refusal is not null || NameOf(identity) is not { } user || user == caller)
                return;
            refusal = budget.Take(user);
            if (refusal is not null)
                return;
            budget.Release(caller!);
            caller = user;
        }

        public void Dispose()
        {
            if (caller is null)
                Interlocked.Decrement(ref budget.Outermost._rejected);
            else
                budget.Release(caller);
        }
    }
}
