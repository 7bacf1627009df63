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

/// <summary>
/// Starts the member of the replicated group that a node with the role <see cref="EosNode.Qdb"/> has.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class QdbMember
{
    /// <summary>A member that runs.</summary>
    /// <param name="Folder">Holds its files.</param>
    /// <param name="Members">All that found the group, "host:port" each.</param>
    public sealed record Started(IActorRef Member, IStateMachine Machine, string Folder, ImmutableArray<string> Members)
    {
        /// <summary>
        /// Writes the state again without gaps, and tells, on a thread of the machine, how many bytes the member's
        /// files
        /// had and have, and what was wrong. The log gives its own room back when it is trimmed.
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
    /// Opens the member's files and starts it; what asks the group from this node is then answered. Once for an actor
    /// system.
    /// </summary>
    /// <param name="folder">Of all groups of the node; the files lie in one named after the group.</param>
    /// <param name="card">What it tells the other members of itself.</param>
    /// <param name="stopped">Told once, on any thread, why the member has stopped itself.</param>
    /// <param name="inUse">Told each time that the log was in use for `eos.raft.log.lock-wait`: it is waited for until
    /// the actor system ends. For callers who know that nobody but an earlier run of this node can have it, which still
    /// writes what it had in memory. Null: that is refused.</param>
    /// <exception cref="RaftLogRefused">A file is torn, corrupt, foreign, in use or older than it was; the message
    ///     names file and cure.</exception>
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
            Chance()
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
        KvGroup.Get(system).Serve((self, member), qdb.Members);
        return new Started(member, machine!, place, [.. qdb.Members.DefaultIfEmpty(self).Select(m => m.Value)]);
    }

    /// <summary>For a member that can't start: its name, its folder, and where it may find the group.</summary>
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

    /// <summary>Tells the next start which file to verify. Returns the reason to report.</summary>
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
            return reason; // Without the note a restart might not repair it.
        }
    }

    private static MemberId Self(ActorSystem system, QdbSettings settings)
    {
        if (settings.Myself.Length > 0)
            return new MemberId(settings.Myself);
        var address = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        return new MemberId(address.HasGlobalScope ? $"{address.Host}:{address.Port}" : $"{system.Name}:0");
    }

    private static ulong Chance() =>
        BinaryPrimitives.ReadUInt64LittleEndian(OpSource.Fresh().Next().Client.ToByteArray());
}
