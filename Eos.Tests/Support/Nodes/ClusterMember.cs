using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Eos.Hosting;

namespace Eos.Tests.Support;

/// <summary>A member of an application's cluster, for tests that run each member on a machine of its own.</summary>
internal static class ClusterMember
{
    private const int Port = 4051;

    /// <summary>Runs a member with an Eos node until the process is ended.</summary>
    /// <param name="store">Either "raft", or the file of a shared database.</param>
    public static async Task ServeAsync(string host, string seed, string folder, string store)
    {
        await using var application = await Application.StartAsync(akka =>
            Join(akka, host, seed, "storage")
                .AddHocon(SqlitePlugins.Hocon(store), HoconAddMode.Prepend)
                .AddHocon("eos.http.fst-port = 8001", HoconAddMode.Prepend)
                .WithEos(folder, eos =>
                {
                    eos.Role = "storage";
                    eos.HttpPort = 8000;
                    eos.SocketPath = Path.Combine(folder, "socket");
                    if (store == "raft")
                        eos.UseRaft(voters: 1);
                    else
                        eos.Shared = new(
                            "akka.persistence.journal.sql",
                            "akka.persistence.snapshot-store.sql",
                            new('s', 32)
                        );
                })
        );
        await application.System.WhenTerminated;
    }

    /// <summary>Stores a large file through a member without a node, and checks its contents.</summary>
    public static async Task WriteByProxyAsync(string host, string seed, string path)
    {
        await using var application = await Application.StartAsync(akka =>
            Join(akka, host, seed).WithEosProxy("storage")
        );
        var text = new string('x', 3 << 20);
        await Application.WriteTextAsync(application.Files, path, text);
        Assert.Equal(text, await Application.ReadTextAsync(application.Files, path));
    }

    private static AkkaConfigurationBuilder Join(
        AkkaConfigurationBuilder akka,
        string host,
        string seed,
        params string[] roles
    ) =>
        Application
            .Joinable(akka)
            .WithRemoting(host, Port)
            .WithClustering(
                new ClusterOptions { Roles = roles, SeedNodes = [$"akka.tcp://application@{seed}:{Port}"] }
            );
}
