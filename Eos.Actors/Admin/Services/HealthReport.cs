using System.Collections.Immutable;
using Akka.Actor;
using Eos.Kernel;
using Eos.Operations;
using Eos.Roster;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

internal enum HealthLevel
{
    Ok = 0,

    /// <summary>All files can be read, and something needs a look.</summary>
    Warning = 1,

    /// <summary>Files can't be read or written.</summary>
    Fail = 2,
}

/// <summary>One thing that is wrong.</summary>
/// <param name="Section">`files`, `nodes`, `drain`, `placement`, `deletion` or `backup`.</param>
internal sealed record HealthProblem(HealthLevel Level, string Section, string Text, string Advice)
{
    /// <summary>It is normal for a moment after a node has started.</summary>
    public bool IsTransient { get; init; }
}

/// <summary>What is wrong with the instance, and what to do. Never leaves the process.</summary>
internal sealed record HealthReport(
    OpId Op,
    ImmutableArray<ServiceStatus> Services,
    ImmutableArray<HealthProblem> Problems
) : IFinal, INoSerializationVerificationNeeded
{
    /// <summary>The service that counts the files.</summary>
    public const string Service = "health";

    /// <summary>The filesystems as they were judged.</summary>
    public Places? Places { get; init; }

    /// <summary>Those that do not serve.</summary>
    public ImmutableArray<FsId> Absent { get; init; } = [];

    public StoredFilesystems? Stored { get; init; }

    /// <summary>Null: the instance keeps none.</summary>
    public RosterState? Roster { get; init; }

    public ImmutableArray<BackupNote> Backups { get; init; } = [];

    public ImmutableArray<MirrorView> Mirrors { get; init; } = [];

    /// <summary>What is wrong with the notifications of buckets.</summary>
    public ImmutableArray<HealthProblem> OfNotifications { get; init; } = [];

    /// <summary>Files that are not healthy, by the keys of <see cref="HealthCounts"/>.</summary>
    public ImmutableSortedDictionary<string, long> Counts { get; init; } =
        ImmutableSortedDictionary<string, long>.Empty;

    /// <summary>Filesystems with bad copies that the master has not examined yet.</summary>
    public ImmutableArray<FsId> Unexamined { get; init; } = [];

    /// <summary>
    /// False: the instance has no Raft group, and so neither indexes nor the services that need them.
    /// </summary>
    public bool HasRepair { get; init; } = true;

    /// <summary>The counts are those of a walk that has not ended.</summary>
    public bool IsCounting { get; init; }

    /// <summary>How many more failures leave all files readable and the instance serving.</summary>
    public FaultTolerance Tolerance { get; init; }

    /// <summary>Filesystems whose missing copies are not all counted. Without services, none are.</summary>
    public IEnumerable<FsId> Unchecked =>
        (Services.IsEmpty || Places is null ? [] : Places.View.Unusual)
            .Where(fs => fs.Report.Health.IsComparing)
            .Select(fs => fs.Report.Identity.Id)
            .Union(Unexamined)
            .Except(Absent);

    public string ToleranceLine =>
        $"redundancy: {More(Tolerance.Nodes, "node")} or {More(Tolerance.Disks, "disk")} may fail";

    public HealthLevel Level => Problems.IsEmpty ? HealthLevel.Ok : Problems.Max(problem => problem.Level);

    public IEnumerable<string> Lines =>
        [
            $"health: {NameOf(Level)}",
            .. Problems.Select(problem => $"{NameOf(problem.Level)}: {problem.Text}. {problem.Advice}"),
        ];

    public IEnumerable<AdminRecord> Records =>
        [
            Enum.GetValues<FileState>()
                .Where(state => state != FileState.Healthy)
                .Aggregate(AdminRecord.Empty.Add("type", "summary").Add("status", NameOf(Level)), (record, state) =>
                    record.Add($"files.{DegradedFiles.StateName(state)}", (ulong)FilesThatAre(state))
                )
                .Add("tolerance.nodes", (ulong)Tolerance.Nodes)
                .Add("tolerance.disks", (ulong)Tolerance.Disks),
            .. Problems.Select(problem =>
                AdminRecord
                    .Empty.Add("type", problem.Section)
                    .Add("status", NameOf(problem.Level))
                    .Add("text", problem.Text)
                    .Add("advice", problem.Advice)
                    .Add("transient", problem.IsTransient ? 1ul : 0ul)
            ),
        ];

    public long FilesThatAre(FileState state) => Counts.GetValueOrDefault(DegradedFiles.StateName(state));

    public ServiceStatus? Find(string service) => Services.FirstOrDefault(status => status.Name == service);

    private static string More(int count, string thing) => $"{count} more {thing}{(count == 1 ? "" : "s")}";

    private static string NameOf(HealthLevel level) => level.ToString().ToUpperInvariant();
}
