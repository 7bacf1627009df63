using System.Diagnostics;

namespace Eos.Benchmarks;

/// <summary>Measures healing on three MinIO nodes with two drives each and 4+2 erasure coding.</summary>
internal sealed class MinioHealing(string folder, MinioNodes nodes) : IAsyncDisposable
{
    private const int Nodes = 3;

    private readonly S3Client _client = new(nodes.Port);

    /// <summary>Starts the nodes, or prints a notice and returns null if MinIO is not installed.</summary>
    public static MinioHealing? Start(string folder) =>
        MinioNodes.Start(folder, Nodes, 2 * Nodes) is { } started ? new(folder, started) : null;

    /// <summary>Deletes the objects from some drives and heals them. The first call uploads the objects.</summary>
    /// <returns>The time until all shards are restored, in seconds.</returns>
    public async Task<double> MeasureAsync(int count, byte[] bytes, int lostDrives)
    {
        if (!Directory.Exists($"{DriveOf(0)}/heal"))
            await FillAsync(count, bytes);

        var lost = Enumerable
            .Range(0, lostDrives * count)
            .Select(i => $"{DriveOf(i / count)}/heal/f{i % count}")
            .ToList();
        lost.ForEach(shard => Directory.Delete(shard, recursive: true));

        using var options = new StringContent("""{"recursive":true,"scanMode":1}""");
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(30));
        using var started = await _client.SendAsync(
            HttpMethod.Post,
            "/minio/admin/v3/heal/heal",
            "forceStart=true",
            options
        );
        var clock = Stopwatch.StartNew();
        while (!lost.TrueForAll(shard => File.Exists($"{shard}/xl.meta")))
            await pace.WaitForNextTickAsync(limit.Token);
        return clock.Elapsed.TotalSeconds;
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await nodes.DisposeAsync();
    }

    private string DriveOf(int index) => MinioNodes.DriveOf(folder, index);

    private async Task FillAsync(int count, byte[] bytes)
    {
        await ServerProcess.UntilAsync(() => TryPutAsync("/heal"), "MinIO");

        // Wait for all drives: MinIO adds parity to objects that are stored while a drive is missing.
        await ServerProcess.UntilAsync(
            async () =>
                await TryPutAsync("/heal/first")
                && Enumerable.Range(0, 2 * Nodes).All(i => Directory.Exists($"{DriveOf(i)}/heal/first")),
            "all MinIO drives"
        );
        for (var i = 0; i < count; i++)
            await _client.PutAsync($"/heal/f{i}", bytes);
    }

    private async Task<bool> TryPutAsync(string path)
    {
        try
        {
            await _client.PutAsync(path, []);
            return true;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
