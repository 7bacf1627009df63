using Akka.Actor;
using Eos.Kernel;
using static Eos.Mounts.LeaseManagerProtocol;

namespace Eos.Mounts;

/// <summary>
/// Delays a change on this node until the mounts with a binding lease on its directory have seen it. Lease managers
/// register the leased directories and report their mounts' confirmations. Thread-safe.
/// </summary>
/// <param name="clock">A monotonic clock.</param>
/// <param name="timers">The timer source, or null for the system's.</param>
internal sealed class RecallGate(IClock clock, TimeProvider? timers = null)
{
    /// <summary>The max leases per lease manager before it must reset. Released leases stay registered.</summary>
    private const int MaxRegistered = 2 * MountLeaseTable.MaxLeases;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1),
        TimerResolution = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly ChangeLog _log = new();
    private readonly Dictionary<ulong, Watcher> _watchers = [];

    /// <summary>Records a change. The change may be acknowledged once the returned task completes.</summary>
    /// <param name="author">The <see cref="MountAuthor"/> of the change, which keeps its lease, or 0.</param>
    public Task NoteChange(DirectoryId directory, ulong author = 0)
    {
        lock (_lock)
        {
            var count = _log.Add(directory, author);
            var recalls = Task.CompletedTask;
            foreach (var (id, watcher) in _watchers)
            {
                var timeout = watcher.PolledAt + Api.LeaseProtocol.BindingTime - clock.Now;
                var isLeased =
                    watcher.EndLeases(directory.Value, author) || watcher.Recalling.ContainsKey(directory.Value);
                if (timeout < -IdleTimeout)
                    _watchers.Remove(id);
                else if (isLeased && timeout > TimeSpan.Zero)
                    recalls = Task.WhenAll(recalls, AwaitAsync(watcher.RecallAsync(directory.Value, count), timeout));
            }

            return recalls;
        }
    }

    /// <param name="node">The name of this node.</param>
    public Changes HandlePoll(string node, AskChanges question, IActorRef keeper)
    {
        lock (_lock)
        {
            var watcher = question.Leases is { } leases ? Register(leases, question.Log, keeper) : null;
            var (count, directories, authors) = _log.After(question.Seen);
            var isWhole = question.Log == _log.Id && directories is not null && watcher is not null;
            return new Changes(node, question.Sent, _log.Id, count, isWhole, isWhole ? directories!.Value : [])
            {
                Book = question.Leases?.Book ?? 0,
                Registered = watcher?.Registered ?? 0,
                Authors = isWhole ? authors : [],
                IsAwaited = watcher?.Recalling.Count > 0,
            };
        }
    }

    /// <param name="timeout">The time after which mounts that missed the recall stop relying on leases.</param>
    private Task AwaitAsync(Task confirmed, TimeSpan timeout) =>
        confirmed
            .WaitAsync(timeout + TimerResolution, timers ?? TimeProvider.System)
            .ContinueWith(
                ended => ended.Exception,
                default,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );

    /// <returns>Null if the lease manager's earlier leases are unknown or it has too many.</returns>
    private Watcher? Register(Registration leases, ulong log, IActorRef keeper)
    {
        var watcher = _watchers.GetValueOrDefault(leases.Book) ?? new Watcher(keeper);
        if (leases.From > watcher.Registered || watcher.Leased.Count > MaxRegistered)
            return null;

        _watchers[leases.Book] = watcher;
        watcher.PolledAt = clock.Now;
        foreach (var (index, directory) in leases.To > watcher.Registered ? leases.Directories.Index() : [])
            ChangeLog.AddAuthor(watcher.Leased, directory, leases.Authors.ElementAtOrDefault(index));
        watcher.Registered = Math.Max(watcher.Registered, leases.To);
        if (log == _log.Id)
            watcher.Confirm(leases.Confirmed);
        return watcher;
    }

    /// <summary>Holds the registrations of one lease manager, until it drops all its leases.</summary>
    private sealed class Watcher(IActorRef keeper)
    {
        private readonly Queue<(ulong Count, ulong Directory, TaskCompletionSource Confirmed)> _waiting = new();

        public Instant PolledAt { get; set; }

        public ulong Registered { get; set; }

        /// <summary>The leased directories, each with the author that is its only holder, or else 0.</summary>
        public Dictionary<ulong, ulong> Leased { get; } = [];

        /// <summary>The last change of each directory whose recall is not confirmed yet.</summary>
        public Dictionary<ulong, ulong> Recalling { get; } = [];

        /// <summary>Ends all leases on a directory but that of the author. Returns whether there were any.</summary>
        public bool EndLeases(ulong directory, ulong author)
        {
            if (!Leased.TryGetValue(directory, out var holder) || (holder != 0 && holder == author))
                return false;

            if (holder == 0 && author != 0)
                Leased[directory] = author; // The author may be among the holders.
            else
                Leased.Remove(directory);
            return true;
        }

        public Task RecallAsync(ulong directory, ulong count)
        {
            var confirmed = new TaskCompletionSource();
            _waiting.Enqueue((count, directory, confirmed));
            Recalling[directory] = count;
            keeper.Tell(new AskNow(), ActorRefs.NoSender);
            return confirmed.Task;
        }

        public void Confirm(ulong count)
        {
            for (; _waiting.TryPeek(out var next) && next.Count <= count; _waiting.Dequeue())
            {
                if (Recalling[next.Directory] == next.Count)
                    Recalling.Remove(next.Directory);
                next.Confirmed.SetResult();
            }
        }
    }
}
