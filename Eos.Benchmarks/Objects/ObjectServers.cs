namespace Eos.Benchmarks;

/// <summary>A local S3 server that accepts the access key of <see cref="S3Client"/>.</summary>
internal sealed record ObjectServer(string Name, int Port, IAsyncDisposable Processes) : IAsyncDisposable
{
    public S3Client Client { get; } = new(Port);

    public static async Task<ObjectServer> StartEosAsync(string folder)
    {
        var port = ServerProcess.FreePorts(1)[0];
        string[] others = ["http.mgm-port", "http.fst-port", "resp.port", "root.port", "root.fst-port", "dav.port"];
        var nodes = await HostNodes.StartAsync(folder, 1, "qdb,mgm,fst", _ =>
            [$"eos.s3.port={port}", .. others.Select(key => $"eos.{key}=0")]
        );
        var server = new ObjectServer("eos", port, nodes);
        await using var client = nodes.Connect();
        await client.AdministerAsync("s3", "key", ["add"], [new("id", S3Client.KeyId), new("secret", S3Client.Secret)]);
        return await server.ReadyAsync();
    }

    /// <summary>Starts MinIO, or prints a notice and returns null if it is not installed.</summary>
    public static async Task<ObjectServer?> StartMinioAsync(string folder, int nodes = 1) =>
        MinioNodes.Start(folder, nodes, nodes) is { } minio
            ? await new ObjectServer("minio", minio.Port, minio).ReadyAsync()
            : null;

    public ValueTask DisposeAsync()
    {
        Client.Dispose();
        return Processes.DisposeAsync();
    }

    public async Task<ObjectServer> ReadyAsync()
    {
        await ServerProcess.UntilAsync(
            async () =>
            {
                try
                {
                    await Client.PutAsync("/bench", []);
                    await Client.PutAsync("/bench/first", [1]);
                    return true;
                }
                catch (HttpRequestException)
                {
                    return false;
                }
            },
            Name
        );
        return this;
    }
}
