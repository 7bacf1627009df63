namespace Eos.Benchmarks;

/// <summary>Local MinIO nodes that accept the access key of <see cref="S3Client"/>.</summary>
/// <param name="Port">The port of the first node.</param>
internal sealed record MinioNodes(int Port, ServerProcess[] Processes) : IAsyncDisposable
{
    public static string DriveOf(string folder, int drive) => Path.Combine(folder, $"drive{drive}");

    /// <summary>Starts nodes with one third parity. Prints a notice and returns null if MinIO is missing.</summary>
    public static MinioNodes? Start(string folder, int nodes, int drives)
    {
        if (!ServerProcess.Exists("minio"))
        {
            Console.Error.WriteLine("skipping MinIO: minio is not installed (conda-forge package minio-server)");
            return null;
        }

        // In a container, MinIO nodes reject each other's loopback addresses.
        var address = nodes > 1 ? Environment.GetEnvironmentVariable("EOS_BENCH_ADDRESS") : null;
        var (host, bind) = address is null ? ("127.0.0.1", "127.0.0.1") : (address, "");
        var ports = ServerProcess.FreePorts(nodes);
        string[] command =
        [
            "MINIO_UPDATE=off",
            "MINIO_CALLHOME_ENABLE=off",
            "MINIO_BROWSER=off",
            $"MINIO_CI_CD={(nodes > 1 ? "on" : "")}", // Allows drives on the root disk.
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
