using System.Text;

namespace Eos.Benchmarks;

/// <summary>A server under test. It acknowledges a write only when the data and the name are on disk.</summary>
/// <param name="Signed">The S3 endpoint, or null if S3 is not measured.</param>
internal sealed record SmallServer(string Name, HttpTarget Plain, HttpTarget? Signed, IAsyncDisposable[] Processes)
    : IAsyncDisposable
{
    public const string OtherBuild = "other build";

    public const string Folder = "/eos/dev/small";

    /// <summary>Starts Eos. With several nodes, files have two replicas and all clients use the first node.</summary>
    /// <param name="portOf">Returns a node's port for a setting such as <c>resp.port</c>, or 0 for any.</param>
    public static async Task<SmallServer> StartEosAsync(
        string folder,
        int count,
        string? program = null,
        Func<int, string, int>? portOf = null
    )
    {
        var (dav, s3) = (ServerProcess.FreePorts(count), ServerProcess.FreePorts(count));
        string[] others = ["http.mgm-port", "http.fst-port", "resp.port", "root.port", "root.fst-port"];
        var nodes = await HostNodes.StartAsync(
            folder,
            count,
            "qdb,mgm,fst",
            node =>
                [
                    $"eos.dav.port={dav[node]}",
                    $"eos.s3.port={s3[node]}",
                    .. others.Select(key => $"eos.{key}={portOf?.Invoke(node, key) ?? 0}"),
                ],
            program
        );
        var plain = new HttpTarget(dav[0], Folder) { Token = await IssueTokenAsync(nodes) };
        return await ReadyAsync(
            new(program is not null ? OtherBuild : "eos", plain, SignedAt(s3[0]), [nodes]),
            async () =>
            {
                await using var client = nodes.Connect();
                await ServerProcess.UntilAsync(
                    async () => (await client.FilesystemsAsync()).Rows.Length == count,
                    "the filesystems"
                );
                await client.MakeDirectoryAsync(Folder, parents: true, mode: 0x1ff);
                await client.AdministerAsync(
                    "s3",
                    "key",
                    ["add"],
                    [new("id", S3Client.KeyId), new("secret", S3Client.Secret)]
                );
                using var signed = new S3Client(s3[0]);
                await signed.PutAsync("/bench", []);
                foreach (var directory in (string[])[Folder, "/eos/dev/s3/bench"])
                    await client.SetAttributesAsync(
                        directory,
                        [new("sys.forced.layout", "replica"), new("sys.forced.nstripes", count == 1 ? "1" : "2")]
                    );
            }
        );
    }

    /// <summary>Starts MinIO with a policy that allows unsigned requests. Returns null if it is missing.</summary>
    public static async Task<SmallServer?> StartMinioAsync(string folder, int nodes = 1)
    {
        if (await ObjectServer.StartMinioAsync(folder, nodes) is not { } minio)
            return null;
        const string policy = """
            {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*",
            "Action": ["s3:GetObject", "s3:PutObject"], "Resource": "arn:aws:s3:::bench/plain/*"}]}
            """;
        var port = minio.Client.Port;
        return await ReadyAsync(new("minio", new(port, "/bench/plain"), SignedAt(port), [minio]), async () =>
        {
            using var body = new ByteArrayContent(Encoding.ASCII.GetBytes(policy));
            (await minio.Client.SendAsync(HttpMethod.Put, "/bench", "policy=", body)).Dispose();
        });
    }

    /// <summary>
    /// Starts SeaweedFS, or returns null if it is not installed. Its filer syncs data on request but never its own
    /// metadata store, so the metadata is kept in a Redis server that syncs.
    /// </summary>
    public static async Task<SmallServer?> StartSeaweedAsync(string folder)
    {
        if (!ServerProcess.Exists("weed"))
        {
            Console.Error.WriteLine("skipping SeaweedFS: weed is not installed (conda-forge package seaweedfs)");
            return null;
        }
        if (await RedisServer.StartAsync(folder) is not { } redis)
            return null;

        var store = $"[redis2]\nenabled = true\naddress = \"127.0.0.1:{redis.Port}\"\n";
        await File.WriteAllTextAsync(Path.Combine(folder, "filer.toml"), store);
        var ports = ServerProcess.FreePorts(6);
        var roles = ((string[])["master", "volume", "filer"]).SelectMany(
            (role, i) => (string[])[$"-{role}.port={ports[2 * i]}", $"-{role}.port.grpc={ports[(2 * i) + 1]}"]
        );
        string[] args = ["server", "-filer", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false"];
        string[] room = [$"-dir={folder}", "-master.volumeSizeLimitMB=1024", "-volume.max=16"];
        var weed = ServerProcess.Start("weed", folder, "weed.log", [.. args, .. room, .. roles]);
        return await ReadyAsync(
            new("seaweedfs", new(ports[4], "/bench") { PutQuery = "?fsync=true" }, null, [weed, redis]),
            () => Task.CompletedTask
        );
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in Processes)
            await process.DisposeAsync();
    }

    public static HttpTarget SignedAt(int port) => new(port, "/bench") { IsSigned = true };

    /// <summary>Prepares a server and waits until uploads succeed. SeaweedFS may reject the first ones.</summary>
    public static async Task<SmallServer> ReadyAsync(SmallServer server, Func<Task> prepare)
    {
        try
        {
            await prepare();
            await ServerProcess.UntilAsync(() => Task.FromResult(AcceptsUploads(server.Plain)), server.Name);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns a token for writing anywhere in <c>/eos/dev</c>. Stops the nodes if that fails.</summary>
    private static async Task<string> IssueTokenAsync(HostNodes nodes)
    {
        try
        {
            await using var client = nodes.Connect();
            await client.StatAsync("/eos/dev");
            var expires = DateTimeOffset.UtcNow.AddDays(1).ToUnixTimeSeconds();
            var issued = await client.AdministerAsync(
                "token",
                "",
                [],
                [new("path", "/eos/dev/"), new("tree", ""), new("permission", "rwx"), new("expires", $"{expires}")]
            );
            return issued.Lines.Single();
        }
        catch
        {
            await nodes.DisposeAsync();
            throw;
        }
    }

    private static bool AcceptsUploads(HttpTarget target)
    {
        try
        {
            return SmallLoad.Put(target, "first-", 16, TimeSpan.FromSeconds(0.5)).Count > 0;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
