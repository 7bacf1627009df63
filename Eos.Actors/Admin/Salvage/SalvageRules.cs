using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Workflows;

namespace Eos.Admin;

/// <summary>Pure rules that evaluate the replica records found on the disks for one file.</summary>
internal static class SalvageRules
{
    private static readonly uint OwnerOnlyMode = Modes.Parse("600");

    /// <summary>
    /// Returns the copy that each filesystem has of each file. A pending update takes the place of the kept version,
    /// unless it cannot have been committed, because one of its locations has only older data.
    /// </summary>
    public static IEnumerable<(FsId Fs, ReplicaRecord Record)> FindCopies(IEnumerable<OrderResult> lists)
    {
        var replicas = (
            from list in lists
            from kept in list.Listed
            let pending = list.PendingUpdates.FirstOrDefault(update => update.Record.File == kept.File)
            select (list.Fs, Kept: kept, Pending: pending)
        ).ToList();
        return replicas.Select(one =>
            (one.Fs, one.Pending is { IsUsable: true } update && !IsIncomplete(update) ? update.Record : one.Kept)
        );

        bool IsIncomplete(PendingUpdate update) =>
            replicas.Exists(other =>
                update.Locations.Contains(other.Fs)
                && other.Kept.File == update.Record.File
                && other.Kept.Generation < update.Record.Generation
                && other.Pending?.Record.Open != update.Record.Open
            );
    }

    /// <summary>Returns the newest version that has enough copies to be read, or null if there is none.</summary>
    public static FileRecord? FindVersion(IEnumerable<(FsId Fs, ReplicaRecord Record)> found, Instant now) =>
        found
            .GroupBy(copy => copy.Record.Open)
            .Select(version => BuildFileRecord([.. version], now))
            .Where(file => file.Content.Locations.Length >= file.Content.Layout.Needed)
            .OrderByDescending(file => (file.Content.Generation, file.Content.Locations.Length))
            .FirstOrDefault();

    /// <summary>Checks whether the file's listed locations hold enough copies of its version to read it.</summary>
    public static bool HasBytes(FileRecord file, IEnumerable<(FsId Fs, ReplicaRecord Record)> found) =>
        (file.Content.Size == 0 && file.Content.Locations.IsEmpty)
        || CountInPlace(file, found) >= file.Content.Layout.Needed;

    /// <summary>Returns a better record for a readable file: newer data, or copies moved off an offline disk.</summary>
    /// <returns>Null if the current record should stay.</returns>
    public static FileRecord? FindBetter(
        FileRecord file,
        IEnumerable<(FsId Fs, ReplicaRecord Record)> found,
        IReadOnlySet<FsId> online,
        Instant now
    )
    {
        if (found.Any(copy => copy.Record.Generation > file.Content.Generation))
            return FindVersion(found.Where(copy => copy.Record.Generation > file.Content.Generation), now);
        if (file.Content.Locations.All(online.Contains))
            return null;
        var same = FindVersion(found.Where(copy => copy.Record.Open == file.Open), now);
        return same?.Content.Locations.Length > CountInPlace(file, found) ? same : null;
    }

    /// <summary>Checks whether a directory archives its new files to tape.</summary>
    public static bool Archives(ImmutableSortedDictionary<string, string> attributes) =>
        attributes.Any(attribute =>
            attribute.Key.StartsWith(WorkflowNames.Prefix, StringComparison.Ordinal)
            && attribute.Key.Contains(WorkflowNames.CloseWrite, StringComparison.Ordinal)
            && attribute.Value.StartsWith("proto", StringComparison.Ordinal)
        );

    private static int CountInPlace(FileRecord file, IEnumerable<(FsId Fs, ReplicaRecord Record)> found) =>
        found.Count(copy => copy.Record.Open == file.Open && file.Content.Locations.Contains(copy.Fs));

    private static FileRecord BuildFileRecord(List<(FsId Fs, ReplicaRecord Record)> copies, Instant now)
    {
        var record = copies[0].Record;
        ImmutableArray<FsId> places =
        [
            .. (record.Stripe is null ? copies : copies.DistinctBy(copy => copy.Record.Stripe)).Select(copy => copy.Fs),
        ];
        var whole = record.Stripe is null
            ? (record.Size, record.Checksum)
            : copies.Select(copy => copy.Record.OfFile).FirstOrDefault(known => known is not null);

        // Stripes alone do not record how many padding zeros their last cells contain.
        var content = whole is var (size, sum)
            ? new Content(size, sum, record.Layout, places)
            : new Content(
                record.Size * (ulong)record.Layout.Needed,
                Checksum.None,
                record.Layout.With(ChecksumType.None),
                places
            );
        return new FileRecord(
            record.File,
            record.Open,
            new Owner(record.Uid, 0),
            OwnerOnlyMode,
            new Times(now, record.Modified, now),
            content with
            {
                Generation = record.Generation,
                Lineage = copies.Select(copy => copy.Record.Lineage).FirstOrDefault(known => known is not null),
            },
            ImmutableSortedDictionary<string, string>.Empty
        );
    }
}
