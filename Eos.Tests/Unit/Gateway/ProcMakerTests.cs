using Akka.Actor;
using Eos.Kernel;
using Eos.Services;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests that an instance's system directories are created in order, even if messages are lost.</summary>
public class ProcMakerTests : ActorTest
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(60);

    [Fact]
    public void Directories_are_created_in_order_and_unanswered_requests_are_retried()
    {
        Sys.ActorOf(Props.Create(() => new ForwardingActor(TestActor)), "gateway");
        var maker = Sys.ActorOf(ProcMaker.Props("dev", () => true, TimeSpan.FromMilliseconds(20)));
        var order = ExpectMsg<MakeDirectory>(Long);
        Assert.Equal(("/eos/dev/proc", true, 0u), (order.Path, order.Parents, order.Head.Claim.Uid));
        Assert.Equal(order.Head.Op, ExpectMsg<MakeDirectory>(Long).Head.Op);
        var made = new List<(string, uint)> { (order.Path, order.Mode!.Value) };
        while (made.Count < ProcMaker.Directories("dev").Length)
        {
            var op = order.Head.Op;
            maker.Tell(made.Count == 3 ? new Refused(op, Errno.NotADirectory, "there is a file") : new Done(op));
            order = (MakeDirectory)FishForMessage(m => m is MakeDirectory next && next.Head.Op != op, Long);
            made.Add((order.Path, order.Mode!.Value));
        }
        Assert.Equal(ProcMaker.Directories("dev"), made);
    }

    private sealed class ForwardingActor : UntypedActor
    {
        private readonly IActorRef _to;

        public ForwardingActor(IActorRef to) => _to = to;

        protected override void OnReceive(object message) => _to.Forward(message);
    }
}
