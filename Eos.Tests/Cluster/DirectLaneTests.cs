using System.Text;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using Akka.Remote.Transport;
using Eos.Kernel;
using Eos.Remoting;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Checks that Eos messages bypass Akka.Remote and use an established connection directly.</summary>
public sealed class DirectLaneTests : IAsyncDisposable
{
    private readonly Peers _peers = new();

    public ValueTask DisposeAsync() => _peers.DisposeAsync();

    [Fact]
    public async Task Direct_messages_arrive_in_order_with_their_sender_and_replies_use_the_same_connection()
    {
        var here = Start("here");
        var there = Start("there");
        var echo = Peers.ResolveRemote(here, there, there.ActorOf(Props.Create(() => new Echo())));
        // Opens the connection. Strings are sent through Akka.Remote.
        Assert.Equal("hello", await echo.Ask<string>("hello", ProbeReader.Timeout));

        var (ear, heard) = ProbeReader.In(here);
        const int count = 1000;
        for (var i = 1; i <= count; i++)
            echo.Tell(Numbered(i), ear);
        for (var i = 1; i <= count; i++)
        {
            var (message, sender) = await heard.Next($"answer {i}");
            Assert.Equal((Numbered(i), echo), (message, sender));
        }
        Assert.Equal((count, count), (DirectLanes.Find(there).Delivered, DirectLanes.Find(here).Delivered));
    }

    [Fact]
    public async Task Oversized_undeliverable_and_malformed_messages_do_not_affect_later_ones()
    {
        var here = Start("here");
        var there = Start("there");
        var echo = Peers.ResolveRemote(here, there, there.ActorOf(Props.Create(() => new Echo())));
        Assert.Equal("hello", await echo.Ask<string>("hello", ProbeReader.Timeout));
        var letters = Peers.Events<DeadLetter>(there);
        var errors = Peers.Events<Error>(there);

        echo.Tell(new Refused(default, Errno.Invalid, new string('x', 1_000_000)));
        var (gone, _) = ProbeReader.In(there);
        await gone.GracefulStop(ProbeReader.Timeout);
        Peers.ResolveRemote(here, there, gone).Tell(Numbered(7));
        Assert.Equal(Numbered(7), (await letters.Next<DeadLetter>("a dead letter")).Message);
        DirectLanes.Find(there).Deliver([0x7f, 255, 255, 0, 0, 0, 1, 2, 3]);
        await errors.Next<Error>("an error in the log");

        Assert.Equal(Numbered(8), await echo.Ask<Done>(Numbered(8), ProbeReader.Timeout));
    }

    [Fact]
    public async Task Messages_stay_in_order_while_the_connection_opens()
    {
        var here = Start("here");
        var there = Start("there");
        var (ear, heard) = ProbeReader.In(there);
        var receiver = Peers.ResolveRemote(here, there, ear);

        var sent = 0;
        while (sent < 5000)
            receiver.Tell(Numbered(++sent));
        await SendUntilAsync(() => receiver.Tell(Numbered(++sent)), () => DirectLanes.Find(there).Delivered > 0);

        for (var i = 1; i <= sent; i++)
            Assert.Equal(Numbered(i), await heard.Next<Done>($"message {i}"));
    }

    [Fact]
    public async Task Messages_stay_in_order_when_the_connection_is_full()
    {
        var (receiver, heard) = await ConnectAsync();
        var large = new string('x', 50_000);

        const int count = 1000;
        for (var i = 1; i <= count; i++)
            receiver.Tell(new Refused(Numbered(i).Op, Errno.Invalid, large));

        for (var i = 1; i <= count; i++)
            Assert.Equal(Numbered(i).Op, (await heard.Next<Refused>($"message {i}")).Op);
    }

    [Fact]
    public async Task Direct_messages_do_not_overtake_messages_sent_through_Akka_Remote()
    {
        var (receiver, heard) = await ConnectAsync();
        List<object> messages = [.. Enumerable.Range(1, 1000).Select(i => i % 10 == 0 ? $"{i}" : (object)Numbered(i))];

        messages.ForEach(receiver.Tell);

        foreach (var message in messages)
            Assert.Equal(message, await heard.Next<object>($"{message}"));
    }

    [Fact]
    public async Task Messages_from_a_quarantined_system_are_not_delivered_over_a_new_connection()
    {
        var here = Start("here");
        var there = Start("there");
        var (ear, heard) = ProbeReader.In(there);
        var receiver = Peers.ResolveRemote(here, there, ear);
        var ends = Peers.Events<DisassociatedEvent>(here);
        var refusals = Peers.Events<ThisActorSystemQuarantinedEvent>(here);
        await SendUntilAsync(() => receiver.Tell(Numbered(1)), () => DirectLanes.Find(there).Delivered > 0);

        var provider = (IRemoteActorRefProvider)((ExtendedActorSystem)there).Provider;
        provider.Quarantine(Peers.AddressOf(here), AddressUidExtension.Uid(here));
        await ends.Next("the end of the connection");
        for (var connection = 0; connection < 3; connection++)
        {
            await SendUntilAsync(() => receiver.Tell(Numbered(2)), () => !refusals.IsEmpty);
            await refusals.Next("the end of a new connection");
        }

        ear.Tell("end");
        while ((await heard.Next("the end")).Message is Done message)
            Assert.Equal(Numbered(1), message);
    }

    /// <summary>A quarantine closes connections by disassociating them, as this test does.</summary>
    [Fact]
    public async Task A_connection_closed_by_Akka_Remote_delivers_no_further_messages()
    {
        var there = Start("there");
        var (engine, told) = ProbeReader.In(there);
        var (listening, dialling) = (TransportOf(there), TransportOf(Start("here")));
        var (address, listener) = await listening.Listen();
        listener.SetResult(new ActorAssociationEventListener(engine));
        await dialling.Listen();
        var sending = (TlsLink)await dialling.Associate(address);
        var receiving = (TlsLink)(await told.Next<InboundAssociation>("a connection")).Association;
        receiving.ReadHandlerSource.SetResult(new ActorHandleEventListener(engine));
        var path = Encoding.UTF8.GetBytes(engine.Path.ToSerializationFormat());
        var frame = DirectFrame.Write(path, [], Manifests.Find(typeof(Done))!, Numbered(1))!;
        sending.Write(frame);
        await told.Next<Done>("the first message");

        receiving.Disassociate("quarantined", there.Log);
        Assert.True(sending.Write(frame));
        sending.Disassociate("done", there.Log);
        await receiving.Closed;

        Assert.Equal(1, DirectLanes.Find(there).Delivered);
        sending.ReadHandlerSource.SetResult(new ActorHandleEventListener(engine));
        await Task.WhenAll(listening.Shutdown(), dialling.Shutdown());
    }

    [Fact]
    public async Task A_connection_is_closed_if_Akka_Remote_at_the_peer_reads_nothing()
    {
        var (here, there) = (Start("here"), Start("there"));
        var (engine, told) = ProbeReader.In(there);
        var listening = TransportOf(there);
        var (address, listener) = await listening.Listen();
        listener.SetResult(new ActorAssociationEventListener(engine));
        var dialling = TransportOf(here);
        await dialling.Listen();
        var sending = (TlsLink)await dialling.Associate(address);
        var receiving = (TlsLink)(await told.Next<InboundAssociation>("a connection")).Association;
        receiving.ReadHandlerSource.SetResult(new ActorHandleEventListener(engine));
        sending.ReadHandlerSource.SetResult(new ActorHandleEventListener(ProbeReader.In(here).Item1));
        var deaf = ((ExtendedActorSystem)here).Provider.ResolveActorRef($"akka.{address}/user/deaf");

        deaf.Tell(Numbered(1));

        await sending.Closed.WaitAsync(ProbeReader.Timeout);
        await Task.WhenAll(listening.Shutdown(), dialling.Shutdown());
    }

    private static TlsTransport TransportOf(ActorSystem system) =>
        new(system, system.Settings.Config.GetConfig("akka.remote.dot-netty.tcp"));

    /// <summary>Sends a few messages each millisecond.</summary>
    private static async Task SendUntilAsync(Action send, Func<bool> isEnough)
    {
        using var timeout = new CancellationTokenSource(ProbeReader.Timeout);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
        while (!isEnough() && await timer.WaitForNextTickAsync(timeout.Token))
            for (var i = 0; i < 5; i++)
                send();
    }

    /// <summary>Starts a test receiver in another actor system, and sends it a first Eos message.</summary>
    private async Task<(IActorRef Receiver, ProbeReader Heard)> ConnectAsync()
    {
        var here = Start("here");
        var there = Start("there");
        var (ear, heard) = ProbeReader.In(there);
        var receiver = Peers.ResolveRemote(here, there, ear);
        foreach (var greeting in new object[] { "hello", Numbered(0) })
        {
            receiver.Tell(greeting);
            await heard.Next("a greeting");
        }
        return (receiver, heard);
    }

    private static Done Numbered(int number) => new(new OpId(Guid.Empty, (ulong)number));

    private ActorSystem Start(string name) =>
        _peers.Start(
            name,
            NodeTransport.WithKey
                + "\nakka.remote.dot-netty.tcp.maximum-frame-size = 128000b\n"
                + "akka.remote.retry-gate-closed-for = 50ms\nakka.log-dead-letters = off\n"
                + EosSerializer.Bindings.ToString(),
            provider: "\"Eos.Remoting.ClientRefProvider, Eos.Actors\""
        );
}
