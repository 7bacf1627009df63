using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Admin;

/// <summary>What the records on the disks say of one file. Pure.</summary>
internal static class SalvageRules
{
    private const uint OwnerOnly = 0x180;

    /// <summary>The newest version of which enough lies there to read it; null: there is none.</summary>
    public static FileRecord? FindVersion(IEnumerable<(FsId Fs, ReplicaRecord Record)> found, Instant now) =>
        found
            .GroupBy(copy => copy.Record.Open)
            .Select(version => Describe([.. version], now))
            .Where(file => file.Content.Locations.Length >= file.Content.Layout.Needed)
            .OrderByDescending(file => (file.Content.Generation, file.Content.Locations.Length))
            .FirstOrDefault();

    /// <summary>Whether the file's own places have enough of its version to read it.</summary>
    public static bool HasBytes(FileRecord file, IEnumerable<(FsId Fs, ReplicaRecord Record)> found) =>
        (file.Content.Size == 0 && file.Content.Locations.IsEmpty)
        || found.Count(copy => copy.Record.Open == file.Open && file.Content.Locations.Contains(copy.Fs))
            >= file.Content.Layout.Needed;

    private static FileRecord Describe(List<(FsId Fs, ReplicaRecord Record)> copies, Instant now)
    {
        var record = copies[0].Record;
        ImmutableArray<FsId> places =
        [
            .. (record.Stripe is null ? copies : copies.DistinctBy(copy => copy.Record.Stripe)).Select(copy => copy.Fs),
        ];
        var whole = record.Stripe is null
            ? (record.Size, record.Checksum)
            : copies.Select(copy => copy.Record.OfFile).FirstOrDefault(known => known is not null);

        // Stripes alone do not say how many zeros fill their last cells.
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
            OwnerOnly,
            new Times(now, record.Modified, now),
            content with
            {
                Generation = record.Generation,
            },
            ImmutableSortedDictionary<string, string>.Empty
        );
    }
}
