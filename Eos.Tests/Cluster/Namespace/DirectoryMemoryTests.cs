using Akka.Actor;
using Akka.Cluster.Sharding;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Tests which directories are passivated when those of a node exceed their memory limit.</summary>
public sealed class DirectoryMemoryTests() : ActorTest(FusedDisk.Config)
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);

    [Fact]
    public void The_least_recently_used_directories_are_passivated_until_usage_is_below_the_limit()
    {
        var keeper = Sys.ActorOf(DirectoryMemory.Props(1000));
        var directories = Enumerable.Range(0, 4).Select(i => CreateTestProbe($"d{i}")).ToList();
        foreach (var directory in directories)
            keeper.Tell(new DirectoryMemory.Uses(240), directory.Ref);
        keeper.Tell(new DirectoryMemory.Uses(240), directories[0].Ref);
        Assert.Equal(new DirectoryMemory.MemorySeen(1000, 960, 4, 0), ReadUsage(keeper));

        keeper.Tell(new DirectoryMemory.Uses(400), directories[3].Ref);
        directories[1].ExpectMsg<DirectoryMemory.Sleep>(Soon);
        Assert.Equal(new DirectoryMemory.MemorySeen(1000, 880, 3, 1), ReadUsage(keeper));

        Sys.Stop(directories[2].Ref);
        AwaitAssert(() => Assert.Equal(new DirectoryMemory.MemorySeen(1000, 640, 2, 1), ReadUsage(keeper)), Soon);
    }

    [Fact]
    public void A_directory_that_receives_Sleep_asks_its_shard_to_passivate_it()
    {
        new FusedDisk(new Random(1)).In(Sys);
        var parts = new DirectoryParts(
            () => ActorRefs.Nobody,
            ActorRefs.Nobody,
            DirectoryModel.Settings,
            SystemClock.Instance,
            () => true
        )
        {
            Pages = new FusedPages(Sys),
            Memory = (TestActor, TimeSpan.FromMilliseconds(1)),
        };
        Sys.ActorOf(Props.Create(() => new Shard(TestActor, parts)));
        ExpectMsg<DirectoryMemory.Uses>(Soon);
        LastSender.Tell(new DirectoryMemory.Sleep());
        Assert.IsType<DirectoryProtocol.Stop>(ExpectMsg<Passivate>(Soon).StopMessage);
    }

    private DirectoryMemory.MemorySeen ReadUsage(IActorRef keeper)
    {
        keeper.Tell(new DirectoryMemory.LookAtMemory(), TestActor);
        return ExpectMsg<DirectoryMemory.MemorySeen>(Soon);
    }

    private sealed class Shard : ReceiveActor
    {
        public Shard(IActorRef report, DirectoryParts parts)
        {
            Context.ActorOf(DirectoryActor.Props(DirectoryModel.Id.ToString(), parts));
            Receive<Passivate>(report.Forward);
        }
    }
}
