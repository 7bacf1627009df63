using System.Diagnostics;
using Microsoft.Win32.SafeHandles;

namespace Eos.Mount;

/// <summary>The process that answers the kernel, as its supervisor sees it.</summary>
internal sealed class Worker(Process process, SupervisorLink link) : IDisposable
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(200),
        LongestStart = TimeSpan.FromSeconds(60);

    public int Pid => process.Id;

    public bool IsDead { get; private set; }

    /// <summary>
    /// A killed process keeps its descriptors while one of its threads waits in the kernel, which may be for an answer
    /// that only the next worker can give.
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

    /// <param name="describe">Gives the program, for the number of the socket that it inherits.</param>
    public static Worker Start(Func<nint, ProcessStartInfo> describe)
    {
        var (own, inherited) = Libc.SocketPair();
        using (inherited)
            return new Worker(Process.Start(describe(inherited.DangerousGetHandle()))!, new SupervisorLink(own));
    }

    /// <summary>False: it has died, or was killed for taking too long.</summary>
    public bool AwaitReady()
    {
        if (link.Await(LongestStart))
            return link.Receive() is (MessageKind.Ready, _);

        Kill();
        return false;
    }

    public void Send(MessageKind kind, SafeFileHandle? descriptor = null) => link.Send(kind, descriptor);

    /// <summary>Null: it has said nothing for a moment, or <see cref="IsDead"/>.</summary>
    public (MessageKind Argument, SafeFileHandle? Descriptor)? Hear()
    {
        if (!link.Await(Step))
        {
            IsDead = IsZombie && !link.Await(Step);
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
