using System.Collections.Immutable;
using Akka.Actor;
using Eos.Instance;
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
internal sealed record HealthProblem(HealthLevel Level, string Section, string Text, string Advice);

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

    public HealthLevel Level => Problems.IsEmpty ? HealthLevel.Ok : Problems.Max(problem => problem.Level);

    public IEnumerable<string> Lines =>
        [
            $"health: {WordOf(Level)}",
            .. Problems.Select(problem => $"{WordOf(problem.Level)}: {problem.Text}. {problem.Advice}"),
        ];

    public IEnumerable<AdminRecord> Records =>
        [
            Enum.GetValues<FileState>()
                .Where(state => state != FileState.Healthy)
                .Aggregate(AdminRecord.Empty.Add("type", "summary").Add("status", WordOf(Level)), (record, state) =>
                    record.Add($"files.{DegradedFiles.WordOf(state)}", (ulong)FilesThatAre(state))
                ),
            .. Problems.Select(problem =>
                AdminRecord
                    .Empty.Add("type", problem.Section)
                    .Add("status", WordOf(problem.Level))
                    .Add("text", problem.Text)
                    .Add("advice", problem.Advice)
            ),
        ];

    public long FilesThatAre(FileState state) =>
        Find(Service)?.Counts.GetValueOrDefault(DegradedFiles.WordOf(state)) ?? 0;

    public ServiceStatus? Find(string service) => Services.FirstOrDefault(status => status.Name == service);

    private static string WordOf(HealthLevel level) => level.ToString().ToUpperInvariant();
}

/// <summary>Answers with a <see cref="HealthReport"/>.</summary>
internal sealed class HealthOperation(Head head, OperationFacts facts) : Operation(head, RecycleBin.Keeper, facts)
{
    /// <summary>Filesystems that do not serve, also those that only the master's rows know.</summary>
    public static async Task<ImmutableArray<FsId>> ReadAbsentAsync(IOperationContext context, Places places) =>
        (await StoredFilesystems.ReadAsync(context, places)).AbsentIn(places);

    /// <summary>Of an earlier report; null: they are read.</summary>
    public StoredFilesystems? Stored { get; init; }

    protected override async Task<IFinal> RunAsync()
    {
        var services = await ServiceRows.ReadServicesAsync(Context) ?? [];
        var places = Facts.Places;
        var stored = Stored?.HoldsFor(places) == true ? Stored : await StoredFilesystems.ReadAsync(Context, places);
        var absent = stored.AbsentIn(places);
        var backups = await Context.AskInstanceAsync(new InstanceProtocol.ReadRows(BackupNote.Prefix));
        var report = new HealthReport(Op, services, [])
        {
            Places = places,
            Absent = absent,
            Stored = stored,
            Roster = Facts.Roster(),
            Backups = backups is InstanceProtocol.Rows rows ? [.. BackupNote.Read(rows.Values)] : [],
        };
        var problems = HealthRules
            .Problems(report, places, absent)
            .Concat(report.Roster is { } roster ? RosterHealth.Problems(roster) : [])
            .Concat(DeletionVerbs.Problems(Facts.DeletionPause))
            .Concat(BackupNote.Problems(report.Backups, Facts.Now));
        return report with { Problems = [.. problems.OrderByDescending(problem => problem.Level)] };
    }
}
