using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>The backup status of one node, stored as a row under <see cref="Prefix"/>.</summary>
/// <param name="Folder">The folder of the last successful backup, or empty if there is none.</param>
/// <param name="Made">The time of that backup, in Unix seconds.</param>
/// <param name="Trouble">The error of the last attempt, or empty if it succeeded.</param>
/// <param name="Interval">The seconds between scheduled backups, or 0 if the node has no schedule.</param>
internal sealed record BackupNote(string Node, string Folder, long Made, string Trouble, long Interval)
{
    public const string Prefix = "backup/";

    private const long MaxSecondsWithoutFirstBackup = 3600;

    /// <summary>
    /// For automatic backups to data disks, the seconds from the last successful one to the next; otherwise 0. Until
    /// one succeeds, <see cref="Made"/> is the time of the first attempt.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Gap { get; init; }

    private bool IsAutomatic => Gap > 0;

    public static IEnumerable<BackupNote> Read(ImmutableSortedDictionary<string, string> rows) =>
        rows.Values.Select(Parse);

    public static BackupNote Parse(string row) => JsonSerializer.Deserialize<BackupNote>(row)!;

    public static IEnumerable<HealthProblem> Problems(IReadOnlyCollection<BackupNote> notes, Instant now) =>
        FolderBackupProblems([.. notes.Where(note => !note.IsAutomatic)], now)
            .Concat(AutomaticBackupProblems(notes, now));

    /// <summary>Warns about automatic backups only if the instance has no recent backup of any kind.</summary>
    private static IEnumerable<HealthProblem> AutomaticBackupProblems(
        IReadOnlyCollection<BackupNote> notes,
        Instant now
    )
    {
        var automatic = notes.Where(note => note is { IsAutomatic: true, Interval: > 0 }).ToList();
        if (automatic.Count == 0)
            yield break;

        var interval = automatic.Min(note => note.Interval);
        var newest = notes.Where(note => note.Folder.Length > 0).MaxBy(note => note.Made);
        var age = now.Seconds - (newest?.Made ?? automatic.Min(note => note.Made));
        if (age <= (newest is null ? Math.Min(2 * interval, MaxSecondsWithoutFirstBackup) : 2 * interval))
            yield break;

        var text = newest is null
            ? "the metadata has no backup"
            : $"the newest metadata backup is {FormatDuration(age)} old";
        var reason = automatic.Find(note => note.Trouble.Length > 0) is { } failed ? $": {failed.Trouble}" : "";
        yield return new(
            HealthLevel.Warning,
            "backup",
            $"{text}, but an automatic backup to the data disks is due every {FormatDuration(interval)}{reason}",
            "Run 'eos backup'."
        );
    }

    /// <summary>Reports the age of the newest good backup and each failure, if any backup was attempted.</summary>
    private static IEnumerable<HealthProblem> FolderBackupProblems(IReadOnlyCollection<BackupNote> notes, Instant now)
    {
        var newest = notes.Where(note => note.Folder.Length > 0).MaxBy(note => note.Made);
        if (newest is not null)
        {
            var age = now.Seconds - newest.Made;
            var text = $"the last good metadata backup is {FormatDuration(age)} old";
            var interval = notes.Select(note => note.Interval).Where(seconds => seconds > 0).DefaultIfEmpty().Min();
            yield return interval > 0 && age > 2 * interval
                ? new(
                    HealthLevel.Warning,
                    "backup",
                    $"{text}, and one is due every {FormatDuration(interval)}",
                    "Run 'eos backup'."
                )
                : new(HealthLevel.Ok, "backup", text, $"The backup is in {newest.Folder} on {newest.Node}.");
        }

        foreach (var note in notes.Where(note => note.Trouble.Length > 0))
            yield return new(
                HealthLevel.Warning,
                "backup",
                $"the last metadata backup on {note.Node} failed: {note.Trouble}",
                $"Fix the cause, then run 'eos backup --node {note.Node}'."
            );
    }

    public string ToRow() => JsonSerializer.Serialize(this);

    public AdminRecord ToRecord(Instant now)
    {
        var made = Instant.Epoch + TimeSpan.FromSeconds(Made);
        return AdminRecord
            .Empty.Add("node", Node)
            .Add("folder", Folder)
            .Add("time", Folder.Length > 0 ? InstanceRows.Date(made, "yyyy-MM-dd'T'HH:mm:ss'Z'") : "")
            .Add("age", Folder.Length > 0 ? (ulong)Math.Max(0, now.Seconds - Made) : 0)
            .Add("failure", Trouble);
    }

    public static string FormatDuration(long seconds) =>
        seconds switch
        {
            < 120 => $"{Math.Max(0, seconds)} s",
            < 2 * 3600 => $"{seconds / 60} min",
            < 48 * 3600 => $"{seconds / 3600} h",
            _ => $"{seconds / 86400} days",
        };
}
