using System.Text.RegularExpressions;

namespace Eos.Tests.Support.Chaos;

/// <summary>Deletes, rolls back or corrupts one file or folder that a stopped node has stored.</summary>
internal sealed partial class StoredDamage : IDisposable
{
    private static readonly string[] Roots = ["/var/lib/eos", "/srv/eos", "/data2/eos"];

    private readonly TemporaryFolder _saved = new();
    private readonly Random _random;
    private readonly Kind _kind;
    private readonly string _path;

    private enum Kind
    {
        Delete,
        RollBack,
        FlipBits,
    }

    /// <summary>Chooses the target. Each kind of file is equally likely, however many files are of that kind.</summary>
    public StoredDamage(Machine machine, Random random)
    {
        _random = random;
        _kind = (Kind)random.Next(3);
        var kinds = Roots
            .Select(machine.Of)
            .SelectMany(root => Directory.GetFileSystemEntries(root, "*", SearchOption.AllDirectories).Append(root))
            .Where(path => Directory.Exists(path) ? _kind != Kind.FlipBits : new FileInfo(path).Length > 0)
            .Order(StringComparer.Ordinal)
            .GroupBy(path => Numbers().Replace(Path.GetRelativePath(machine.Of("/"), path), "N"))
            .ToList();
        var candidates = kinds[random.Next(kinds.Count)].ToList();
        _path = candidates[random.Next(candidates.Count)];
        Description = $"{_kind} {machine.Name}:/{Path.GetRelativePath(machine.Of("/"), _path)}";
    }

    public string Description { get; }

    /// <summary>Saves the state that a rollback returns to.</summary>
    public async Task SaveAsync()
    {
        if (_kind == Kind.RollBack)
            await CopyAsync(_path, _saved.Of("copy"));
    }

    public async Task ApplyAsync()
    {
        if (_kind == Kind.FlipBits)
        {
            FlipBits();
            return;
        }

        if (Directory.Exists(_path))
            Directory.Delete(_path, recursive: true);
        else if (File.Exists(_path))
            File.Delete(_path);
        if (_kind == Kind.RollBack)
            await CopyAsync(_saved.Of("copy"), _path);
    }

    public void Dispose() => _saved.Dispose();

    private static async Task CopyAsync(string from, string to)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(to)!);
        Assert.Equal(0, (await Child.RunAsync("cp", ["-a", from, to])).Code);
    }

    /// <summary>Corrupts the file, unless the node has removed or emptied it since it was chosen.</summary>
    private void FlipBits()
    {
        var bytes = File.Exists(_path) ? File.ReadAllBytes(_path) : [];
        if (bytes.Length == 0)
            return;
        for (var flips = 1 + bytes.Length / 8192; flips > 0; flips--)
            bytes[_random.Next(bytes.Length)] ^= (byte)(1 << _random.Next(8));
        File.WriteAllBytes(_path, bytes);
    }

    [GeneratedRegex("[0-9a-f]{6,}|[0-9]+")]
    private static partial Regex Numbers();
}
