using System.ComponentModel;
using Akka.Actor;

namespace Eos.Raft;

/// <summary>
/// The actor <c>/user/qdb</c>, the parent of this node's Raft members, one per group. A member that fails is not
/// restarted, because it has already stopped itself.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RaftGroups : ReceiveActor
{
    public const string Name = "qdb";

    private sealed record Start(string Group, Props Member);

    private sealed record Started(IActorRef Member);

    public RaftGroups() => Receive<Start>(m => Sender.Tell(new Started(Context.ActorOf(m.Member, m.Group))));

    /// <summary>
    /// Opens a member's files and starts the member as a child of <paramref name="groups"/>, an actor created from
    /// <see cref="Props"/> with the name <see cref="Name"/>.
    /// </summary>
    /// <param name="stopped">
    /// Called once, on any thread, if the member stops itself. It still reports its status.
    /// </param>
    /// <exception cref="RaftLogRefused">A file is torn, corrupt, in use, outdated or not this member's.</exception>
    public static async Task<IActorRef> StartAsync(IActorRef groups, RaftNodeParts parts, Action<Exception> stopped) =>
        await StartAsync(() => groups, parts, await OpenAsync(parts), stopped);

    /// <summary>Opens a member's files on a dedicated thread.</summary>
    internal static Task<RaftNodeFiles> OpenAsync(RaftNodeParts parts) =>
        Task.Factory.StartNew(
            () => RaftNodeFiles.Open(parts),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    /// <summary>Starts a member whose files are open. Closes the files if the start fails.</summary>
    internal static async Task<IActorRef> StartAsync(
        Func<IActorRef> groups,
        RaftNodeParts parts,
        RaftNodeFiles files,
        Action<Exception> stopped
    )
    {
        try
        {
            var started = await groups()
                .Ask<Started>(
                    new Start(parts.Settings.Qdb.Group, RaftNodeActor.Props(parts, files, stopped)),
                    TimeSpan.FromSeconds(30)
                );
            return started.Member;
        }
        catch
        {
            files.Dispose();
            throw;
        }
    }

    public static Props Props() => Akka.Actor.Props.Create(() => new RaftGroups());

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Stop);
}
