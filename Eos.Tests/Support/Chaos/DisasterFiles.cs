namespace Eos.Tests.Support.Chaos;

/// <summary>The files stored by users, with the expected contents of each path.</summary>
internal sealed class DisasterFiles(Random random)
{
    public static readonly string[] Directories = ["/eos/dev/replica", "/eos/dev/raid6"];

    private const string Salvaged = "/eos/dev/lost+found";

    private readonly SortedDictionary<string, string> _contents = new(StringComparer.Ordinal);
    private int _created;

    /// <summary>The contents of each path in the snapshots that <see cref="ChangeAsync"/> has created.</summary>
    private readonly Dictionary<string, string> _preserved = [];

    public IReadOnlyDictionary<string, string> Contents => _contents;

    /// <summary>
    /// Creates a small and a large file in each layout, takes a snapshot, replaces one and removes one.
    /// </summary>
    public async Task ChangeAsync(CommandLineInProcess line)
    {
        foreach (var directory in Directories)
        foreach (var size in (int[])[1000, DiskInspector.UnpackedSize])
            await StoreAsync(line, $"{directory}/f{++_created}", size);
        var snapshot = $"s{_created}";
        (await line.RunAsync(["snapshot", "create", "/eos/dev", snapshot])).MustBe(0, "");
        foreach (var (path, contents) in _contents)
            _preserved[path.Replace("/eos/dev/", $"/eos/dev/.snap/{snapshot}/")] = contents;

        await StoreAsync(line, AnyPath(), random.Next(1, 150_000));
        var removed = AnyPath();
        (await line.RunAsync(["rm", removed])).MustBe(0, "");
        _contents.Remove(removed);
    }

    /// <summary>Reads all files and fails if a successful read returns wrong data.</summary>
    /// <returns>The errors of the files that can't be read.</returns>
    public async Task<List<string>> ReadAllAsync(CommandLineInProcess line)
    {
        var errors = new List<string>();
        foreach (var (path, expected) in _contents.Concat(_preserved.TakeLast(_contents.Count * 2)))
        {
            var (code, output, error) = await line.RunAsync(["cat", path]);
            Assert.True(code != 0 || output == expected, $"{path} gives wrong bytes");
            if (code != 0)
                errors.Add($"{path}: {error}");
        }
        return errors;
    }

    /// <summary>
    /// Checks the files after a restore and a salvage, and adopts them as the expected state. A backed-up path has its
    /// contents from then or later, unless since replaced or removed. No current contents may be lost.
    /// </summary>
    public async Task AcceptRestoreAsync(CommandLineInProcess line, IReadOnlyDictionary<string, string> atBackup)
    {
        var found = new Dictionary<string, string>();
        foreach (var (path, earlier) in atBackup)
        {
            var (code, output, error) = await line.RunAsync(["cat", path]);
            var latest = _contents.GetValueOrDefault(path);
            Assert.True(code == 0 || latest != earlier, $"{path} is unchanged since the backup, and lost: {error}");
            Assert.True(code != 0 || output == earlier || output == latest, $"{path} gives wrong bytes");
            if (code == 0)
                found[path] = output;
            else
                (await line.RunAsync(["rm", path])).MustBe(0, "");
        }

        var names = (await line.RunAsync(["ls", Salvaged])).Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        foreach (var path in names.Select(name => $"{Salvaged}/{name}").Except(atBackup.Keys))
            found[path] = (await line.RunAsync(["cat", path])).MustBe(0, "").Output;
        foreach (var (path, latest) in _contents)
            Assert.True(found.ContainsValue(latest), $"the contents of {path} are under no name");

        // The snapshots since the backup are gone. The earlier ones stay in the model, and must be readable.
        var snapshots = (await line.RunAsync(["ls", "/eos/dev/.snap"])).MustBe(0, "").Output.Split('\n');
        foreach (var path in _preserved.Keys.Where(path => !snapshots.Contains(path.Split('/')[4])).ToList())
            _preserved.Remove(path);

        _contents.Clear();
        foreach (var (path, contents) in found)
            _contents[path] = contents;
    }

    private string AnyPath() => _contents.Keys.ElementAt(random.Next(_contents.Count));

    private async Task StoreAsync(CommandLineInProcess line, string path, int size)
    {
        var contents = random.GetHexString(size);
        (await line.RunAsync(["cp", "-", path], contents)).MustBe(0, "");
        _contents[path] = contents;
    }
}
