using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Tests.Properties;

/// <summary>
/// Tests that a file is always in exactly one place, even if two directories crash between any two events and messages
/// are lost, duplicated or delayed.
/// </summary>
public class HandoverProperties
{
    private static readonly DirectoryId Home = new(7);

    private static void ForAllSeeds(Action<Random> law) => Seeds.ForAll(100, law);

    [Fact]
    public void A_replaced_file_is_in_exactly_one_place_despite_lost_messages_and_crashes() =>
        ForAllSeeds(random =>
        {
            var world = new World(random);
            for (var i = 0; i < 60; i++)
            {
                world.Step();
                world.CheckFiles();
            }
            world.Quiet();
            world.CheckFiles();
            Assert.Empty(world.State(Home).Outbox);
            Assert.Empty(world.Waiting);
        });

    /// <summary>Simulates directories with their journals, an unreliable network, and waiting clients.</summary>
    private sealed class World
    {
        private readonly Random _random;
        private readonly Dictionary<DirectoryId, DirectoryInMemory> _directories = [];
        private readonly List<(DirectoryId From, IForDirectory Message)> _network = [];
        private readonly Dictionary<string, FileId> _newest = [];
        private readonly List<FileId> _committed = [];
        private ulong _number;
        private Instant _now = new(1_700_000_000_000_000_000);

        public World(Random random)
        {
            _random = random;
            var record = new DirectoryRecord(
                Home,
                DirectoryId.Root,
                default,
                0x5ff,
                Times.At(_now),
                ImmutableSortedDictionary<string, string>.Empty
            );
            Tell(Home, new Begin(Home, Call(), record));
        }

        /// <summary>The numbers of the file handovers in progress whose commit has not been answered.</summary>
        public HashSet<ulong> Waiting { get; } = [];

        public DirectoryState State(DirectoryId id) => _directories[id].State;

        private IEnumerable<DirectoryState> States => _directories.Keys.Select(State);

        public void Step()
        {
            _now += TimeSpan.FromSeconds(_random.Next(5)); // No message outlives the stored replies.
            switch (_random.Next(7))
            {
                case 0 or 1 or 2:
                    Overwrite();
                    break;
                case 3:
                    Tell(Home, new RepeatHandovers());
                    break;
                case 4 when _network.Count > 0:
                    _network.RemoveAt(_random.Next(_network.Count));
                    break;
                case 5:
                    Crash();
                    break;
                default:
                    Deliver();
                    break;
            }
        }

        /// <summary>Delivers all outstanding messages without injecting further faults.</summary>
        public void Quiet()
        {
            for (var i = 0; i < 100 && (_network.Count > 0 || !State(Home).Outbox.IsEmpty); i++)
            {
                Tell(Home, new RepeatHandovers());
                while (_network.Count > 0)
                    Deliver();
            }
        }

        public void CheckFiles()
        {
            foreach (var file in _committed)
            {
                var places =
                    States.Sum(s => s.Entries.All.OfType<FileEntry>().Count(f => f.File.Id == file))
                    + States.Sum(s => s.Unlinked.Values.Any(u => u.Contains(file)) ? 1 : 0)
                    + State(Home)
                        .Outbox.Values.Count(h =>
                            h.File.Id == file
                            && !States.Any(s =>
                                s.Entries.All.OfType<FileEntry>().Any(f => f.File.Id == file)
                                || s.Unlinked.Values.Any(u => u.Contains(file))
                            )
                        );
                Assert.Equal(1, places);
            }
            foreach (var (name, file) in _newest)
                Assert.Equal(file, Assert.IsType<FileEntry>(State(Home).Entries.Find(name)).File.Id);
        }

        private void Overwrite()
        {
            var name = $"n{_random.Next(2)}";
            var file = new FileId(1000 + ++_number);
            var plan = DirectoryModel.Plan(file.Value) with
            {
                Versions = new VersionPlan(new DirectoryId(1_000_000 + file.Value), _random.Next(1, 4)),
            };
            var open = Assert.IsType<FileOpened>(Tell(Home, new OpenFile(Home, Call(), name, true, plan)).Reply).Open;
            var commit = new Eos.Fst.FstProtocol.CommitFile(
                Home,
                new OpId(new Guid("00000000-0000-0000-0000-0000000000f1"), ++_number),
                open.Id,
                open.File,
                3,
                new Checksum(ChecksumType.Adler32, "024d0127"),
                [new FsId(1)],
                _now
            );
            var decision = Tell(Home, commit);
            Assert.IsType<Eos.Fst.FstProtocol.Committed>(decision.Reply);
            if (decision.Until is { } number)
                Waiting.Add(number);
            _committed.Add(file);
            _newest[name] = file;
            Assert.IsType<Eos.Fst.FstProtocol.Committed>(Tell(Home, commit).Reply); // The server retries the commit.
        }

        private void Crash() => _directories.Values.ElementAt(_random.Next(_directories.Count)).Crash();

        private void Deliver()
        {
            if (_network.Count == 0)
                return;
            var at = _random.Next(_network.Count);
            var (from, message) = _network[at];
            if (_random.Next(4) > 0)
                _network.RemoveAt(at); // Otherwise the message is delivered again.
            if (Tell(message.Directory, message).Reply is not IReply reply || _random.Next(4) == 0)
                return;
            Tell(from, reply);
        }

        private Decision Tell(DirectoryId id, object message)
        {
            _directories.TryAdd(id, new(id));
            var decision = _directories[id].Tell(message, new Facts(_now, DirectoryModel.Settings));
            foreach (var effect in decision.Effects)
                Send(id, effect);
            return decision;
        }

        private void Send(DirectoryId from, Effect effect)
        {
            if (effect is Effect.SendCommand tell)
                _network.Add((from, tell.Command));
            if (effect is Effect.FileArrived settled)
                Waiting.Remove(settled.Handover);
        }

        private Call Call() => new(new OpId(DirectoryModel.Client, ++_number), 0, Eos.Identity.Caller.Root);
    }
}
