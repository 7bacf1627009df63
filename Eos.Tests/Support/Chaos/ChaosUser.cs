using Eos.Client;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Support.Chaos;

/// <summary>Writes, changes, renames and removes files in one tree, and remembers what was acknowledged.</summary>
internal sealed class ChaosUser(EosClient client, string directory, Random chance)
{
    private const int MostFiles = 60;

    private int _names;

    /// <summary>A file whose change has failed is left out: it may be either way.</summary>
    public Dictionary<string, byte[]> Files { get; } = [];

    public int Acknowledged { get; private set; }

    public int Failed { get; private set; }

    public async Task WorkAsync(CancellationToken end)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (!end.IsCancellationRequested && await pace.WaitForNextTickAsync(CancellationToken.None))
        {
            try
            {
                await ChangeAsync();
                Acknowledged++;
            }
            catch (EosException failure)
            {
                Console.WriteLine($"  a change has failed: {failure.Why}: {failure.Message}");
                Failed++;
            }
        }
    }

    private async Task ChangeAsync()
    {
        var fresh = $"{directory}{(chance.Next(2) == 0 ? "/sub" : "")}/f{++_names}";
        if (chance.Next(MostFiles) >= Files.Count)
        {
            var content = HttpFiles.Bytes(_names, chance.Next(1000, 600_000));
            await client.PutAsync(fresh, new MemoryStream(content));
            Files[fresh] = content;
            return;
        }

        var path = Files.Keys.ElementAt(chance.Next(Files.Count));
        Files.Remove(path, out var bytes);
        switch (chance.Next(4))
        {
            case 0:
                await client.RemoveAsync(path);
                break;
            case 1:
                await client.RenameAsync(path, fresh);
                Files[fresh] = bytes!;
                break;
            default:
                Files[path] = await UpdateAsync(path, bytes!);
                break;
        }
    }

    private async Task<byte[]> UpdateAsync(string path, byte[] bytes)
    {
        var at = chance.Next(bytes.Length - 500);
        var piece = HttpFiles.Bytes(_names, 500);
        await using var file = client.Open(path);
        await file.WriteAsync(piece, at);
        await file.SyncAsync();
        piece.CopyTo(bytes, at);
        return bytes;
    }
}
