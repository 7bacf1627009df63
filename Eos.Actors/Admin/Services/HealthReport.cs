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

    /// <summary>All files are readable, but something needs attention.</summary>
    Warning = 1,

    /// <summary>Files can't be read or written.</summary>
    Fail = 2,
}

/// <summary>One problem in a health report.</summary>
/// <param name="Section">
/// <c>files</c>, <c>nodes</c>, <c>drain</c>, <c>placement</c>, <c>deletion</c>, <c>buckets</c>, <c>quota</c>,
/// <c>settings</c> or <c>backup</c>.
/// </param>
internal sealed record HealthProblem(HealthLevel Level, string Section, string Text, string Advice)
{
    /// <summary>Whether the problem is expected for a short time after a node starts.</summary>
    public bool IsTransient { get; init; }

    /// <summary>Whether freeing disk space would help, so that the advice should say what holds it.</summary>
    public bool LacksSpace { get; init; }
}

/// <summary>The instance's problems, with advice for each. Never sent to another process.</summary>
internal sealed record HealthReport(
    OpId Op,
    ImmutableArray<ServiceStatus> Services,
    ImmutableArray<HealthProblem> Problems
) : IFinal, INoSerializationVerificationNeeded
{
    /// <summary>The name of the service that counts the files.</summary>
    public const string Service = "health";

    public const string RepairService = "repair";

    /// <summary>The filesystem states that the report is based on.</summary>
    public LocationEvaluator? Places { get; init; }

    /// <summary>The filesystems that are unavailable.</summary>
    public ImmutableArray<FsId> Absent { get; init; } = [];

    public StoredFilesystems? Stored { get; init; }

    /// <summary>The node roster, or null if the instance has none.</summary>
    public RosterState? Roster { get; init; }

    public ImmutableArray<BackupNote> Backups { get; init; } = [];

    /// <summary>Null if no backup of the contents has been attempted.</summary>
    public ContentBackupNote? ContentBackup { get; init; }

    public ImmutableArray<MirrorView> Mirrors { get; init; } = [];

    /// <summary>The problems with bucket notifications and snapshots.</summary>
    public ImmutableArray<HealthProblem> TreeProblems { get; init; } = [];

    /// <summary>The number of trees that have missed a scheduled snapshot.</summary>
    public int MissedSnapshots { get; init; }

    public PolicyProblems? Policies { get; init; }

    /// <summary>The numbers of unhealthy files, by the keys of <see cref="HealthCounts"/>.</summary>
    public ImmutableSortedDictionary<string, long> Counts { get; init; } =
        ImmutableSortedDictionary<string, long>.Empty;

    /// <summary>Filesystems with bad copies that the master has not examined yet.</summary>
    public ImmutableArray<FsId> Unexamined { get; init; } = [];

    /// <summary>Whether the instance has a Raft group, without which files are found only by walks.</summary>
    public bool HasIndexes { get; init; } = true;

    /// <summary>Whether the counts come from a namespace walk that is still in progress.</summary>
    public bool IsCounting { get; init; }

    /// <summary>The number of further failures that the instance survives with all files readable.</summary>
    public FaultTolerance Tolerance { get; init; }

    /// <summary>Whether a node failure that leaves all files readable can still stop uploads.</summary>
    public bool AreUploadsAtRisk { get; init; }

    /// <summary>What holds the space, or null if space is ample or a directory does not respond.</summary>
    public SpaceHolders? Holders { get; init; }

    /// <summary>The filesystems whose missing copies are still being counted. Empty if no services run.</summary>
    public IEnumerable<FsId> Unchecked =>
        (Services.IsEmpty || Places is null ? [] : Places.View.NeedingAttention)
            .Where(fs => fs.Report.Health.IsComparing)
            .Select(fs => fs.Report.Identity.Id)
            .Union(Unexamined)
            .Except(Absent);

    public string ToleranceLine =>
        $"redundancy: {More(Tolerance.Nodes, "node")} or {More(Tolerance.Disks, "disk")} may fail"
        + (AreUploadsAtRisk ? ", but the failure of a node can stop uploads" : "");

    public HealthLevel Level => Problems.IsEmpty ? HealthLevel.Ok : Problems.Max(problem => problem.Level);

    public IEnumerable<string> Lines =>
        [
            $"health: {NameOf(Level)}",
            .. Problems.Select(problem => $"{LabelOf(problem)}: {problem.Text}. {problem.Advice}"),
        ];

    /// <summary>The status and its sections, for callers without credentials. Problems name users and paths.</summary>
    public string PublicStatus =>
        Level == HealthLevel.Ok
            ? NameOf(Level)
            : $"{NameOf(Level)}: {string.Join(", ", TroubledSections)}. See 'eos health'.";

    private IEnumerable<string> TroubledSections =>
        Problems.Where(problem => problem.Level != HealthLevel.Ok).Select(problem => problem.Section).Distinct();

    public IEnumerable<AdminRecord> Records =>
        [
            CopyProgress.Of(this).Aggregate(Summary, (summary, progress) => progress.AddTo(summary)),
            .. Problems.Select(problem =>
                AdminRecord
                    .Empty.Add("type", problem.Section)
                    .Add("status", NameOf(problem.Level))
                    .Add("text", problem.Text)
                    .Add("advice", problem.Advice)
                    .Add("transient", problem.IsTransient ? 1ul : 0ul)
            ),
        ];

    private AdminRecord Summary =>
        Enum.GetValues<FileState>()
            .Where(state => state != FileState.Healthy)
            .Aggregate(AdminRecord.Empty.Add("type", "summary").Add("status", NameOf(Level)), (record, state) =>
                record.Add($"files.{DegradedFiles.StateName(state)}", (ulong)CountFiles(state))
            )
            .Add("tolerance.nodes", (ulong)Tolerance.Nodes)
            .Add("tolerance.disks", (ulong)Tolerance.Disks)
            .Add("uploads.atrisk", AreUploadsAtRisk ? 1ul : 0ul);

    public long CountFiles(FileState state) => Counts.GetValueOrDefault(DegradedFiles.StateName(state));

    public ServiceStatus? Find(string service) => Services.FirstOrDefault(status => status.Name == service);

    private static string More(int count, string thing) => $"{count} more {thing}{(count == 1 ? "" : "s")}";

    /// <summary>A full home or an unsafe setting leaves the instance's status OK, but is not OK itself.</summary>
    private static string LabelOf(HealthProblem problem) =>
        problem is { Level: HealthLevel.Ok, Section: "quota" or "settings" or "placement" }
            ? "NOTE"
            : NameOf(problem.Level);

    private static string NameOf(HealthLevel level) => level.ToString().ToUpperInvariant();
}
