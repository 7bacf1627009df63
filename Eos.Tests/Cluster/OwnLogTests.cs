using Akka.Actor;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Tests a node that restarts while its previous incarnation is still closing its files.</summary>
public sealed class OwnLogTests
{
    [Fact]
    public async Task A_member_waits_until_the_previous_run_releases_the_log()
    {
        using var folder = new TemporaryFolder();
        var file = Path.Combine(Directory.CreateDirectory(folder.Of("main")).FullName, "log.db");
        var earlier = SqliteFile.Open(file, create: true, TimeSpan.Zero);
        earlier.Run("BEGIN EXCLUSIVE");
        var system = ActorSystem.Create("eos", Loopback.At(FreePort.Take(1)[0], "eos.raft.log.lock-wait = 20ms"));
        try
        {
            var waits = 0;
            var started = await QdbMember
                .StartAsync(
                    system,
                    folder.Path,
                    new PeerCard(MemberEndpoints.None, "test"),
                    _ => { },
                    refused =>
                    {
                        Assert.Contains("in use", refused.What, StringComparison.Ordinal);
                        if (++waits == 3)
                            earlier.Dispose();
                    }
                )
                .WaitAsync(Eventually.Timeout);
            Assert.Equal(3, waits);
            await Eventually.Is(
                () => started.Member.Ask<MemberStatus>(new DescribeMember(), Eventually.Timeout),
                m => m.Leadership.Serves,
                "it leads"
            );
        }
        finally
        {
            await system.Terminate();
        }
    }
}
