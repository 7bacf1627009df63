using System.Buffers.Binary;
using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Raft;
using Settings = Eos.Kernel.Settings;

namespace Eos;

/// <summary>Starts the Raft group member of a node that has the role <see cref="EosNode.Qdb"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class QdbMember
{
    /// <summary>A running member.</summary>
    /// <param name="Folder">The directory that holds the member's files.</param>
    /// <param name="Members">The group's initial members, each as "host:port".</param>
    public sealed record Started(IActorRef Member, IStateMachine Machine, string Folder, ImmutableArray<string> Members)
    {
        /// <summary>
        /// Compacts the state file. The callback runs on a state machine thread and receives the size of the member's
        /// files before and after, and any error text. The log frees its own space when it is trimmed.
        /// </summary>
        public void Compact(Action<ulong, ulong, string> done)
        {
            var before = Size();
            if (Machine is KvEngine engine)
                engine.Compact(trouble => done(before, Size(), trouble ?? ""));
            else
                done(before, before, "");
        }

        private ulong Size() => (ulong)new DirectoryInfo(Folder).EnumerateFiles().Sum(f => f.Length);
    }

    /// <summary>
    /// Opens the member's files and starts it, so that this node can query the group. Call once per actor system.
    /// </summary>
    /// <param name="folder">The node's directory for all groups; each group has a subdirectory with its name.</param>
    /// <param name="card">The node info that the member sends to its peers.</param>
    /// <param name="stopped">Called once, on any thread, with the reason if the member stops itself.</param>
    /// <param name="inUse">
    /// Called whenever the log has stayed locked for <c>eos.raft.log.lock-wait</c>; opening is retried until the actor
    /// system terminates. Pass it only if the lock holder must be an earlier run of this node that is still flushing.
    /// If null, a locked log is an error.
    /// </param>
    /// <exception cref="RaftLogRefused">
    /// A file is torn, corrupt, foreign, in use or outdated. The message names the file and the remedy.
    /// </exception>
    public static async Task<Started> StartAsync(
        ActorSystem system,
        string folder,
        RaftNodeProtocol.PeerCard card,
        Action<Exception> stopped,
        Action<RaftLogRefused>? inUse = null
    )
    {
        var settings = RaftNodeSettings.From(system.Settings.Config);
        var state = StateSettings.From(new Settings(system.Settings.Config, "eos.qdb.state"));
        var qdb = settings.Qdb;
        var self = Self(system, qdb);
        var place = Path.Combine(folder, qdb.Group);
        var files = new MemberFolder(place);
        var cluster = $"{qdb.Cluster}/{qdb.Group}";
        var check = new StateCheck(files.State, cluster, state, qdb.VerifyAtStart);
        IStateMachine? machine = null;
        var parts = new RaftNodeParts(
            self,
            place,
            owner =>
                machine = KvEngine.Open(
                    files.State,
                    cluster,
                    files.Founders(self, qdb.Members),
                    state,
                    qdb.DigestInterval,
                    owner
                ),
            settings,
            card,
            BootClock.Instance,
            RandomSeed()
        )
        {
            CheckState = check.Run,
        };
        RaftNodeFiles? opened = null;
        while (opened is null)
        {
            try
            {
                opened = await RaftGroups.OpenAsync(parts).ConfigureAwait(false);
            }
            catch (RaftLogRefused e)
                when (inUse is not null
                    && e.InnerException is SqliteFailure { IsBusy: true }
                    && !system.WhenTerminated.IsCompleted
                )
            {
                inUse(e);
            }
        }
        var member = await RaftGroups
            .StartAsync(
                () => system.ActorOf(RaftGroups.Props(), RaftGroups.Name),
                parts,
                opened,
                why => stopped(NoteDamage(why, files, check))
            )
            .ConfigureAwait(false);

        // If this member was removed, the node may know the rest of the group only from its log.
        KvGroup.Get(system).Serve((self, member), qdb.Members.Union(opened.Start.Membership.All));
        return new Started(member, machine!, place, [.. qdb.Members.DefaultIfEmpty(self).Select(m => m.Value)]);
    }

    /// <summary>Returns the id, directory and known peers of a member that cannot start.</summary>
    internal static (MemberId Self, MemberFolder Folder, ImmutableArray<MemberId> Members) ReadPeers(
        ActorSystem system,
        string folder
    )
    {
        var qdb = QdbSettings.From(new Settings(system.Settings.Config, "eos.qdb"));
        var state = StateSettings.From(new Settings(system.Settings.Config, "eos.qdb.state"));
        var files = new MemberFolder(Path.Combine(folder, qdb.Group));
        try
        {
            using var db = StateDatabase.OpenReader(files.State, state, state.PageCacheBytes);
            return (Self(system, qdb), files, [.. qdb.Members.Union(StateMark.Load(db).Membership.All)]);
        }
        catch (Exception e) when (e is StateRefused or SqliteFailure)
        {
            return (Self(system, qdb), files, qdb.Members);
        }
    }

    /// <summary>Marks the file that the next start must verify. Returns the reason to report.</summary>
    private static Exception NoteDamage(Exception reason, MemberFolder files, StateCheck state)
    {
        try
        {
            if (reason is StateDivergedException)
                state.MarkDiverged();
            else if (reason.InnerException is StateRefused { IsDamage: true })
                state.MarkSuspect();
            else if (reason is RaftLogRefused { IsDamage: true })
                files.MarkLogSuspect();
            else
                return reason;
            return new MemberDamagedException(reason);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return reason; // Without the mark, a restart might not repair the damage.
        }
    }

    internal static MemberId Self(ActorSystem system, QdbSettings settings)
    {
        if (settings.Myself.Length > 0)
            return new MemberId(settings.Myself);
        var address = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        return new MemberId(address.HasGlobalScope ? $"{address.Host}:{address.Port}" : $"{system.Name}:0");
    }

    private static ulong RandomSeed() =>
        BinaryPrimitives.ReadUInt64LittleEndian(OpSource.Fresh().Next().Client.ToByteArray());
}
