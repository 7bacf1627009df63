using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>The stage of a tree's snapshot support. The values are stored.</summary>
internal enum TreeSnapshotState
{
    Marking = 0,
    Ready = 1,
    Ending = 2,
}

/// <summary>A snapshot of a tree. Times are Unix seconds.</summary>
/// <param name="Epoch">The snapshot's number. Later snapshots of any tree have higher numbers.</param>
/// <param name="Slot">The part of <see cref="TreeSnapshotIds"/> that selects this snapshot.</param>
internal sealed record TreeSnapshot(ulong Epoch, int Slot, string Name, long CreatedAt)
{
    public long LockedUntil { get; init; }

    public bool IsScheduled { get; init; }

    /// <summary>The end of the grace time after a new schedule has dropped the snapshot, or 0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long KeptUntil { get; init; }

    [JsonIgnore]
    public long EarliestExpiry => Math.Max(LockedUntil, KeptUntil);

    /// <summary>
    /// The time up to which a mirror had applied its source's changes, or 0 if the tree is no mirror.
    /// </summary>
    public long SyncedAt { get; init; }

    /// <summary>Returns the name that Samba recognizes as a previous version.</summary>
    public static string NameAt(Instant time) =>
        time.ToDateTimeOffset().ToString("'@GMT-'yyyy.MM.dd-HH.mm.ss", CultureInfo.InvariantCulture);
}

/// <summary>
/// The snapshots and the schedule of one tree. They are stored in the configuration under the tree's mark, which is the
/// id of the directory that holds its preserved files.
/// </summary>
/// <param name="Top">The id of the tree's root directory.</param>
internal sealed record TreeSnapshotSettings(ulong Top)
{
    public const string Section = "account-snapshot";

    /// <summary>The section that repeats the epochs in the short form that the metadata store reads.</summary>
    public const string EpochSection = Section + "-epoch";

    /// <summary>The name under which every directory of the tree shows its snapshots.</summary>
    public const string DirectoryName = ".snap";

    public const int MaxSnapshots = 256,
        MaxTrees = 100;

    public const uint DefaultMaxPercent = 25;

    public TreeSnapshotState State { get; init; }

    /// <summary>The reason why the tree's directories cannot be marked, or empty.</summary>
    public string Error { get; init; } = "";

    /// <summary>The epoch of the last snapshot that was created, even if it has been removed.</summary>
    public ulong LastEpoch { get; init; }

    /// <summary>The slot of that snapshot.</summary>
    public int LastSlot { get; init; }

    /// <summary>
    /// Grows when snapshots are removed or entries purged. A change tells the worker to free their space.
    /// </summary>
    public ulong Removals { get; init; }

    /// <summary>The existing snapshots, oldest first.</summary>
    public ImmutableArray<TreeSnapshot> Snapshots { get; init; } = [];

    public TreeSnapshotSchedule Schedule { get; init; } = TreeSnapshotSchedule.None;

    /// <summary>The time of the last scheduled snapshot, in Unix seconds.</summary>
    public long ScheduledAt { get; init; }

    /// <summary>The time before which no scheduled snapshot is due, in Unix seconds, or 0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long StartsAt { get; init; }

    /// <summary>The size of the preserved files at which no further snapshot is created, or 0 for no limit.</summary>
    public ulong MaxBytes { get; init; }

    /// <summary>The share of the disks at which no further snapshot is created, or 0 for no such limit.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public uint MaxPercent { get; init; }

    [JsonIgnore]
    public bool HasLimit => MaxBytes > 0 || MaxPercent > 0;

    [JsonIgnore]
    public bool HasSchedule => State != TreeSnapshotState.Ending && Schedule.Capacity > 0;

    /// <summary>When the limit prevented scheduled snapshots, or null if it has not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<long>? SkippedAt { get; init; }

    /// <summary>When the schedule was paused, or 0 if it runs.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long PausedAt { get; init; }

    /// <summary>The allowance of each home and team, or null if history counts against no quota.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public HistoryAllowance? Allowance { get; init; }

    [JsonIgnore]
    public ulong LatestEpoch => Snapshots.IsEmpty ? 0 : Snapshots[^1].Epoch;

    /// <summary>The value in <see cref="EpochSection"/>: the last epoch, then those of the snapshots.</summary>
    [JsonIgnore]
    public string Epochs => string.Join(' ', Snapshots.Select(snapshot => snapshot.Epoch).Prepend(LastEpoch));

    public static TreeSnapshotSettings Parse(string text) => JsonSerializer.Deserialize<TreeSnapshotSettings>(text)!;

    public bool IsDue(long now) => PausedAt == 0 && now >= StartsAt && Schedule.IsDue(ScheduledAt, now);

    public bool IsFull(HeldSpace held) =>
        (MaxBytes > 0 && held.Bytes >= MaxBytes) || (MaxPercent > 0 && held.Reaches(MaxPercent));

    public TreeSnapshot? Find(string name) => Snapshots.FirstOrDefault(snapshot => snapshot.Name == name);

    /// <summary>Adds a snapshot. Slots are used in turn, so that cached ids do not lead to another snapshot.</summary>
    public TreeSnapshotSettings With(TreeSnapshot snapshot)
    {
        var slot = LastSlot;
        do slot = (slot % TreeSnapshotIds.MaxSlot) + 1;
        while (Snapshots.Any(other => other.Slot == slot));
        return this with
        {
            Snapshots = Snapshots.Add(snapshot with { Slot = slot }),
            LastEpoch = snapshot.Epoch,
            LastSlot = slot,
        };
    }

    public TreeSnapshotSettings Without(params IReadOnlyCollection<TreeSnapshot> removed) =>
        this with
        {
            Snapshots = Snapshots.RemoveRange(removed),
            Removals = Removals + (ulong)removed.Count,
        };

    public string Serialize() => JsonSerializer.Serialize(this);
}
