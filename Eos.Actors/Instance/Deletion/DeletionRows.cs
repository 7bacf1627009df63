using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;

namespace Eos.Instance;

/// <summary>
/// The rows that a <see cref="DeletionPause"/> is derived from. They are not part of the configuration, so <c>config
/// load</c> keeps them and earlier releases ignore them. Pure.
/// </summary>
internal static class DeletionRows
{
    public const string Prefix = "deletion/";

    /// <summary>The row set by a node whose disks are newer than the metadata. It counts as a restore.</summary>
    public const string RolledBack = Prefix + "rolled-back";

    /// <summary>The row that holds the number of restores at the last release of deletion.</summary>
    private const string Released = Prefix + "released";

    private const string ClockPrefix = Prefix + "clock/";

    /// <summary>Returns the key of a clock row. Nodes with the same name on one host share the row.</summary>
    public static string ClockKey(string host, string name) => $"{ClockPrefix}{host}/{name}";

    public static string Encode(ClockRecord record) => JsonSerializer.Serialize(record);

    public static Dictionary<string, ClockRecord> Clocks(ImmutableSortedDictionary<string, string> rows) =>
        rows.Where(row => row.Key.StartsWith(ClockPrefix, StringComparison.Ordinal))
            .ToDictionary(row => row.Key, row => JsonSerializer.Deserialize<ClockRecord>(row.Value)!);

    /// <param name="restores">The number of times the metadata store was restored.</param>
    /// <param name="running">The addresses of the running nodes. The clock skew of stopped nodes is ignored.</param>
    public static DeletionPause PauseOf(
        ImmutableSortedDictionary<string, string> rows,
        ulong restores,
        IReadOnlyCollection<string> running
    ) =>
        new()
        {
            Restores = restores,
            IsAfterRestore =
                rows.ContainsKey(RolledBack)
                || restores > ulong.Parse(rows.GetValueOrDefault(Released, "0"), CultureInfo.InvariantCulture),
            WrongClocks = [.. Clocks(rows).Values.Where(clock => clock.Jump != 0 || running.Contains(clock.Address))],
        };

    /// <summary>Ends the pause after a restore, and accepts the clocks that have jumped.</summary>
    public static Revision Release(ImmutableSortedDictionary<string, string> rows, ulong restores) =>
        Clocks(rows)
            .Where(clock => clock.Value.Jump != 0)
            .Aggregate(Revision.None with { Note = "release automatic deletion" }, (revision, clock) =>
                revision.AndRow(clock.Key, null)
            )
            .AndRow(RolledBack, null)
            .AndRow(Released, restores.ToString(CultureInfo.InvariantCulture));
}
