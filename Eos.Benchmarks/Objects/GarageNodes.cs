namespace Eos.Benchmarks;

/// <summary>
/// Runs three Garage nodes that fsync data and metadata. They keep three replicas, because with two Garage rejects
/// writes while a node is down.
/// </summary>
internal static class GarageNodes
{
    private const int Count = 3;

    /// <summary>Starts the nodes, or prints a notice and returns null if Garage is not installed.</summary>
    public static async Task<SmallServer?> StartAsync(string folder)
    {
        if (!ServerProcess.Exists("garage"))
        {
            Console.Error.WriteLine("skipping Garage: garage is not installed (conda-forge package garage)");
            return null;
        }

        var ports = ServerProcess.FreePorts(2 * Count);
        var files = Enumerable
            .Range(0, Count)
            .Select(i => Configure($"{folder}/{i}", ports[i], ports[Count + i]))
            .ToArray();
        var nodes = files.Select(file =>
            ServerProcess.Start(
                "env",
                Path.GetDirectoryName(file)!,
                "log",
                "RUST_LOG=warn",
                "garage",
                "-c",
                file,
                "server"
            )
        );
        var target = SmallServer.SignedAt(ports[0]);
        return await SmallServer.ReadyAsync(new("garage", target, target, [.. nodes]), () => JoinAsync(files));
    }

    private static async Task JoinAsync(string[] files)
    {
        foreach (var (zone, file) in files.Index())
        {
            await ServerProcess.UntilAsync(async () => (await RunAsync(file, "status")).Length > 0, "garage");
            var id = (await RunAsync(file, "node id -q")).Trim();
            await RunAsync(files[0], $"node connect {id}");
            await RunAsync(files[0], $"layout assign -z zone{zone} -c 100G {id[..16]}");
        }
        await RunAsync(files[0], "layout apply --version 1");
        await RunAsync(files[0], $"key import --yes -n bench {S3Client.KeyId} {S3Client.Secret}");
        await RunAsync(files[0], "bucket create bench");
        await RunAsync(files[0], "bucket allow --read --write --key bench bench");
    }

    private static Task<string> RunAsync(string file, string command) =>
        ServerProcess.RunAsync("garage", ["-c", file, .. command.Split(' ')]);

    /// <summary>Writes a node's configuration file and returns its path.</summary>
    private static string Configure(string folder, int s3Port, int rpcPort)
    {
        var file = Path.Combine(Directory.CreateDirectory(folder).FullName, "garage.toml");
        File.WriteAllText(
            file,
            $"""
            metadata_dir = "{folder}/meta"
            data_dir = "{folder}/data"
            metadata_fsync = true
            data_fsync = true
            db_engine = "lmdb"
            compression_level = "none"
            replication_factor = {Count}
            rpc_bind_addr = "127.0.0.1:{rpcPort}"
            rpc_public_addr = "127.0.0.1:{rpcPort}"
            rpc_secret = "{S3Client.Secret}"
            [s3_api]
            s3_region = "us-east-1"
            api_bind_addr = "127.0.0.1:{s3Port}"
            """
        );
        return file;
    }
}
