using System.Net;
using Akka.Actor;
using Eos.Hosting;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.Application;

namespace Eos.Tests.Cluster;

/// <summary>Tests whom an embedded node serves if the application sets no option.</summary>
public sealed class EmbeddedAccessTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Another_actor_system_can_connect_only_if_the_application_sets_an_address(bool hasAddress)
    {
        await using var application = await StartAsync(akka =>
            (hasAddress ? Joinable(akka) : akka).WithEos(_folder.Of("data"))
        );
        await application.Files.StatAsync("/eos/dev");
        using var other = ActorSystem.Create(
            "other",
            """
            akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            """
        );

        var gateway = other.ActorSelection($"{Akka.Cluster.Cluster.Get(application.System).SelfAddress}/user/gateway");
        var failure = await Record.ExceptionAsync(() => gateway.ResolveOne(TimeSpan.FromSeconds(hasAddress ? 60 : 3)));

        Assert.Equal(hasAddress ? null : typeof(ActorNotFoundException), failure?.GetType());
        await other.Terminate();
    }

    [Fact]
    public async Task Only_root_can_write_the_top_directory_and_HTTP_needs_credentials()
    {
        var options = new EosOptions(_folder.Of("data")) { HttpPort = 0 };
        using var system = ActorSystem.Create("application", EmbeddedNode.Configuration(options));
        var node = await EmbeddedNode.StartAsync(system, options);
        await WriteTextAsync(node.Client, "/eos/dev/file", "hello");
        var token = await RunAsync(node.Client, "token --path /eos/dev/ --tree --expires 1d");
        using var http = OwnHttp.Client($"http://127.0.0.1:{node.Ports.Mgm}");

        var user = node.Client.As(new(4001, 4001, "user", "localhost", "test"));
        var denied = await Assert.ThrowsAsync<EosException>(() => user.MakeDirectoryAsync("/eos/dev/own"));
        Assert.Equal(Errno.NotPermitted, denied.Why);
        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync("/eos/dev/file")).StatusCode);
        Assert.Equal("hello", await http.GetStringAsync($"/eos/dev/file?authz={token}"));
        await system.Terminate();
    }
}
