using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Amazon.Runtime;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>
/// Lets a check read the copies from the instance's S3 port, as their users will. It signs with a read-only key of
/// root, which exists only during the check.
/// </summary>
internal static class CopyEndpoint
{
    private const string Region = "us-east-1";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    /// <summary>Ends the key if the command is killed. It must outlast the check of a large server.</summary>
    private static readonly TimeSpan KeyLifetime = TimeSpan.FromDays(30);

    /// <exception cref="EosException">The key cannot be created, or no S3 port accepts it.</exception>
    public static async Task UseAsync(EosClient client, Func<S3Probe, Task> check, CancellationToken cancel)
    {
        var (id, secret) = (
            $"EOSCHECK{RandomNumberGenerator.GetHexString(12)}",
            RandomNumberGenerator.GetHexString(40)
        );
        var expires = (SystemClock.Instance.Now + KeyLifetime).Seconds.ToString(CultureInfo.InvariantCulture);
        await client.AdministerAsync(
            "s3",
            "key",
            ["add"],
            [new("id", id), new("secret", secret), new("read-only", ""), new("expires", expires)],
            cancel
        );
        try
        {
            await ConnectAsync(client, new(id, secret), check, cancel);
        }
        finally
        {
            await client.AdministerAsync("s3", "key", ["rm", id], [], CancellationToken.None);
        }
    }

    /// <summary>Runs the check against the first endpoint that responds.</summary>
    private static async Task ConnectAsync(
        EosClient client,
        BasicAWSCredentials key,
        Func<S3Probe, Task> check,
        CancellationToken cancel
    )
    {
        var nodes = (await client.AdministerAsync("console", "status", [], cancel: cancel)).Records;
        var endpoints =
            from node in nodes
            where node["state"] == "up"
            from url in (node["s3"] ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries)
            orderby url.StartsWith("http:", StringComparison.Ordinal)
            select (node, url);
        var errors = new List<string>();
        foreach (var (node, url) in endpoints)
        {
            using var authority = await FindAuthorityAsync(node, cancel);
            var factory = new S3HttpClientFactory(Timeout) { IsOwn = true, Authority = authority };
            using var s3 = S3Profile.CreateClient(url, Region, key, Timeout, factory);
            using var probe = new S3Probe(s3, cancel) { Origin = url };
            try
            {
                await probe.FindTextAsync(new("", "", ("max-buckets", "1")));
            }
            catch (EosException failure)
            {
                errors.Add(failure.Message);
                continue;
            }

            await check(probe);
            return;
        }

        throw new EosException(
            Errno.NotSupported,
            $"the check reads the copy from an S3 port, but {errors.FirstOrDefault("no node reports one")}"
        );
    }

    /// <summary>Returns the instance's own certificate authority, or null if it has none or does not send it.</summary>
    private static async Task<X509Certificate2?> FindAuthorityAsync(AdminRecord node, CancellationToken cancel)
    {
        if (node["authority"] is not { Length: > 0 } fingerprint || node["console"] is not { Length: > 0 } console)
            return null;
        try
        {
            var pem = await LoginClient.FetchAuthorityAsync(new(console), fingerprint, cancel);
            return pem.Length > 0 ? X509Certificate2.CreateFromPem(pem) : null;
        }
        catch (EosException)
        {
            return null; // The handshake then fails and is reported, unless the system trusts the authority.
        }
    }
}
