using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Text;
using Akka.Actor;

namespace Eos.Remoting;

/// <summary>
/// Caches recent conversions between actors and their serialized paths, in both directions. The cache is bounded and
/// lock-free: entries in the same slot evict each other, and a race only costs an extra lookup.
/// </summary>
internal sealed class RefCache(ExtendedActorSystem system)
{
    private const int Slots = 4096;
    private readonly CachedPath?[] _sent = new CachedPath?[Slots];
    private readonly CachedPath?[] _received = new CachedPath?[Slots];

    /// <param name="Target">The path of a local sender, or the actor that a received path resolves to.</param>
    private sealed record CachedPath(object Target, byte[] Path);

    /// <summary>Returns the serialized path of a local actor, including the system's remote address.</summary>
    public byte[] Encode(ActorPath path, Address local)
    {
        ref var slot = ref _sent[RuntimeHelpers.GetHashCode(path) % Slots];
        if (Volatile.Read(ref slot) is { } known && ReferenceEquals(known.Target, path))
            return known.Path;
        var bytes = Encoding.UTF8.GetBytes(path.ToSerializationFormatWithAddress(local));
        Volatile.Write(ref slot, new CachedPath(path, bytes));
        return bytes;
    }

    public IActorRef Resolve(ReadOnlySpan<byte> path)
    {
        ref var slot = ref _received[XxHash3.HashToUInt64(path) % Slots];
        if (Volatile.Read(ref slot) is { } known && path.SequenceEqual(known.Path))
            return (IActorRef)known.Target;
        var actor = system.Provider.ResolveActorRef(Encoding.UTF8.GetString(path));
        // Cache only paths with a UID: without one, a path may later resolve to a different actor.
        if (path.Contains((byte)'#'))
            Volatile.Write(ref slot, new CachedPath(actor, path.ToArray()));
        return actor;
    }
}
