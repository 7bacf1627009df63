using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;

namespace Eos.Namespace;

/// <summary>
/// Entry counts and per-owner usage of a directory. The values wrap around, so a negative difference can be stored and
/// added later.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record EntrySums(DirectoryCounts Counts, ImmutableArray<OwnerUsage> Own)
{
    public static readonly EntrySums None = new(default, UsageTable.Empty);

    public static EntrySums Sum(IEnumerable<DirectoryEntry> entries)
    {
        var counts = default(DirectoryCounts);
        var own = new Dictionary<Owner, Usage>();
        foreach (var entry in entries)
        {
            counts = counts.Plus(entry);
            if (entry is FileEntry { File: var file })
                own[file.Owner] = own.GetValueOrDefault(file.Owner) + Usage.Measure(file);
        }
        return new EntrySums(
            counts,
            UsageTable.Sum([
                [.. own.Select(o => new OwnerUsage(o.Key, o.Value))],
            ])
        );
    }

    public EntrySums With(DirectoryEntry entry) =>
        new(
            Counts.Plus(entry),
            entry is FileEntry { File: var file } ? Own.Plus(file.Owner, Usage.Measure(file)) : Own
        );

    public EntrySums Without(DirectoryEntry entry) =>
        new(
            Counts.Minus(entry),
            entry is FileEntry { File: var file } ? Own.Minus(file.Owner, Usage.Measure(file)) : Own
        );

    public EntrySums Plus(EntrySums other) =>
        new(
            new DirectoryCounts(
                unchecked(Counts.Files + other.Counts.Files),
                unchecked(Counts.Directories + other.Counts.Directories),
                unchecked(Counts.Bytes + other.Counts.Bytes)
            ),
            UsageTable.Sum([Own, other.Own])
        );
}

/// <summary>Adds or subtracts one entry in a directory's counts. Underflow wraps around.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EntryCounts
{
    public static DirectoryCounts Plus(this DirectoryCounts counts, DirectoryEntry entry) =>
        entry is FileEntry file
            ? counts with
            {
                Files = counts.Files + 1,
                Bytes = counts.Bytes + file.File.Content.Size,
            }
            : counts with
            {
                Directories = counts.Directories + 1,
            };

    public static DirectoryCounts Minus(this DirectoryCounts counts, DirectoryEntry entry) =>
        entry is FileEntry file
            ? counts with
            {
                Files = counts.Files - 1,
                Bytes = counts.Bytes - file.File.Content.Size,
            }
            : counts with
            {
                Directories = counts.Directories - 1,
            };
}
