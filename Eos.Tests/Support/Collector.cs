using System.Threading.Channels;
using Akka.Actor;

namespace Eos.Tests.Support;

/// <summary>A test probe that queues every message sent to its actor, together with the sender.</summary>
public sealed class Collector
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private readonly Channel<(object Message, IActorRef Sender)> _channel = Channel.CreateUnbounded<(
        object,
        IActorRef
    )>();

    public Collector(ActorSystem system)
    {
        var writer = _channel.Writer;
        Ref = system.ActorOf(Props.Create(() => new Receiver(writer)));
    }

    public IActorRef Ref { get; }

    public IActorRef LastSender { get; private set; } = ActorRefs.Nobody;

    public async Task<T> Next<T>()
    {
        using var timeout = new CancellationTokenSource(Timeout);
        try
        {
            var (message, sender) = await _channel.Reader.ReadAsync(timeout.Token);
            LastSender = sender;
            return message is T expected
                ? expected
                : throw new InvalidOperationException($"expected {typeof(T).Name}, got {message}");
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"expected {typeof(T).Name} within {Timeout.TotalSeconds:N0} s, got nothing");
        }
    }

    /// <summary>Asserts that the given messages arrive next, in order.</summary>
    public async Task Expect(params object[] expected)
    {
        foreach (var one in expected)
            Assert.Equal(one, await Next<object>());
    }

    public bool IsEmpty => !_channel.Reader.TryPeek(out _);

    /// <summary>Asserts that no unread message has arrived so far.</summary>
    public void ExpectNothingYet() =>
        Assert.False(_channel.Reader.TryPeek(out var surprise), $"unexpected: {surprise.Message}");

    private sealed class Receiver(ChannelWriter<(object, IActorRef)> writer) : UntypedActor
    {
        protected override void OnReceive(object message) => writer.TryWrite((message, Sender));
    }
}
