using System.Text.RegularExpressions;
using Akka.Actor;
using Amazon.Runtime;
using Amazon.S3.Model;
using Eos.Hosting;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Tests with an S3 client which keys of a DeleteObjects the endpoint removes together.</summary>
public sealed class EmbeddedRemovalTests : IAsyncLifetime, IDisposable
{
    private const string B = "bucket";

    private readonly TemporaryFolder _folder = new();
    private ActorSystem _system = null!;
    private EmbeddedNode _node = null!;
    private S3User _owner = null!;

    public async Task InitializeAsync()
    {
        var options = new EosOptions(_folder.Of("data")) { S3Port = 0 };
        var configuration = EmbeddedNode.Configuration(options).WithFallback("akka.loglevel = WARNING");
        _system = ActorSystem.Create("application", configuration);
        _node = await EmbeddedNode.StartAsync(_system, options);
        _owner = await CreateUserAsync("--user 2001 --group 2001");
        await _owner.PutBucketAsync(B);
    }

    public Task DisposeAsync() => _system.Terminate();

    public void Dispose()
    {
        _owner.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Plain_keys_share_requests_and_a_key_with_a_condition_has_its_own()
    {
        var keys = Enumerable.Range(0, 150).Select(n => $"c/{n % 3}/{n}").ToList();
        await PutAsync([.. keys, "kept"]);

        var (errors, requests) = await DeleteAsync(
            _owner,
            [.. keys.Select(Key), Key(keys[0]), Key("missing/key"), new() { Key = "kept", ETag = "\"other\"" }]
        );

        Assert.Equal(("kept", 2), (errors, requests));
        Assert.Equal(["kept"], await _owner.KeysAsync(B));
        Assert.DoesNotContain($"{B}/c", await Application.RunAsync(_node.Client, $"find /eos/dev/s3/{B}"));
    }

    [Theory]
    [InlineData("open/1 open/2 open/denied closed open/3", 3)]
    [InlineData("closed open/1 open/2 open/denied open/3", 6)]
    [InlineData("open/denied open/1 open/2 closed open/3", 6)]
    public async Task A_policy_decides_on_each_key(string names, int requests)
    {
        using var guest = await CreateUserAsync("--user 2002 --group 2002");
        await Application.RunAsync(_node.Client, "s3 public on");
        await PutAsync(names.Split(' '));
        await _owner.PutBucketPolicyAsync(
            B,
            $$"""
            {"Version": "2012-10-17", "Statement": [
            {"Effect": "Allow", "Principal": "*", "Action": "s3:DeleteObject", "Resource": "arn:aws:s3:::{{B}}/open/*"},
            {"Effect": "Deny", "Principal": "*", "Action": "s3:Delete*", "Resource": "arn:aws:s3:::{{B}}/*denied"}]}
            """
        );

        Assert.Equal(("closed open/denied", requests), await DeleteAsync(guest, [.. names.Split(' ').Select(Key)]));

        Assert.Equal(["closed", "open/denied"], await _owner.KeysAsync(B));
        Assert.Equal("open/denied", (await DeleteAsync(_owner, [Key("closed"), Key("open/denied")])).Errors);
        Assert.Equal(["open/denied"], await _owner.KeysAsync(B));
    }

    [Fact]
    public async Task A_limited_access_key_and_a_stranger_remove_nothing_else()
    {
        using var limited = await CreateUserAsync($"--user 2001 --group 2001 --bucket {B} --prefix in/");
        using var stranger = await CreateUserAsync("--user 2002 --group 2002");
        await PutAsync(["in/1", "in/2", "out"]);
        await Application.RunAsync(_node.Client, $"chmod 755 /eos/dev/s3/{B}");

        Assert.Equal("in/1 out", (await DeleteAsync(stranger, [Key("in/1"), Key("out")])).Errors);
        Assert.Equal(("out", 1), await DeleteAsync(limited, [Key("out"), Key("in/1"), Key("in/2")]));

        Assert.Equal(["out"], await _owner.KeysAsync(B));
    }

    private static KeyVersion Key(string key) => new() { Key = key };

    private Task PutAsync(string[] keys) =>
        Parallel.ForEachAsync(keys, async (key, _) => await _owner.PutAsync(B, key, key));

    private async Task<S3User> CreateUserAsync(string options)
    {
        var key = Regex.Matches(await Application.RunAsync(_node.Client, $"s3 key add {options}"), @"AWS_\w+=(\S+)");
        var credentials = new BasicAWSCredentials(key[0].Groups[1].Value, key[1].Groups[1].Value);
        return new($"127.0.0.1:{_node.Ports.S3}", credentials);
    }

    /// <returns>The keys that were rejected, and the number of removal requests that the gateway received.</returns>
    private async Task<(string Errors, int Requests)> DeleteAsync(S3User user, List<KeyVersion> keys)
    {
        var before = await CountRemovalsAsync();
        DeleteObjectsResponse response;
        try
        {
            response = await user.DeleteObjectsAsync(new() { BucketName = B, Objects = keys });
        }
        catch (Amazon.S3.DeleteObjectsException failure)
        {
            response = failure.Response;
        }

        var errors = (response.DeleteErrors ?? []).Select(error => error.Key).Order(StringComparer.Ordinal).ToList();
        Assert.Equal(keys.Count, errors.Count + (response.DeletedObjects?.Count ?? 0));
        return (string.Join(' ', errors), await CountRemovalsAsync() - before);
    }

    private async Task<int> CountRemovalsAsync()
    {
        var total = Regex.Match(await Application.RunAsync(_node.Client, "ns stat -m"), @"cmd=Rm total=(\d+)");
        return total.Success ? int.Parse(total.Groups[1].ValueSpan, provider: null) : 0;
    }
}
