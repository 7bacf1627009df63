namespace Eos.Benchmarks;

/// <summary>A bucket that real programs reach by TLS, and the processes that serve it.</summary>
/// <param name="Variables">The environment that gives a client the endpoint, the key and the CA certificate.</param>
internal sealed record TlsBucket(string[] Variables, IReadOnlyList<ServerProcess> Servers)
{
    public const string Url = "s3://bench";

    private ExternalCommand S5cmd => new(ExternalCommand.FindInstalled("s3-clients/bin/s5cmd"), Variables);

    /// <param name="key">The access key, as environment variables.</param>
    public static async Task<TlsBucket> CreateAsync(
        int port,
        string authority,
        string[] key,
        IReadOnlyList<ServerProcess> servers
    )
    {
        string[] variables =
        [
            .. key,
            $"AWS_ENDPOINT_URL=https://127.0.0.1:{port}",
            $"S3_ENDPOINT_URL=https://127.0.0.1:{port}",
            $"AWS_CA_BUNDLE={authority}",
            $"SSL_CERT_FILE={authority}",
            "AWS_REGION=us-east-1",
            "AWS_EC2_METADATA_DISABLED=true",
        ];
        var bucket = new TlsBucket(variables, servers);
        await bucket.S5cmd.RetryAsync("mb", Url);
        return bucket;
    }

    /// <summary>Copies the contents of a folder or a prefix, in parts of 8 MiB like the AWS CLI.</summary>
    public Task CopyAsync(string from, string to) =>
        S5cmd.RunAsync(["--log=error", "--numworkers=16", "cp", "--part-size=8", $"{from}/*", $"{to}/"]);
}
