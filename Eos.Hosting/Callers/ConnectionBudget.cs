using Eos.Host.Authentication;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Host.Callers;

/// <summary>
/// How many connections a node keeps, and how they are shared. A caller gets another one only while it has fewer than
/// are free. So one caller gets half at most, the next half of the rest, and there is room for a newcomer.
/// </summary>
/// <param name="max">Connections of all callers together.</param>
/// <param name="within">A larger budget in which each connection counts too; null: none.</param>
internal sealed class ConnectionBudget(long max, ConnectionBudget? within = null)
{
    /// <summary>Refused connections that stay open to be told why. Further ones are closed at once.</summary>
    public const int MaxRefusals = 16;

    /// <summary>The memory that a connection takes, without its files.</summary>
    private const long BytesOfOne = 64 << 10;

    /// <summary>How long a refused connection stays open.</summary>
    public static readonly TimeSpan RefusalTime = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, int> _held = [];
    private long _total;
    private int _refusals;

    /// <summary>For all ports of the process. Files, and links to other nodes, need the rest of the limits.</summary>
    public static ConnectionBudget OfProcess { get; } =
        new(Math.Min((ProcessLimits.OpenFiles / 3) - MaxRefusals, ProcessLimits.Memory / 8 / BytesOfOne));

    /// <summary>A user who has proved who it is; null: the caller is known by its address only.</summary>
    public static string? NameOf(ClientIdentity identity) =>
        identity.Credentials switch
        {
            Proof.None => null,
            _ when identity.User.Uid == VirtualIdentity.NobodyId && identity.Name.Length > 0 => identity.Name,
            _ => $"uid {identity.User.Uid}",
        };

    /// <summary>Counts a new connection until the lease is disposed. Null: close it at once.</summary>
    /// <param name="caller">An address, or what <see cref="NameOf"/> gives.</param>
    public Lease? Admit(string caller)
    {
        if (Take(caller) is not { } refusal)
            return new Lease(this, caller, null);
        return Outermost.TakeRefusal() ? new Lease(this, null, refusal) : null;
    }

    private ConnectionBudget Outermost => within?.Outermost ?? this;

    /// <summary>Null: the connection is counted; else why not.</summary>
    private string? Take(string caller)
    {
        lock (_lock)
        {
            var held = _held.GetValueOrDefault(caller);
            if (_total >= max)
                return $"too many connections: this node takes {max}";
            if (held >= max - _total)
                return $"too many connections: {caller} has {held}, and the rest is kept for others";
            if (within?.Take(caller) is { } refusal)
                return refusal;
            _held[caller] = held + 1;
            _total++;
            return null;
        }
    }

    private bool TakeRefusal()
    {
        if (Interlocked.Increment(ref _refusals) <= MaxRefusals)
            return true;
        Interlocked.Decrement(ref _refusals);
        return false;
    }

    private void Release(string caller)
    {
        lock (_lock)
        {
            if (--_held[caller] == 0)
                _held.Remove(caller);
            _total--;
            within?.Release(caller);
        }
    }

    /// <summary>The place of one connection. Not thread-safe.</summary>
    /// <param name="caller">For whom it counts; null: it counts among the refused ones.</param>
    internal sealed class Lease(ConnectionBudget budget, string? caller, string? refusal) : IDisposable
    {
        /// <summary>Null: it is served. Else it is told this, and closed after <see cref="RefusalTime"/>.</summary>
        public string? Refusal => refusal;

        /// <summary>The caller has proved who it is: the connection counts for that user, or is refused.</summary>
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
                Interlocked.Decrement(ref budget.Outermost._refusals);
            else
                budget.Release(caller);
        }
    }
}
