using System.Net;
using Akka.Actor;
using Akka.Hosting;
using Akka.Remote.Hosting;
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
    [InlineData("eos.remoting.key = \"\"", false)]
    [InlineData("eos.remoting.key = \"a key that the other actor system lacks\"", false)]
    [InlineData("akka.remote.dot-netty.tcp { hostname = \"127.0.0.1\", port = 0 }", true)]
    public async Task An_actor_system_without_a_key_can_connect_only_to_remoting_that_the_application_has_set_up(
        string settings,
        bool isOpen
    )
    {
        await using var application = await StartAsync(akka =>
            akka.AddHocon(settings, HoconAddMode.Prepend).WithEos(_folder.Of("data"))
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
        var failure = await Record.ExceptionAsync(() => gateway.ResolveOne(TimeSpan.FromSeconds(isOpen ? 60 : 3)));

        Assert.Equal(isOpen ? null : typeof(ActorNotFoundException), failure?.GetType());
        Assert.Equal(!isOpen, ApplicationRemoting.IsProtected(application.System.Settings.Config));
        await other.Terminate();
    }

    [Fact]
    public async Task A_key_protects_remoting_that_the_application_has_set_up_if_it_is_long_enough()
    {
        var data = _folder.Of("data");
        Assert.Contains("32 characters", await RefusalAsync(akka => akka.WithEosRemotingKey("short").WithEos(data)));

        await using var application = await StartAsync(akka =>
            Joinable(akka).WithRemoting("127.0.0.1", 0).WithEos(data)
        );

        Assert.True(ApplicationRemoting.IsProtected(application.System.Settings.Config));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("require-mutual-authentication = off", false)]
    [InlineData("suppress-validation = on", false)]
    public async Task The_TLS_of_Akka_is_kept_and_protects_the_port_only_if_it_verifies_clients(
        string setting,
        bool isProtected
    )
    {
        var certificate = OwnCertificate.Write(_folder).Pkcs12;
        var hocon = $$"""
            akka.remote.dot-netty.tcp {
              enable-ssl = on
              ssl {
                certificate { path = "{{certificate}}", password = {{OwnCertificate.Password}} }
                {{setting}}
              }
            }
            """;

        await using var application = await StartAsync(akka =>
            akka.WithEos(_folder.Of("data")).AddHocon(hocon, HoconAddMode.Prepend)
        );

        await application.Files.StatAsync("/eos/dev");
        Assert.Equal("akka.ssl.tcp", Akka.Cluster.Cluster.Get(application.System).SelfAddress.Protocol);
        Assert.Equal(isProtected, ApplicationRemoting.IsProtected(application.System.Settings.Config));
    }

    [Fact]
    public async Task A_node_stops_if_a_member_of_its_cluster_has_created_another_instance_meanwhile()
    {
        await using (var first = await StartAsync(akka => Storage(akka, "first")))
            await WriteTextAsync(first.Files, "/eos/dev/file", "hello");
        await using (var second = await StartAsync(akka => Storage(Joinable(akka), "second")))
        {
            await using var returned = await StartAsync(akka => Storage(Join(akka, second), "first"));
            await returned.System.WhenTerminated.WaitAsync(Eventually.Timeout);
            var error = await Assert.ThrowsAsync<EosException>(() => returned.Files.StatAsync("/eos/dev"));
            Assert.Contains("belongs to another instance", error.Message);
        }

        await using var again = await StartAsync(akka => Storage(akka, "first"));
        Assert.Equal("hello", await ReadTextAsync(again.Files, "/eos/dev/file"));

        void Storage(AkkaConfigurationBuilder akka, string node) =>
            akka.WithEos(_folder.Of(node), eos => eos.UseRaft(1));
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
