using System.Collections.Immutable;
using Akka.Actor;
using Eos.Kernel;
using static Eos.Mounts.KeeperProtocol;

namespace Eos.Mounts;

/// <summary>
/// Lets a change on this node wait until the mounts that have a binding lease on its directory know of it. Keepers
/// register those directories, and say how far their mounts have confirmed. Safe for concurrent use.
/// </summary>
/// <param name="clock">One that never jumps.</param>
/// <param name="timers">Null: those of the system.</param>
internal sealed class RecallGate(IClock clock, TimeProvider? timers = null)
{
    /// <summary>Leases that end without a change stay registered. Beyond this, their keeper starts again.</summary>
    private const int MaxRegistered = 2 * LeaseBook.MaxLeases;

    private static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(1),
        TimerResolution = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly ChangeLog _log = new();
    private readonly Dictionary<ulong, Watcher> _watchers = [];

    /// <summary>Counts a change. It may be acknowledged when the task has completed.</summary>
    public Task NoteChange(DirectoryId directory)
    {
        lock (_lock)
        {
            var count = _log.Add(directory);
            var recalls = Task.CompletedTask;
            foreach (var (id, watcher) in _watchers)
            {
                var timeout = watcher.Heard + Api.LeaseProtocol.BindingTime - clock.Now;
                var isLeased = watcher.Leased.Remove(directory.Value) || watcher.Recalling.ContainsKey(directory.Value);
                if (timeout < -MaxSilence)
                    _watchers.Remove(id);
                else if (isLeased && timeout > TimeSpan.Zero)
                    recalls = Task.WhenAll(recalls, AwaitAsync(watcher.RecallAsync(directory.Value, count), timeout));
            }

            return recalls;
        }
    }

    /// <param name="node">The name of this node.</param>
    public Changes Answer(string node, AskChanges question, IActorRef keeper)
    {
        lock (_lock)
        {
            var watcher = question.Leases is { } leases ? Register(leases, question.Log, keeper) : null;
            var (count, directories) = _log.After(question.Seen);
            var isWhole =
                question.Log == _log.Id && directories is not null && (watcher is null) == (question.Leases is null);
            return new Changes(node, question.Sent, _log.Id, count, isWhole, isWhole ? directories!.Value : [])
            {
                Book = question.Leases?.Book ?? 0,
                Registered = watcher?.Registered ?? 0,
                IsAwaited = watcher?.Recalling.Count > 0,
            };
        }
    }

    /// <param name="timeout">After that, mounts that have not heard of the change rely on no lease.</param>
    private Task AwaitAsync(Task confirmed, TimeSpan timeout) =>
        confirmed
            .WaitAsync(timeout + TimerResolution, timers ?? TimeProvider.System)
            .ContinueWith(
                ended => ended.Exception,
                default,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );

    /// <returns>Null: earlier leases of that keeper are not known, or there are too many.</returns>
    private Watcher? Register(Registration leases, ulong log, IActorRef keeper)
    {
        var watcher = _watchers.GetValueOrDefault(leases.Book) ?? new Watcher(keeper);
        if (leases.From > watcher.Registered || watcher.Leased.Count > MaxRegistered)
            return null;

        _watchers[leases.Book] = watcher;
        watcher.Heard = clock.Now;
        watcher.Leased.UnionWith(leases.To > watcher.Registered ? leases.Directories : ImmutableArray<ulong>.Empty);
        watcher.Registered = Math.Max(watcher.Registered, leases.To);
        if (log == _log.Id)
            watcher.Confirm(leases.Confirmed);
        return watcher;
    }

    /// <summary>One keeper, until it drops all its leases.</summary>
    private sealed class Watcher(IActorRef keeper)
    {
        private readonly Queue<(ulong Count, ulong Directory, TaskCompletionSource Confirmed)> _waiting = new();

        public Instant Heard { get; set; }

        public ulong Registered { get; set; }

        /// <summary>A change takes its directory out, because it ends all leases on it.</summary>
        public HashSet<ulong> Leased { get; } = [];

        /// <summary>The last change of each directory whose recall is not confirmed yet.</summary>
        public Dictionary<ulong, ulong> Recalling { get; } = [];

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
