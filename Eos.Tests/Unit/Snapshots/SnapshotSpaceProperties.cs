using Eos.Api;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>Compares snapshots with a model that copies the tree without its excluded directories.</summary>
public class SnapshotSpaceProperties
{
    private const string Top = "/eos/dev/t";

    private static readonly string[] Names = ["a", "b", "c"];

    [Fact]
    public void Snapshots_leave_out_only_what_is_excluded_and_free_what_was_predicted() => Seeds.ForAll(4, random =>
        {
            var world = new World(random);
            for (var step = 0; step < 250; step++)
                world.Step(step);
            world.RemoveAll();
        });

    private sealed class World
    {
        private readonly Random _random;
        private readonly NamespaceInMemory _eos = new();
        private readonly SnapshotsInMemory _tree;
        private readonly Dictionary<string, string> _model = [];
        private readonly Dictionary<string, ulong> _directories = new() { [Top] = 0 };
        private readonly HashSet<ulong> _excluded = [];
        private string _live = "";
        private ulong _size;

        public World(Random random)
        {
            _random = random;
            _eos.Must(head => new MakeDirectory(head, Top, false, null));
            _tree = new SnapshotsInMemory(_eos, Top).Enable();
        }

        public void Step(int step)
        {
            _eos.Now += TimeSpan.FromSeconds(1);
            var (name, before) = (_random.Next(4) == 0 ? $"s{step}" : null, _live);
            var change = Change(name);
            _eos.Heal();
            _eos.AddFilesystem(1);
            _eos.ClearPathCache();
            _directories.Clear();
            _directories[Top] = 0;
            _live = Read(Top, isLive: true);
            if (name is not null)
            {
                var shown = _model[name] = Read($"{Top}/.snap/{name}");
                Assert.True(shown == before || shown == _live, $"{change}:\n{before}\nthen\n{_live}\nbut\n{shown}");
            }

            if (_model.Count > _random.Next(3, 9))
                Remove(_model.Keys.ElementAt(_random.Next(_model.Count)));
        }

        public void RemoveAll()
        {
            _model.Keys.ToList().ForEach(Remove);
            Assert.Equal((0ul, 0), (_tree.CleanAndCount(), _eos.Rows.UndoCount));
        }

        private void Remove(string name)
        {
            var held = _tree.CleanAndCount();
            foreach (var (snapshot, expected) in _model)
                Assert.Equal(expected, Read($"{Top}/.snap/{snapshot}"));

            var report = _tree.Measure();
            var predicted = report.Exclusive.GetValueOrDefault(_tree.Settings.Find(name)!.Epoch);
            _tree.Remove(name);
            _model.Remove(name);
            Assert.Equal(held, report.Holders.Aggregate(0ul, (sum, one) => sum + one.Bytes));
            Assert.Equal(predicted, held - _tree.CleanAndCount());
            _tree.AssertReportIsComplete();
        }

        /// <summary>Makes a random change. If there is a name, that snapshot is created during or after it.</summary>
        private IRequest Change(string? snapshot)
        {
            var request = ChooseRequest(_eos.HeadOfAnother());
            var isAtomic = request is not (RemoveTree or Administer { Verb: "include" });
            var (steps, snapshotAt) = (0, isAtomic ? _random.Next(30) : int.MaxValue);
            IFinal? answer = null;
            foreach (var next in _eos.Walk(request))
            {
                if (steps++ == snapshotAt && snapshot is not null)
                    _tree.Create(snapshot);
                answer = next;
                _eos.StepMover();
            }

            if (answer is Redirect opened && request is OpenUpdate)
                _tree.CommitUpdate(opened, ++_size);
            else if (answer is Redirect created)
                _eos.Commit(created, _size);
            else if (answer is Report && request is Administer { Verb: "exclude" } exclude)
                _excluded.Add(_directories[exclude.Arguments[0]]);
            else if (answer is Report && request is Administer include)
                _excluded.Remove(_directories[include.Arguments[0]]);

            if (steps <= snapshotAt && snapshot is not null)
                _tree.Create(snapshot);
            return request;
        }

        private IRequest ChooseRequest(Head head)
        {
            var (path, other) = (Path(), Path());
            return _random.Next(30) switch
            {
                < 6 => new OpenWrite(head, path, ++_size, true, null),
                < 9 => new OpenUpdate(head, path),
                < 13 => new MakeDirectory(head, path, false, null),
                < 15 => new RemoveFile(head, path),
                15 => new RemoveTree(head, path),
                < 21 => new Rename(head, path, other, !_directories.ContainsKey(other)) { IsExact = true },
                < 23 => new Rename(head, path, other, false) { IsExact = true, IsExchange = true },
                < 26 => new MountProtocol.MakeHardLink(head, path, other),
                < 28 => LabInMemory.Request(head, $"snapshot exclude {Directory()}"),
                _ => LabInMemory.Request(head, $"snapshot include {Directory()}"),
            };

            string Directory() => _directories.Keys.ElementAt(_random.Next(_directories.Count));

            string Path() => $"{Directory()}/{Names[_random.Next(Names.Length)]}";
        }

        /// <summary>Describes a snapshot, or what a snapshot of the live tree should show.</summary>
        private string Read(string path, bool isLive = false, bool isExcluded = false)
        {
            var record = Assert.IsType<DirectoryInformation>(_eos.Do(head => new Inform(head, path))).Directory;
            if (isLive)
                Assert.True(isExcluded == record.Exclusion.IsActive, $"{path} has {record.Exclusion}");

            var parts = new List<string>();
            var listing = Assert.IsType<Listing>(_eos.Do(head => new List(head, path, "", true)));
            foreach (var entry in listing.Entries.Where(entry => Names.Contains(entry.Name)))
            {
                var inner = $"{path}/{entry.Name}";
                if (entry.Kind == EntryKind.Directory && isLive)
                    _directories[inner] = entry.Id;
                parts.Add(
                    entry.Kind == EntryKind.Directory
                        ? $"{entry.Name}({Read(inner, isLive, isLive && (isExcluded || _excluded.Contains(entry.Id)))})"
                        : $"{entry.Name}={entry.Size}/{_tree.Read(inner)}"
                );
            }
            return (record.Exclusion.IsActive ? "excluded" : "") + string.Join(' ', isExcluded ? [] : parts);
        }
    }
}
