using Microsoft.Win32.SafeHandles;

namespace Eos.Mount;

/// <summary>
/// What a supervisor and its worker say. A supervisor outlives upgrades, so no number changes its meaning. From
/// <see cref="Device"/> on, a number names a descriptor: with one it is to be kept, without one to be closed.
/// </summary>
internal enum MessageKind : ulong
{
    /// <summary>The worker has started, and waits for the descriptors.</summary>
    Ready = 1,

    /// <summary>The supervisor has sent all descriptors.</summary>
    Begin = 2,

    /// <summary>The worker answers the kernel.</summary>
    Serving = 3,

    /// <summary>The worker is to make room for another.</summary>
    Leave = 4,

    /// <summary>The worker is to store all changes, and to unmount.</summary>
    Stop = 5,

    /// <summary>The mount is over, and needs no other worker.</summary>
    Ended = 6,

    Device = 16,
    Journal = 17,
    FirstSpool = 32,
}

/// <summary>One end of the socket between a supervisor and its worker.</summary>
internal sealed class SupervisorLink(SafeFileHandle socket) : IDisposable
{
    /// <summary>The worker's end, by the number under which it has inherited it.</summary>
    public static SupervisorLink Inherit(int descriptor) => new(Libc.Adopt(descriptor));

    /// <summary>Does nothing if the other end has died.</summary>
    public void Send(MessageKind kind, SafeFileHandle? descriptor = null) => Libc.Send(socket, (ulong)kind, descriptor);

    /// <summary>Blocks. Null: the other end has died.</summary>
    public (MessageKind Kind, SafeFileHandle? Descriptor)? Receive() =>
        Libc.Receive(socket) is var (kind, descriptor) ? ((MessageKind)kind, descriptor) : null;

    /// <summary>Whether <see cref="Receive"/> has something to say within that time.</summary>
    public bool Await(TimeSpan time) => Libc.AwaitReadable(socket, time);

    /// <summary>Of a worker: waits for its turn.</summary>
    /// <returns>What earlier workers have left; null: the supervisor has died.</returns>
    public Dictionary<MessageKind, SafeFileHandle>? TakeOver()
    {
        var left = new Dictionary<MessageKind, SafeFileHandle>();
        Send(MessageKind.Ready);
        while (Receive() is var (kind, descriptor))
        {
            if (kind == MessageKind.Begin)
                return left;
            if (descriptor is not null)
                left[kind] = descriptor;
        }

        return null;
    }

    public void Dispose() => socket.Dispose();
}
