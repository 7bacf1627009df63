namespace Eos.Benchmarks;

/// <summary>Nodes of MinIO on this machine that know the key of <see cref="S3Client"/>.</summary>
/// <param name="Port">Of the first node.</param>
internal sealed record MinioNodes(int Port, ServerProcess[] Processes) : IAsyncDisposable
{
    public static string DriveOf(string folder, int drive) => Path.Combine(folder, $"drive{drive}");

    /// <summary>A third of the drives hold parity. Null, with a line on standard error: it is not installed.</summary>
    public static MinioNodes? Start(string folder, int nodes, int drives)
    {
        if (!ServerProcess.Exists("minio"))
        {
            Console.Error.WriteLine("MinIO is left out: needs minio (conda-forge package minio-server)");
            return null;
        }

        // In a container, MinIO's nodes refuse each other's loopback addresses.
        var address = nodes > 1 ? Environment.GetEnvironmentVariable("EOS_BENCH_ADDRESS") : null;
        var (host, bind) = address is null ? ("127.0.0.1", "127.0.0.1") : (address, "");
        var ports = ServerProcess.FreePorts(nodes);
        string[] command =
        [
            "MINIO_UPDATE=off",
            "MINIO_CALLHOME_ENABLE=off",
            "MINIO_BROWSER=off",
            $"MINIO_CI_CD={(nodes > 1 ? "on" : "")}", // The drives may be on the root disk.
            $"MINIO_STORAGE_CLASS_STANDARD=EC:{drives / 3}",
            $"MINIO_ROOT_USER={S3Client.KeyId}",
            $"MINIO_ROOT_PASSWORD={S3Client.Secret}",
            $"HOME={folder}",
            "minio",
            "server",
        ];
        var paths = Enumerable
            .Range(0, drives)
            .Select(i => (nodes > 1 ? $"http://{host}:{ports[i % nodes]}" : "") + DriveOf(folder, i));
        return new(
            ports[0],
            Array.ConvertAll(ports, port =>
                ServerProcess.Start("env", folder, $"{port}.log", [.. command, "--address", $"{bind}:{port}", .. paths])
            )
        );
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in Processes)
            await process.DisposeAsync();
    }
}
