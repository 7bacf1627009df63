using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.TotalsProtocol;

namespace Eos.Tests.Simulation;

/// <summary>Simulates directories that report their totals to their parents over a lossy network.</summary>
public sealed partial class TotalsSimulation
{
    private sealed class World
    {
        private readonly Random _random;
        private readonly Dictionary<DirectoryId, DirectoryInMemory> _directories = [];

        /// <summary>The time of each active directory's next tick.</summary>
        private readonly Dictionary<DirectoryId, Instant> _ticks = [];
        private readonly List<(IForDirectory Message, Instant Due)> _inFlight = [];
        private bool _injectsFaults;
        private ulong _number;

        public World(int seed)
        {
            _random = new Random(seed);
            Decide(
                new Begin(
                    DirectoryId.Root,
                    Call(),
                    new DirectoryRecord(
                        DirectoryId.Root,
                        default,
                        default,
                        0x5ff,
                        Times.At(Now),
                        ImmutableSortedDictionary<string, string>.Empty.Add(DirectoryState.Propagation, "1")
                    )
                )
            );
        }

        public Instant Now { get; private set; } = new(1_700_000_000_000_000_000);
        public int Reports { get; private set; }
        public int Timers =>
            _directories.Values.Count(d => TotalsRules.TimeToNextTick(d.Reports, d.State, Settings, Now) is not null);

        public int TotalsEventCount(DirectoryId id) => _directories[id].Journal.Count(e => e is TotalsHeard);

        public void Run(int changes, bool isRough)
        {
            _injectsFaults = isRough;
            for (var i = 0; i < changes; i++)
            {
                Change();
                Pass(TimeSpan.FromMilliseconds(_random.Next(400)));
                if (isRough && _random.Next(6) == 0)
                    Crash();
            }
            _injectsFaults = false;
        }

        public void Grow(int width)
        {
            for (var i = 0; i < width; i++)
                MakeChild(DirectoryId.Root);
            Settle();
        }

        public void PutSomewhere()
        {
            Put(Live().Skip(1).ElementAt(_random.Next(_directories.Count - 1)));
            Pass(TimeSpan.FromMilliseconds(5));
        }

        /// <summary>
        /// Lets the totals settle. Like the master, periodically wakes idle directories that have a report due.
        /// </summary>
        public void Settle()
        {
            for (var i = 0; i < 100; i++)
            {
                foreach (var (id, directory) in _directories)
                    if (directory.State.Totals.IsDue)
                        ScheduleTick(id);
                Pass(TimeSpan.FromSeconds(3));
            }
        }

        public void Check()
        {
            Assert.All(_directories.Values, d => Assert.False(d.State.Totals.IsDue));
            Recount(DirectoryId.Root);
        }

        private TreeTotals Recount(DirectoryId id)
        {
            var state = _directories[id].State;
            var usage = state
                .Entries.All.OfType<FileEntry>()
                .Select(f => ImmutableArray.Create(new OwnerUsage(f.File.Owner, Usage.Measure(f.File))))
                .Concat(
                    state.Opens.Values.Select(o => ImmutableArray.Create(new OwnerUsage(o.Owner, Usage.Measure(o))))
                );
            var own = new TreeTotals(
                state.Counts.Files,
                state.Counts.Directories,
                state.Counts.Bytes,
                state.Self!.Times.Modified,
                UsageTable.Sum(usage)
            );
            var below = state.Entries.All.OfType<ChildEntry>().Select(c => (c.Id, Totals: Recount(c.Id))).ToList();
            var all = new TreeTotals(
                own.Files + (ulong)below.Sum(b => (long)b.Totals.Files),
                own.Directories + (ulong)below.Sum(b => (long)b.Totals.Directories),
                own.Bytes + (ulong)below.Sum(b => (long)b.Totals.Bytes),
                default,
                UsageTable.Sum([own.Usage, .. below.Select(b => b.Totals.Usage)])
            );
            var tree = state.Tree;
            Assert.Equal((all.Files, all.Directories, all.Bytes), (tree.Files, tree.Directories, tree.Bytes));
            Assert.Equal<OwnerUsage>(all.Usage, tree.Usage);
            Assert.All(below, b =>
                Assert.True(_directories[b.Id].State.TreeModified <= state.TreeModified, "a change was not passed up")
            );
            Assert.Equal(below.Count, state.Totals.Rows.Count);
            return all;
        }

        private IEnumerable<DirectoryId> Live() =>
            _directories.Where(d => d.Value.State.Life == Life.Live).Select(d => d.Key).Order();

        private void Change()
        {
            var all = Live().ToList();
            var id = all[_random.Next(all.Count)];
            var state = _directories[id].State;
            var entries = state.Entries.All.ToList();
            var entry = entries.Count == 0 ? null : entries[_random.Next(entries.Count)];
            switch (_random.Next(9))
            {
                case 0 when all.Count < 30:
                    MakeChild(id);
                    break;
                case 1 or 2 or 3:
                    Put(id);
                    break;
                case 4:
                    Decide(new OpenFile(id, Call(), $"f{_random.Next(5)}", true, Plan()));
                    break;
                case 5 when entry is FileEntry file:
                    Decide(new RemoveFile(id, Call(), file.Name));
                    break;
                case 6 when entry is not null:
                    Decide(new Rename(id, Call(), entry.Name, $"r{_random.Next(6)}", true));
                    break;
                case 7 when entry is ChildEntry child:
                    Remove(id, child);
                    break;
                case 8 when entry is ChildEntry child && _directories[child.Id].State.Life == Life.Live:
                    Move(id, child, all[_random.Next(all.Count)]);
                    break;
            }
        }

        private void MakeChild(DirectoryId parent)
        {
            var child = new DirectoryId((ulong)_directories.Count + 100);
            var isAwaited = parent != DirectoryId.Root && child.Value % 2 == 0;
            ICommand make = isAwaited
                ? new KeyCommands.MakeFolder(parent, Call(), $"d{child}", child, "") { IsAwaited = true }
                : new MakeChild(parent, Call(), $"d{child}", child, null);
            if (Decide(make) is ChildMade made)
                Decide(new Begin(child, Call(), made.Seed) { IsAwaited = isAwaited });
        }

        private void Put(DirectoryId id)
        {
            if (Decide(new OpenFile(id, Call(), $"f{_random.Next(5)}", true, Plan())) is not FileOpened opened)
                return;
            Decide(
                new FstProtocol.CommitFile(
                    id,
                    Op(),
                    opened.Open.Id,
                    opened.Open.File,
                    (ulong)_random.Next(1000),
                    new Checksum(ChecksumType.Adler32, "0"),
                    opened.Open.Plan.Locations,
                    Now
                )
            );
        }

        private void Remove(DirectoryId parent, ChildEntry child)
        {
            var call = Call();
            if (Decide(new Seal(child.Id, call)) is not Done)
                return;
            Decide(new RemoveChild(parent, call, child.Name, child.Id));
            Decide(new Bury(child.Id, call));
        }

        /// <summary>
        /// Moves a directory. The source, the target and the directory itself apply the move in turn, with delays, so
        /// earlier reports may arrive after it.
        /// </summary>
        private void Move(DirectoryId from, ChildEntry child, DirectoryId to)
        {
            for (var above = to; above != default; above = _directories[above].State.Self!.Parent)
                if (above == child.Id)
                    return;
            if (to == from || _directories[to].State.Life != Life.Live)
                return;

            var call = Call() with { Caller = Caller.Root with { App = TreeRules.MirrorApp } }; // May move quota nodes.
            var name = $"m{++_number}";
            Assert.IsType<Done>(Decide(new PrepareMove(to, call, name, from, IsDirectory: true, Overwrite: false)));
            var moved = Assert.IsType<MoveCommitted>(
                Decide(new CommitMove(from, call, child.Name, to, name, child.Id))
            );
            if (_injectsFaults)
                Pass(TimeSpan.FromMilliseconds(_random.Next(1500)));
            Decide(new FinishMove(to, call, name, from, moved.Entry));
            if (_injectsFaults)
                Pass(TimeSpan.FromMilliseconds(_random.Next(1500)));
            Decide(new SetParent(child.Id, call, to, ++_number));
            Decide(new SettleMove(from, call));
        }

        private OpenPlan Plan() =>
            new(
                new FileId(++_number),
                LayoutId.Create(LayoutType.Replica, _random.Next(1, 4), ChecksumType.Adler32),
                [new FsId(1)],
                null
            )
            {
                Booking = (ulong)_random.Next(2) * 500,
            };

        private OpId Op() => new(DirectoryModel.Client, ++_number);

        private Call Call() => new(Op(), _number, new Caller(0, (uint)_random.Next(3)));

        private object? Decide(IForDirectory message) => Tell(message.Directory, message);

        private object? Tell(DirectoryId id, object message)
        {
            _directories.TryAdd(id, new(id));
            var decision = _directories[id].Tell(message, new Facts(Now, DirectoryModel.Settings));
            foreach (var pass in decision.Effects.OfType<Effect.SendTotals>())
                Send(pass.Message);
            ScheduleTick(id);
            return decision.Reply;
        }

        private void ScheduleTick(DirectoryId id)
        {
            var directory = _directories[id];
            if (TotalsRules.TimeToNextTick(directory.Reports, directory.State, Settings, Now) is not { } wait)
                return;
            if (!_ticks.TryGetValue(id, out var due) || due > Now + wait)
                _ticks[id] = Now + wait;
        }

        private void Crash()
        {
            var id = _directories.Keys.Order().ElementAt(_random.Next(_directories.Count));
            _directories[id].Crash();
            _ticks.Remove(id);
        }

        private void Send(IForDirectory message)
        {
            if (message is ReportTotals)
                Reports++;
            for (
                var copies = !_injectsFaults
                    ? 1
                    : _random.Next(10) switch
                    {
                        < 3 => 0,
                        < 5 => 2,
                        _ => 1,
                    };
                copies > 0;
                copies--
            )
                _inFlight.Add(
                    (
                        message,
                        Now
                            + TimeSpan.FromMilliseconds(
                                !_injectsFaults ? 50 : _random.Next(_random.Next(5) == 0 ? 20_000 : 400)
                            )
                    )
                );
        }

        /// <summary>
        /// Advances time in small steps. Messages arrive in any order, and some much later if faults are on.
        /// </summary>
        private void Pass(TimeSpan time)
        {
            for (var end = Now + time; Now < end; Now += TimeSpan.FromMilliseconds(50))
            {
                foreach (var (id, _) in _ticks.Where(tick => tick.Value <= Now).ToList())
                {
                    _ticks.Remove(id);
                    Tell(id, new TotalsTick());
                }
                for (var i = _inFlight.Count - 1; i >= 0; i--)
                {
                    var (message, due) = _inFlight[i];
                    if (due > Now)
                        continue;
                    _inFlight.RemoveAt(i);
                    Decide(message);
                }
            }
        }
    }
}
