using Akka.Actor;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Handles the requests that a directory has not answered when it stops.</summary>
internal static class UnansweredRequests
{
    /// <summary>The time for a configuration change to reach this node, after the store has applied it.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>Empties the queue, and sends its requests to the directory's next activation.</summary>
    public static void Resend(
        Queue<(object Message, IActorRef Asker)> requests,
        IScheduler scheduler,
        IActorRef directories
    )
    {
        while (requests.TryDequeue(out var request))
        {
            if (request.Message is IForDirectory)
                scheduler.ScheduleTellOnce(RetryDelay, directories, request.Message, request.Asker);
        }
    }

    /// <summary>Returns a message's Unknown reply, or null if the sender expects none or retries anyway.</summary>
    public static object? UnknownOf(object message) =>
        TimedCommand.Unwrap(message) switch
        {
            ICommand c => new Unknown(c.Directory, c.Call.Op),
            IQuery q => new Unknown(q.Directory, q.Op),
            FstProtocol.CommitFile c => new FstProtocol.CommitUnknown(c.Op),
            FstProtocol.AttachReplica c => new FstProtocol.CommitUnknown(c.Op),
            FstProtocol.CorrectFile c => new FstProtocol.CommitUnknown(c.Op),
            _ => null,
        };
}
