using System.Collections.Concurrent;
using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Records when a gateway began to ask for a name.</summary>
/// <param name="Recalls">The number of recalls until then. A later one may have overtaken the reply.</param>
internal readonly record struct NameTicket(Instant AskedAt, long Recalls);

/// <summary>A lease on those names of a directory that came with one <see cref="NameGrant.Version"/>.</summary>
internal sealed class DirectoryLease(NameGrant grant)
{
    private long _renewedAt;

    public ulong Version => grant.Version;

    public Instant RenewedAt
    {
        get => new(Volatile.Read(ref _renewedAt));
        set => Volatile.Write(ref _renewedAt, value.Nanoseconds);
    }

    public Instant End => RenewedAt + NameGrant.LessDrift(grant.Term);
}

/// <summary>The name of a subdirectory as a gateway has learned it.</summary>
/// <param name="Lease">Null for a name in a snapshot.</param>
internal sealed record HeldName(DirectoryId Directory, string Name, NameTicket Ticket, DirectoryLease? Lease);

/// <summary>
/// Holds a gateway's leases on the names of subdirectories, and the commands on their way that rely on them.
/// Thread-safe.
/// </summary>
/// <param name="clock">A monotonic clock that goes on while the process is paused.</param>
internal sealed class NameLeases(IClock clock)
{
    private const int MinPruneCount = 1024;

    public static readonly Instant Never = new(long.MaxValue);

    private readonly Lock _lock = new();
    private readonly Dictionary<DirectoryId, DirectoryLease> _leases = [];
    private readonly HashSet<CommandPin> _pins = [];

    /// <summary>The number of the last recall of each name, kept until all earlier leases have ended.</summary>
    private readonly ConcurrentDictionary<(DirectoryId, string), long> _recalled = new();
    private readonly Queue<(KeyValuePair<(DirectoryId, string), long> Row, Instant At)> _recallLog = new();
    private TimeSpan _longestTerm = NameGrant.MaxTerm;
    private long _recalls;
    private int _pruneAt = MinPruneCount;

    /// <summary>Returns the end of the node's session. Directories do not wait for a node that has lost it.</summary>
    public Func<Instant> SessionEnd { get; init; } = () => Never;

    /// <summary>Checks that all nodes know this one as a member, and so send it their recalls.</summary>
    public Func<bool> IsMember { get; init; } = () => true;

    public Instant Now => clock.Now;

    /// <summary>Returns the ticket for a request that is about to be sent.</summary>
    public NameTicket TakeTicket() => new(Now, Volatile.Read(ref _recalls));

    /// <summary>Records the name in a reply, and renews the directory's other names of the same version.</summary>
    public HeldName Accept(DirectoryId directory, string name, NameTicket ticket, NameGrant? grant)
    {
        if (grant is null)
            return new(directory, name, ticket, null);

        lock (_lock)
        {
            if (!_leases.TryGetValue(directory, out var lease) || lease.Version != grant.Version)
                _leases[directory] = lease = new(grant);
            if (lease.RenewedAt < ticket.AskedAt)
                lease.RenewedAt = ticket.AskedAt;
            if (_longestTerm < grant.Term)
                _longestTerm = grant.Term;
            PruneIfDue();
            return new(directory, name, ticket, lease);
        }
    }

    /// <summary>Checks that a name may still be used.</summary>
    public bool Holds(HeldName name) =>
        !IsRecalled(name) && (name.Lease is null || (Now is var now && now < name.Lease.End && now < SessionEnd()));

    /// <summary>Checks that a path has led to the same directory ever since it was resolved.</summary>
    public bool Holds(ImmutableStack<HeldName> path)
    {
        foreach (var name in path)
        {
            if (!Holds(name))
                return false;
        }
        return true;
    }

    /// <summary>Makes recalls of the path's names wait for a command, at most until the leases end.</summary>
    /// <returns>False if a lease on the path has ended. The deadline is then unchanged.</returns>
    public bool TryPin(CommandPin pin)
    {
        lock (_lock)
        {
            if (!Holds(pin.Path))
                return false;

            var end = SessionEnd();
            foreach (var name in pin.Path)
            {
                if (name.Lease?.End is { } leaseEnd && leaseEnd < end)
                    end = leaseEnd;
            }
            if (pin.Deadline < end)
                pin.Deadline = end;
            _pins.Add(pin);
            PruneIfDue();
            return true;
        }
    }

    /// <summary>Records that a command has been answered. Otherwise its pin lasts until the deadline.</summary>
    public void Release(CommandPin pin)
    {
        lock (_lock)
            _pins.Remove(pin);
        pin.Release();
    }

    /// <summary>Ends the leases on names at once, including those of replies that are still on their way.</summary>
    /// <returns>The commands that rely on the names, and that may still be applied.</returns>
    public List<CommandPin> Recall(IReadOnlySet<(DirectoryId Directory, string Name)> names)
    {
        lock (_lock)
        {
            var now = Now;
            while (_recallLog.TryPeek(out var oldest) && oldest.At + _longestTerm <= now)
                _recalled.TryRemove(_recallLog.Dequeue().Row);

            var number = Interlocked.Increment(ref _recalls);
            foreach (var name in names)
            {
                _recalled[name] = number;
                _recallLog.Enqueue((new(name, number), now));
            }
            return
            [
                .. _pins.Where(pin =>
                    now < pin.Deadline && pin.Path.Any(held => names.Contains((held.Directory, held.Name)))
                ),
            ];
        }
    }

    private bool IsRecalled(HeldName name) =>
        _recalled.TryGetValue((name.Directory, name.Name), out var number) && number > name.Ticket.Recalls;

    /// <summary>Removes the leases and pins that have ended, whenever their number has doubled.</summary>
    private void PruneIfDue()
    {
        if (_leases.Count + _pins.Count < _pruneAt)
            return;

        var now = Now;
        _pins.RemoveWhere(pin => pin.Deadline <= now);
        foreach (var (directory, _) in _leases.Where(row => row.Value.End <= now).ToList())
            _leases.Remove(directory);
        _pruneAt = Math.Max(MinPruneCount, 2 * (_leases.Count + _pins.Count));
    }
}

/// <summary>Represents an unanswered command that was addressed by a leased path.</summary>
internal sealed class CommandPin(ImmutableStack<HeldName> path)
{
    private readonly TaskCompletionSource _released = new();

    public ImmutableStack<HeldName> Path => path;

    /// <summary>The time on the gateway's clock from which the directory rejects the command.</summary>
    public Instant Deadline { get; set; }

    public Task Released => _released.Task;

    public void Release() => _released.TrySetResult();
}
