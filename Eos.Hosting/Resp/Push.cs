using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Eos.Host.Resp;

/// <summary>An unsolicited message to a client: a pub/sub message or a MONITOR line.</summary>
internal abstract record Push
{
    public abstract int Bytes { get; }

    /// <param name="tagged">Whether the client has activated QuarkDB's push types.</param>
    public abstract void Write(RespWriter output, bool tagged);

    /// <param name="Pattern">The pattern that matched, or null for a subscription to the channel itself.</param>
    public sealed record Message(string? Pattern, string Channel, ReadOnlyMemory<byte> Payload) : Push
    {
        public override int Bytes => Payload.Length + Channel.Length + (Pattern?.Length ?? 0) + 64;

        public override void Write(RespWriter output, bool tagged)
        {
            WriteHeader(output, Pattern is null ? 3 : 4, tagged);
            output.Bulk(Pattern is null ? "message" : "pmessage");
            if (Pattern is not null)
                output.Bulk(Encoding.Latin1.GetBytes(Pattern));
            output.Bulk(Encoding.Latin1.GetBytes(Channel));
            output.Bulk(Payload.Span);
        }
    }

    /// <summary>A MONITOR line that shows a client's command.</summary>
    public sealed record Line(string Text) : Push
    {
        public override int Bytes => Text.Length + 64;

        public override void Write(RespWriter output, bool tagged) => output.Simple(Text);
    }

    /// <summary>Writes the header of a push. With push types, the extra first item is <c>pubsub</c>.</summary>
    public static void WriteHeader(RespWriter output, int items, bool tagged)
    {
        output.Push(tagged ? items + 1 : items, always: tagged);
        if (tagged)
            output.Bulk("pubsub");
    }
}

/// <summary>A queue of the push messages not yet sent to a client, limited by total size.</summary>
internal sealed class PushMessageQueue(long maxBytes)
{
    private readonly ConcurrentQueue<Push> _queue = new();
    private long _bytes;

    public bool Add(Push push)
    {
        if (Interlocked.Add(ref _bytes, push.Bytes) > maxBytes)
            return false;
        _queue.Enqueue(push);
        return true;
    }

    public bool TryTake([NotNullWhen(true)] out Push? push)
    {
        if (!_queue.TryDequeue(out push))
            return false;
        Interlocked.Add(ref _bytes, -push.Bytes);
        return true;
    }
}
