using System.Collections.Concurrent;
using Akka.Actor;

namespace Eos.Tests.Support;

/// <summary>A test probe that stores the strings sent to its actor.</summary>
public sealed class Inbox
{
    private readonly ConcurrentQueue<(string Text, IActorRef Sender)> seen = new();
    private int read;

    public Inbox(ActorSystem system, string? name = null)
    {
        var queue = seen;
        Ref = system.ActorOf(Props.Create(() => new Receiver(queue)), name);
    }

    public IActorRef Ref { get; }

    /// <summary>The sender of the last string that was read.</summary>
    public IActorRef LastSender { get; private set; } = ActorRefs.Nobody;

    public IReadOnlyList<string> Seen => [.. seen.Select(s => s.Text)];

    public bool Saw(string text) => Seen.Contains(text);

    public int Count(string text) => Seen.Count(t => t == text);

    /// <summary>Reads strings until the given one arrives.</summary>
    public async Task Until(string text)
    {
        while (await Next() != text) { }
    }

    /// <summary>Waits for the next string and returns it.</summary>
    public async Task<string> Next()
    {
        await Eventually.True(() => seen.Count > read, "a message");
        var (text, sender) = seen.ElementAt(read++);
        LastSender = sender;
        return text;
    }

    private sealed class Receiver(ConcurrentQueue<(string, IActorRef)> seen) : UntypedActor
    {
        protected override void OnReceive(object message) => seen.Enqueue(((string)message, Sender));
    }
}
