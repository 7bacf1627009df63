using Amazon.Runtime;
using Amazon.S3;

namespace Eos.Tests.Support;

/// <summary>A MinIO or SeaweedFS server on loopback, as the source of an import.</summary>
internal sealed class RealS3Server : IAsyncDisposable
{
    public const string Id = "admin",
        Secret = "example-only";

    private readonly TemporaryFolder _folder = new();
    private readonly string _address;
    private System.Diagnostics.Process _process = null!;

    private RealS3Server(int port)
    {
        _address = $"127.0.0.1:{port}";
        Admin = new(_address, new BasicAWSCredentials(Id, Secret));
    }

    public S3User Admin { get; }

    public string Url => $"http://{_address}";

    /// <summary>The folder in which the server stores its buckets.</summary>
    public string Data => _folder.Of("data");

    private (string, string?)[] Variables =>
        [
            ("HOME", _folder.Path),
            ("no_proxy", "*"),
            ("AWS_ENDPOINT_URL_S3", Url),
            ("AWS_ACCESS_KEY_ID", Id),
            ("AWS_SECRET_ACCESS_KEY", Secret),
            ("AWS_SESSION_TOKEN", null),
            ("MC_HOST_old", $"http://{Id}:{Secret}@{_address}"),
            ("MC_UPDATE", "off"),
            ("MINIO_UPDATE", "off"),
            ("MINIO_BROWSER", "off"),
            ("MINIO_CALLHOME_ENABLE", "off"),
            ("MINIO_ROOT_USER", Id),
            ("MINIO_ROOT_PASSWORD", Secret),
        ];

    public static Task<RealS3Server> StartMinioAsync()
    {
        var server = new RealS3Server(FreePort.Take(1)[0]);
        return server.StartAsync("minio", ["server", "--quiet", "--address", server._address, server.Data]);
    }

    public static Task<RealS3Server> StartSeaweedAsync()
    {
        string[] services = ["s3", "master", "volume", "filer"];
        var ports = FreePort.Take(2 * services.Length);
        var server = new RealS3Server(ports[0]);
        return server.StartAsync(
            "weed",
            [
                .. "server -s3 -ip=127.0.0.1 -master.telemetry=false -s3.port.iceberg=0".Split(' '),
                .. "-master.volumeSizeLimitMB=64 -volume.max=100".Split(' '),
                $"-dir={server.Data}",
                .. services.Select((name, index) => $"-{name}.port={ports[2 * index]}"),
                .. services.Select((name, index) => $"-{name}.port.grpc={ports[(2 * index) + 1]}"),
            ]
        );
    }

    /// <summary>Runs a shell script in which <c>mc</c> knows this server as <c>old</c>.</summary>
    public async Task RunAsync(string script) =>
        (await Child.RunAsync("bash", ["-ec", $"cd; {script}"], Variables)).MustBe(Kernel.Errno.None, "");

    /// <summary>Runs <c>eos sync</c> with this server's address and key.</summary>
    public Task<Outcome> SyncAsync(EosProcess node, params string[] arguments) =>
        Child.RunAsync("eos-cli.dll", ["sync", .. arguments], [.. node.Client, .. Variables]);

    public async Task CreateVersionedAsync(string bucket)
    {
        await Admin.PutBucketAsync(bucket);
        await Admin.PutBucketVersioningAsync(
            new()
            {
                BucketName = bucket,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        Admin.Dispose();
        _folder.Dispose();
    }

    private async Task<RealS3Server> StartAsync(string program, string[] arguments)
    {
        Directory.CreateDirectory(Data);
        _process = Child.Start(program, arguments, Variables);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        try
        {
            await Eventually.Is(
                () => Record.ExceptionAsync(() => Admin.ListBucketsAsync()),
                failure => failure is null,
                $"{program} is ready"
            );
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }
}
