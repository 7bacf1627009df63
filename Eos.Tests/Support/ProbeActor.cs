using System.Threading.Channels;
using Akka.Actor;

namespace Eos.Tests.Support;

/// <summary>
/// An actor that passes every message and its sender to the test, and watches other actors on request.
/// </summary>
public sealed class ProbeActor : ReceiveActor
{
    public sealed record Watch(IActorRef Subject);

    public ProbeActor(ChannelWriter<(object Message, IActorRef Sender)> heard)
    {
        Receive<Watch>(watch =>
        {
            Context.Watch(watch.Subject);
            heard.TryWrite(("watching", Self));
        });
        ReceiveAny(message => heard.TryWrite((message, Sender)));
    }
}

/// <summary>Reads the messages that an <see cref="ProbeActor"/> has received, in order.</summary>
public sealed class ProbeReader(ChannelReader<(object Message, IActorRef Sender)> heard)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>Starts an <see cref="ProbeActor"/> and returns it with the reader of its messages.</summary>
    public static (IActorRef Ref, ProbeReader Heard) In(ActorSystem system, string? name = null)
    {
        var channel = Channel.CreateUnbounded<(object, IActorRef)>();
        return (
            system.ActorOf(Props.Create(() => new ProbeActor(channel.Writer)), name),
            new ProbeReader(channel.Reader)
        );
    }

    public async Task<(object Message, IActorRef Sender)> Next(string phase, TimeSpan? timeout = null)
    {
        using var cancel = new CancellationTokenSource(timeout ?? Timeout);
        try
        {
            return await heard.ReadAsync(cancel.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"{phase}: nothing was heard within {timeout ?? Timeout}");
        }
    }

    public async Task<T> Next<T>(string phase, TimeSpan? timeout = null)
    {
        var (message, _) = await Next(phase, timeout);
        return Assert.IsAssignableFrom<T>(message);
    }

    /// <summary>Returns the next message of the given type, skipping all others.</summary>
    public async Task<T> Until<T>(string phase, TimeSpan? timeout = null)
    {
        while (true)
            if ((await Next(phase, timeout)).Message is T wanted)
                return wanted;
    }

    public bool IsEmpty => !heard.TryPeek(out _);
}
