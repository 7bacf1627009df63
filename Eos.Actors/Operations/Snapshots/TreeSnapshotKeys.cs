using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Namespace.KeyCommands;

namespace Eos.Operations;

/// <summary>
/// Lists the S3 keys of a directory in a snapshot. It reads the entries of a range of keys, and lets
/// <see cref="KeyOrder"/> sort them as a directory would.
/// </summary>
internal sealed class TreeSnapshotKeys(TreeSnapshotReader reader)
{
    private static readonly string[] Prefixes = ["", ObjectNames.EscapedFile, ObjectNames.EscapedFolder];

    /// <param name="self">The directory's record, with its virtual id.</param>
    /// <param name="show">Converts entries to their form in the snapshot.</param>
    public async Task<KeyPage> ReadAsync(
        ReadKeys query,
        DirectoryRecord self,
        Func<IEnumerable<DirectoryEntry>, Task<List<DirectoryEntry>>> show
    )
    {
        while (true)
        {
            var (entries, last) = await ReadRangeAsync(TreeSnapshotIds.Real(self.Id), query.Range.From);
            var pages = (await show(entries)).Aggregate(EntryPages.Empty, (all, entry) => all.Set(entry));
            var page = KeyOrder.ReadPage(DirectoryState.Unborn with { Self = self, Entries = pages }, query);
            if (last is null)
                return page;

            var rows = page.Rows.RemoveAll(row => NameOrder.Instance.Compare(row.Key, last) > 0);
            if (!rows.IsEmpty)
                return page with { Rows = rows, More = true };
            query = query with { Range = query.Range with { From = KeyRange.After(last), AfterVersion = "" } };
        }
    }

    /// <summary>
    /// Reads the entries of all keys from one key up to the returned one, or to the end if that is null.
    /// </summary>
    private async Task<PastEntries> ReadRangeAsync(DirectoryId directory, string from)
    {
        // The key of a folder ends with a slash, so it can come after a key that starts with the folder's name.
        var names = Enumerable
            .Range(0, Math.Min(from.Length, EosPath.MaxName) + 1)
            .Where(end => end == from.Length || from[end] <= '/')
            .Select(end => from[..end]);
        var (entries, last) = (new List<DirectoryEntry>(), default(string));
        foreach (var prefix in Prefixes)
        {
            foreach (var name in names.Select(name => prefix + name).Where(name => EosPath.CheckName(name) is null))
                if (EntryRoles.OfName(name).HasKey() && await reader.FindAsync(directory, name) is { } entry)
                    entries.Add(entry);

            var range = await reader.ReadEntriesAsync(directory, prefix + from);
            entries.AddRange(range.Entries.Where(entry => entry.Name.StartsWith(prefix, StringComparison.Ordinal)));
            if (range.Last is { } end && end.StartsWith(prefix, StringComparison.Ordinal))
                last = new[] { last, end[prefix.Length..] }.OfType<string>().Min(NameOrder.Instance);
        }

        return new(entries, last);
    }
}
