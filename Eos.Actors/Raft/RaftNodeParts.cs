using System.ComponentModel;
using Eos.Kernel;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Raft;

/// <summary>The dependencies of a Raft member.</summary>
/// <param name="Self">The member's name: the "host:port" at which the other members reach its actor system.</param>
/// <param name="Folder">The folder for log.db and the state machine's files.</param>
/// <param name="Machine">
/// Opens the state machine. It may block, and may throw if the state file does not belong to Eos.
/// </param>
/// <param name="Seed">The random seed, which must differ between members and between starts.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RaftNodeParts(
    MemberId Self,
    string Folder,
    Func<IStateMachineOwner, IStateMachine> Machine,
    RaftNodeSettings Settings,
    PeerCard Card,
    IClock Clock,
    ulong Seed
)
{
    /// <summary>
    /// Checks the state file before it is opened; the argument is true if the state can be rebuilt. Returns the reason
    /// if the file was moved aside, or null.
    /// </summary>
    internal Func<bool, string?> CheckState { get; init; } = _ => null;
}

/// <summary>All settings of a member: <c>eos.raft</c>, <c>eos.raft.log</c> and <c>eos.qdb</c>.</summary>
/// <param name="Timeouts">The name of the timeout preset.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RaftNodeSettings(RaftSettings Raft, RaftLogSettings Log, QdbSettings Qdb, string Timeouts)
{
    /// <summary>Reads the three sections.</summary>
    /// <exception cref="Akka.Configuration.ConfigurationException">A value is out of range.</exception>
    public static RaftNodeSettings From(Akka.Configuration.Config config)
    {
        var raft = new Settings(config, "eos.raft");
        return new RaftNodeSettings(
            RaftSettings.From(raft),
            RaftLogSettings.From(raft.Section("log")),
            QdbSettings.From(new Settings(config, "eos.qdb")),
            raft.Text("timeouts")
        );
    }
}

/// <summary>A member's open log and state machine, and its initial Raft state.</summary>
internal sealed class RaftNodeFiles : IDisposable
{
    private RaftNodeFiles(
        RaftLog log,
        IStateMachine machine,
        RaftState start,
        Upcalls upcalls,
        LogRetention keep,
        StartReport report
    )
    {
        Log = log;
        Machine = machine;
        Start = start;
        Upcalls = upcalls;
        Retention = keep;
        Report = report;
    }

    public RaftLog Log { get; }

    public IStateMachine Machine { get; }

    public RaftState Start { get; }

    public Upcalls Upcalls { get; }

    public LogRetention Retention { get; }

    public StartReport Report { get; }

    /// <summary>The rebuild that began at startup, or null if the state was intact.</summary>
    public StateRebuild? Rebuild { get; private init; }

    /// <summary>Opens the log and the state, waiting for their locks, and checks that they match. Blocks.</summary>
    /// <exception cref="RaftLogRefused">A file is torn, corrupt, in use, outdated or not this member's.</exception>
    public static RaftNodeFiles Open(RaftNodeParts parts)
    {
        var upcalls = new Upcalls();
        var qdb = parts.Settings.Qdb;
        var begun = parts.Clock.Now;
        StableStorage.CreateFolder(parts.Folder);
        var reserve = new SpaceReserve(parts.Folder, qdb.Reserve, e => upcalls.Enqueue(new Upcalls.SpaceHealth(e)));
        upcalls.Attach(reserve);
        var folder = new MemberFolder(parts.Folder);
        // The log's lock covers the whole folder, so no other process can touch the state.
        var log = File.Exists(folder.Log) ? OpenLog(create: true) : null;
        IStateMachine? machine = null;
        try
        {
            reserve.Check(); // Opening the state needs some disk space.
            folder.MarkLogVerified();
            var damage = parts.CheckState(log is not null && RaftStart.CanRebuildState(log.Contents));
            machine = parts.Machine(upcalls);
            var opened = machine.Opened;
            log ??= OpenLog(create: opened.Position == LogPosition.Start);
            upcalls.Attach(log);
            var start = RaftStart.CreateState(
                parts.Self,
                parts.Settings.Raft,
                log.Contents,
                opened,
                folder.Founders(parts.Self, qdb.Members),
                parts.Seed,
                parts.Clock.Now,
                parts.Folder
            );
            if (start.Log.Base != log.Contents.View.Base)
                log.StartAfter(opened.Position, opened.LogTime, _ => { });
            return new RaftNodeFiles(
                log,
                machine,
                start,
                upcalls,
                new LogRetention(parts.Settings.Log.KeepBytes),
                new StartReport(start, begun, parts.Clock.Now)
            )
            {
                Rebuild = BeginRebuild(machine, start, damage),
            };
        }
        catch
        {
            machine?.Dispose();
            log?.Dispose();
            throw;
        }

        RaftLog OpenLog(bool create) =>
            RaftLog.Open(
                folder.Log,
                new RaftLogIdentity($"{qdb.Cluster}/{qdb.Group}", parts.Self),
                create,
                parts.Settings.Log,
                upcalls.ReportLogHealth,
                verify: folder.IsLogSuspect || SqliteFile.SizeOf(folder.Log) <= qdb.VerifyAtStart
            );
    }

    private static StateRebuild? BeginRebuild(IStateMachine machine, RaftState start, string? damage)
    {
        if (damage is null && !start.NeedsSnapshot)
            return null;
        machine.BeginRebuild(start.Log.Last.Index);
        var reason = damage
            ?? $"the state ends at entry {start.AppliedUpTo}, and the log begins after {start.Log.Base.Index}";
        return new StateRebuild(reason, start.Log.Last.Index);
    }

    /// <summary>Blocks until queued writes are stored, and closes the state machine and the log.</summary>
    public void Dispose()
    {
        Upcalls.Detach();
        Machine.Dispose();
        Log.Dispose();
    }
}
