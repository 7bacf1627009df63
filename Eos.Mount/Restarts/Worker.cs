using System.Diagnostics;
using Microsoft.Win32.SafeHandles;

namespace Eos.Mount;

/// <summary>The supervisor's handle to a worker, the process that serves FUSE requests.</summary>
internal sealed class Worker(Process process, SupervisorLink link) : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200),
        StartTimeout = TimeSpan.FromSeconds(60);

    public int Pid => process.Id;

    public bool IsDead { get; private set; }

    /// <summary>
    /// Whether the process is a zombie. A killed process keeps its descriptors while one of its threads is blocked in
    /// the kernel, possibly on a response that only the next worker can send.
    /// </summary>
    private bool IsZombie
    {
        get
        {
            try
            {
                return File.ReadAllText($"/proc/{process.Id}/stat")
                    .Split(')')[^1]
                    .StartsWith(" Z", StringComparison.Ordinal);
            }
            catch (IOException)
            {
                return process.HasExited;
            }
        }
    }

    /// <param name="describe">Returns the worker's start info, given the socket descriptor that it inherits.</param>
    public static Worker Start(Func<nint, ProcessStartInfo> describe)
    {
        var (own, inherited) = Libc.SocketPair();
        using (inherited)
            return new Worker(Process.Start(describe(inherited.DangerousGetHandle()))!, new SupervisorLink(own));
    }

    /// <summary>Waits for the worker to start. Returns false if it exited or was killed after a timeout.</summary>
    public bool AwaitReady()
    {
        if (link.Await(StartTimeout))
            return link.Receive() is (MessageKind.Ready, _);

        Kill();
        return false;
    }

    public void Send(MessageKind kind, SafeFileHandle? descriptor = null) => link.Send(kind, descriptor);

    /// <summary>Waits briefly for a message. Returns null if none arrives or the worker has died.</summary>
    public (MessageKind Argument, SafeFileHandle? Descriptor)? TryReceive()
    {
        if (!link.Await(PollInterval))
        {
            IsDead = IsZombie && !link.Await(PollInterval);
            return null;
        }

        var message = link.Receive();
        IsDead = message is null;
        return message;
    }

    public void Kill() => process.Kill();

    public int AwaitExit()
    {
        process.WaitForExit();
        return process.ExitCode;
    }

    public void Dispose()
    {
        link.Dispose();
        process.Dispose();
    }
}
