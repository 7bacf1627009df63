using Akka.Actor;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Delivers <see cref="LinkNotices"/>.</summary>
internal static class LinkNotifier
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>Confirms a notice to its sender once all directories have stored it. The outbox retries it.</summary>
    public static async Task SendAsync(DirectoryParts parts, Effect.NotifyLinks notice, IActorRef sender)
    {
        try
        {
            var notified = new HashSet<DirectoryId>();
            foreach (var link in notice.Links)
            {
                if (await parts.FindFile(link).ConfigureAwait(false) is not { } directory || !notified.Add(directory))
                    continue;

                var command = notice.Command with { Directory = directory };
                var reply = await parts.Directories().Ask(command, Timeout).ConfigureAwait(false);
                if (reply is not (Done or Gone or Unborn))
                    return;
            }

            sender.Tell(notice.Command.Done(), sender);
        }
        catch (Exception error) when (error is EosException or AskTimeoutException)
        {
            // The index or a directory does not respond, so the notice stays in the outbox.
        }
    }
}
