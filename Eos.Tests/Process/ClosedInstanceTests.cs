using System.Globalization;
using System.Runtime.Versioning;
using Eos.Client;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests how the data folder and the Redis port of an instance are protected.</summary>
[SupportedOSPlatform("linux")]
public sealed class ClosedInstanceTests
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    [Fact]
    public async Task A_new_instance_requires_the_Redis_password_from_its_keytab_even_locally()
    {
        await using var node = new EosProcess();
        await node.StartAsync();

        Assert.Equal(OwnerOnly, File.GetUnixFileMode(node.Data));
        await AssertRequiresPasswordAsync(node, Keytab.Read(node.Keytab).GetString("eos.resp.password"));
    }

    [Fact]
    public async Task An_existing_instance_needs_no_Redis_password_until_the_command_that_health_names_has_run()
    {
        await using var node = new EosProcess();
        Directory.CreateDirectory(node.Data, (UnixFileMode)0x1ed);
        var password = new string('p', 32);
        Keytab.OpenOrCreate(node.Keytab);
        await File.AppendAllTextAsync(node.Keytab, $"eos.resp.password = {password}\n");
        await node.StartAsync();

        Assert.Equal(OwnerOnly, File.GetUnixFileMode(node.Data));
        using var earlier = await ConnectAsync(node);
        Assert.Equal("+OK", await earlier.AskAsync("set a b"));
        var health = await Eventually.Is(
            () => node.CliAsync("health"),
            outcome => outcome.Output.Contains("the Redis port of node1", StringComparison.Ordinal),
            "health warns"
        );

        Assert.Contains("Run 'eos network protect-redis'.", health.Output);
        (await node.CliAsync("network", "protect-redis")).MustBe(Errno.None, "success");
        Assert.True(await earlier.IsClosedAsync());
        await AssertRequiresPasswordAsync(node, password);

        (await node.CliAsync("config", "reset")).MustBe(Errno.None, "");
        await node.KillAsync();
        await node.StartAsync();
        await AssertRequiresPasswordAsync(node, password);
    }

    private static async Task AssertRequiresPasswordAsync(EosProcess node, string password)
    {
        using var redis = await ConnectAsync(node);
        Assert.StartsWith("-NOAUTH", await redis.AskAsync("raft-remove-member 127.0.0.1:1"));
        Assert.Equal("+OK", await redis.AskAsync($"auth {password}"));
        Assert.Equal("+OK", await redis.AskAsync("set a b"));

        var health = await node.CliAsync("health");
        health.MustBe(Errno.None, "health: OK");
        Assert.DoesNotContain("Redis", health.Output);
    }

    private static Task<RespClient> ConnectAsync(EosProcess node) =>
        RespClient.ConnectAsync(int.Parse(node.Status.Values["redis"].Split(':')[^1], CultureInfo.InvariantCulture));
}
