using Eos.Api;
using Eos.Instance;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>Compares snapshots with a model that copies the whole tree.</summary>
public class TreeSnapshotProperties
{
    private const string Top = "/eos/dev/t";

    private static readonly string[] Names = ["a", "b", "c"];

    private readonly Dictionary<string, string> _model = [];
    private readonly List<string> _directories = [];
    private readonly HashSet<string> _linked = [];
    private NamespaceInMemory _eos = null!;
    private SnapshotsInMemory _tree = null!;
    private ulong _size;
    private int _created;

    [Fact]
    public void A_snapshot_between_any_two_steps_shows_a_state_of_the_tree_and_keeps_it() => Seeds.ForAll(6, random =>
        {
            Begin();
            var live = Read(Top);
            for (var step = 0; step < 200; step++)
            {
                _eos.Now += TimeSpan.FromSeconds(1);
                var (name, before) = (random.Next(3) == 0 ? $"s{++_created}" : null, live);
                var change = Change(random, name);
                _eos.Heal();
                _eos.AddFilesystem(1);
                _eos.ClearPathCache();
                _directories.Clear();
                live = Read(Top, _directories);
                if (name is not null)
                {
                    _model[name] = Read($"{Top}/.snap/{name}");
                    Assert.True(
                        _model[name] == before || _model[name] == live,
                        $"step {step}, {change}:\n{before}\nthen\n{live}\nbut the snapshot has\n{_model[name]}"
                    );
                }

                if (_model.Count > random.Next(2, 8))
                    Remove(_model.Keys.ElementAt(random.Next(_model.Count)));
                if (step % 10 != 9)
                    continue;
                if (step % 20 == 19)
                    Purge(random, live);
                _tree.Clean();
                foreach (var (snapshot, expected) in _model)
                    Assert.Equal(expected, Read($"{Top}/.snap/{snapshot}"));
            }

            AssertNothingIsLeft();
        });

    private void Begin()
    {
        (_eos, _size) = (new(), 0);
        _model.Clear();
        _directories.Clear();
        _directories.Add(Top);
        _eos.Must(head => new MakeDirectory(head, Top, false, null));
        _eos.Must(head => new MakeDirectory(head, "/eos/dev/proc/recycle", true, null));
        _tree = new SnapshotsInMemory(_eos, Top).Enable();
    }

    private void Remove(string name)
    {
        _tree.Remove(name);
        _model.Remove(name);
    }

    /// <summary>
    /// Purges a path. A snapshot loses the paths in the plan, and else at most other links of their files.
    /// </summary>
    private void Purge(Random random, string live)
    {
        var path = $"{_directories[random.Next(_directories.Count)]}/{Names[random.Next(Names.Length)]}";
        var locked = _model.Keys.Where(_ => random.Next(3) == 0).ToList();
        SetLocks(locked);
        var plan = (_tree.Try($"purge {path}") as Report)?.Records ?? [];
        Assert.IsType<Report>(_tree.Try($"purge {path} --yes"));
        SetLocks([]);

        Assert.Equal(live, Read(Top));
        foreach (var name in _model.Keys.Except(locked).ToList())
        {
            var paths = plan.Where(row => row["snapshot"] == name).Select(row => row["path"]!).Append(path).ToList();
            var expected = _model[name]
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Where(line => !paths.Exists(one => $"{Top}{line}".StartsWith(one, StringComparison.Ordinal)))
                .ToHashSet();
            _model[name] = Read($"{Top}/.snap/{name}");
            var left = _model[name].Split('\n', StringSplitOptions.RemoveEmptyEntries).ToHashSet();
            Assert.Subset(expected, left);
            Assert.All(expected.Except(left), line =>
                Assert.Contains($"{Top}/.snap/{name}{line.Split(' ')[0]}", _linked)
            );
        }
    }

    private void SetLocks(List<string> names)
    {
        var snapshots = _tree.Settings.Snapshots.Select(one =>
            one with
            {
                LockedUntil = names.Contains(one.Name) ? long.MaxValue : 0,
            }
        );
        _tree.Change(_ => TreeSnapshotTable.Set(_tree.Mark, _tree.Settings with { Snapshots = [.. snapshots] }, ""));
    }

    private void AssertNothingIsLeft()
    {
        _model.Keys.ToList().ForEach(Remove);
        foreach (var name in _eos.Ls(Top).Where(name => EntryRoles.OfName(name) != EntryRole.HardLinkTarget))
            _eos.Do(head => new RemoveTree(head, $"{Top}/{name}") { IsForced = true });
        _eos.Do(head => LabInMemory.Request(head, "recycle purge --all"));
        _eos.Heal();
        _tree.Clean();
        _eos.Heal();
        Assert.Empty(_eos.Ls(Top));
        Assert.Empty(_tree.StoredFiles);
        Assert.Equal(0, _eos.Rows.UndoCount);
        _eos.MustBeOneTree();
    }

    /// <summary>
    /// Makes a random change. If there is a name, that snapshot is created before, during or after it.
    /// </summary>
    private string Change(Random random, string? snapshot)
    {
        var request = ChooseRequest(random, _eos.HeadOfAnother());
        var (snapshotAt, crashAt) = (random.Next(12), random.Next(6) == 0 ? random.Next(12) : int.MaxValue);
        var (steps, answer) = (0, default(IFinal));
        _eos.LosesCommands = random.Next(4) == 0;
        // The removal of a tree without a recycle bin, and a rename over a directory, are several changes.
        var isAtomic =
            request is not (RemoveTree or Administer)
            && !(request is Rename { IsExchange: false } rename && _directories.Contains(rename.To));
        if (!isAtomic)
            snapshotAt = 0;
        foreach (var next in _eos.Walk(request).Take(Math.Min(crashAt, 500)))
        {
            Step();
            answer = next;
            _eos.StepMover();
        }

        if (answer is Redirect opened)
        {
            Step();
            if (request is OpenUpdate)
                _tree.CommitUpdate(opened, ++_size);
            else
                _eos.Commit(opened, opened.Size > 0 ? opened.Size : ((OpenWrite)request).Size!.Value);
        }

        if (steps <= snapshotAt && snapshot is not null)
            _tree.Create(snapshot);
        if (answer is null)
            _eos.ChangeGateway();
        _eos.LosesCommands = false;
        return $"{request} -> {answer}";

        void Step()
        {
            if (steps++ == snapshotAt && snapshot is not null)
                _tree.Create(snapshot);
        }
    }

    private IRequest ChooseRequest(Random random, Head head)
    {
        var (path, other, number) = (Path(), Path(), random.Next(1, 500));
        return random.Next(24) switch
        {
            < 5 => new OpenWrite(head, path, ++_size, true, null)
            {
                Options = NoOptions.Add("eos.versioning", $"{number % 3}"),
            },
            < 8 => new OpenUpdate(head, path),
            < 10 => new MakeDirectory(head, path, false, null),
            10 => new RemoveFile(head, path),
            11 => new RemoveDirectory(head, path),
            12 => new RemoveTree(head, path),
            < 15 => new Rename(head, path, other, true) { IsExact = true },
            15 => new Rename(head, path, other, false) { IsExact = true, IsExchange = true },
            16 => new ChangeMode(head, path, (uint)number),
            17 => new ChangeAttributes(head, path, NoOptions.Add("sys.recycle", "/eos/dev/proc/recycle"), "", false),
            18 => number % 2 == 0
                ? new MakeLink(head, path, "/no/target", false)
                : new TouchFile(head, path, false, Truncate: true),
            < 22 => new MountProtocol.MakeHardLink(head, path, other),
            22
                when Assert.IsType<Report>(_eos.Do(own => LabInMemory.Request(own, "recycle ls --all"))).Records
                    is [_, ..] bin => LabInMemory.Request(
                head,
                $"recycle restore {bin[number % bin.Length]["restore-key"]}"
            ),
            _ => number % 3 == 0
                ? LabInMemory.Request(head, "recycle purge --all")
                : new ChangeOwner(head, path, $"{number}", "", OfLink: true),
        };

        string Path() => $"{_directories[random.Next(_directories.Count)]}/{Names[random.Next(Names.Length)]}";
    }

    /// <summary>Describes a tree by listings, lookups and reads.</summary>
    private string Read(string path, List<string>? directories = null, string shown = "")
    {
        directories?.Add(path);
        var lines = new List<string>();
        foreach (var entry in Assert.IsType<Listing>(_eos.Do(head => new List(head, path, "", true))).Entries)
        {
            if (!Names.Contains(entry.Name))
                continue;
            var (inner, name) = ($"{path}/{entry.Name}", $"{shown}/{entry.Name}");
            lines.Add($"{name} {entry.Kind} {entry.Attributes.Owner.Uid} {entry.Attributes.Mode} {entry.Target}");
            if (entry.Kind == EntryKind.Directory)
                lines.Add(Read(inner, directories, name));
            else if (entry.Kind == EntryKind.File)
                lines[^1] += $" {entry.Size} {_tree.Read(inner)} {entry.Attributes.Times.Modified}";
            if (entry is { Kind: EntryKind.File, OtherLinks: > 0 })
                _linked.Add(inner);
        }

        return string.Join('\n', lines);
    }
}
