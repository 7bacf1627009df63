using Eos.Client;
using Eos.Kernel;

namespace Eos.Tests.Support.Chaos;

/// <summary>Writes, updates, renames and removes files in one tree, and records what was acknowledged.</summary>
/// <param name="failed">Called with the description and the error of each failed operation.</param>
internal sealed class ChaosUser(EosClient client, string directory, Random chance, Action<string, EosException> failed)
{
    private const int MaxFiles = 60;

    private int _names;

    public Dictionary<string, byte[]> Files { get; } = [];

    /// <summary>Files whose change failed. They stay untouched and must be in the old or new state.</summary>
    public List<(FileState Before, FileState After)> InDoubt { get; } = [];

    public int Acknowledged { get; private set; }

    public async Task WorkAsync(CancellationToken end)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (!end.IsCancellationRequested && await pace.WaitForNextTickAsync(CancellationToken.None))
        {
            var (kind, before, after, run) = Choose();
            Files.Remove(before.Path);
            try
            {
                await run();
                Acknowledged++;
                if (after.Bytes is not null)
                    Files[after.Path] = after.Bytes;
            }
            catch (EosException failure)
            {
                InDoubt.Add((before, after));
                failed($"{kind} in {directory}", failure);
            }
        }
    }

    private (string Kind, FileState Before, FileState After, Func<Task> Run) Choose()
    {
        var fresh = $"{directory}{(chance.Next(2) == 0 ? "/sub" : "")}/f{++_names}";
        if (chance.Next(MaxFiles) >= Files.Count)
        {
            var size = chance.Next(4) switch
            {
                0 => chance.Next(1000, 60_000),
                1 => DiskInspector.UnpackedSize,
                _ => chance.Next(1000, 600_000),
            };
            var content = HttpFiles.Bytes(_names, size);
            return ("upload", new(fresh, null), new(fresh, content), () =>
                client.PutAsync(fresh, new MemoryStream(content))
            );
        }

        var (path, bytes) = Files.ElementAt(chance.Next(Files.Count));
        var before = new FileState(path, bytes);
        var at = chance.Next(bytes.Length - 500);
        var piece = HttpFiles.Bytes(_names, 500);
        return chance.Next(4) switch
        {
            0 => ("removal", before, new(path, null), () => client.RemoveAsync(path)),
            1 => ("rename", before, new(fresh, bytes), () => client.RenameAsync(path, fresh)),
            _ => ("update", before, new(path, [.. bytes[..at], .. piece, .. bytes[(at + piece.Length)..]]), () =>
                UpdateAsync(path, piece, at)
            ),
        };
    }

    private async Task UpdateAsync(string path, byte[] piece, int at)
    {
        await using var file = client.Open(path);
        await file.WriteAsync(piece, at);
        await file.SyncAsync();
    }

    /// <param name="Bytes">The contents, or null if the file does not exist.</param>
    internal sealed record FileState(string Path, byte[]? Bytes);
}
