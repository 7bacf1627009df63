using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>Compares who reads a snapshot with who could last read the live file.</summary>
public class TreeSnapshotPrivacyProperties
{
    private const string Home = $"{Homes}/ann";

    /// <summary>The paths of the live entries, by their unique first names.</summary>
    private readonly Dictionary<string, string> _paths = [];

    /// <summary>Whether Bob could read each file when it last existed.</summary>
    private readonly Dictionary<string, bool> _isOpen = [];
    private LabInMemory _lab = null!;

    [Fact]
    public void A_colleague_reads_no_history_of_a_file_that_is_or_ended_private() => Seeds.ForAll(8, random =>
        {
            _lab = new();
            _paths.Clear();
            _isOpen.Clear();
            var tree = new SnapshotsInMemory(_lab.Eos, "/eos/dev").Enable();
            var shown = new List<(string File, string Path, bool WasOpen)>();
            var changesFolders = random.Next(2) == 0;
            for (var step = 0; step < 70; step++)
            {
                Change(random, step, changesFolders);
                _lab.Eos.ClearPathCache();
                var files = _paths.Where(entry => entry.Key[0] == 'f').ToList();
                foreach (var (file, path) in files)
                    _isOpen[file] = _lab.Reads(Bob, path);
                if (step % 15 == 14)
                {
                    tree.Create($"s{step}");
                    tree.Clean();
                    foreach (var (file, path) in files)
                        shown.Add((file, path.Replace("/eos/dev", $"/eos/dev/.snap/s{step}"), _isOpen[file]));
                }

                foreach (var (file, path, wasOpen) in shown)
                {
                    Assert.True(_lab.Reads(Ann, path) && _lab.Reads(Root, path), $"step {step}: {path} is closed");
                    // The folders that a removed or moved file was in go on changing without it.
                    if (!changesFolders || !wasOpen || (_paths.ContainsKey(file) && !_isOpen[file]))
                        Assert.Equal((step, path, wasOpen && _isOpen[file]), (step, path, _lab.Reads(Bob, path)));
                }
            }

            var before = shown.ConvertAll(one => (one.Path, _lab.Reads(Bob, one.Path)));
            foreach (var top in (string[])[Lab, Home])
            foreach (var name in _lab.Eos.Ls(top))
                _lab.Remove(Ann, $"{top}/{name}");
            _lab.Run(Root, "recycle purge --all");
            tree.Clean();
            _lab.Eos.ClearPathCache();
            Assert.Equal(before, shown.ConvertAll(one => (one.Path, _lab.Reads(Bob, one.Path))));
        });

    private void Change(Random random, int step, bool changesFolders)
    {
        string[] folders = [Lab, Lab, Home, .. _paths.Where(entry => entry.Key[0] == 'd').Select(entry => entry.Value)];
        var fresh = $"{folders[random.Next(folders.Length)]}/n{step}";
        var mode = random.Next(4) == 0 ? "700" : "770";
        var (key, path) = _paths.Count == 0 ? default : _paths.ElementAt(random.Next(_paths.Count));
        var below = _paths.Where(entry => $"{entry.Value}/".StartsWith($"{path}/", StringComparison.Ordinal)).ToList();
        switch (random.Next(step < 12 || key is null ? 3 : 12))
        {
            case 0:
                _lab.Mkdir(Ann, _paths[$"d{step}"] = fresh, mode);
                break;
            case < 3:
                _lab.Put(Ann, _paths[$"f{step}"] = fresh, mode);
                break;
            case 3:
                _lab.Run(Root, "recycle purge --all");
                break;
            case 4:
                _lab.Remove(Ann, path);
                below.ForEach(entry => _paths.Remove(entry.Key));
                break;
            case var _ when key![0] == 'd' && !changesFolders:
                break;
            case < 8:
                _lab.Chmod(path, random.Next(2) == 0 ? "700" : "770");
                break;
            case var _ when !fresh.StartsWith($"{path}/", StringComparison.Ordinal):
                _lab.Eos.Must(head => new Rename(head, path, fresh, false), Ann);
                below.ForEach(entry => _paths[entry.Key] = fresh + entry.Value[path.Length..]);
                break;
        }
    }
}
