using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Api.FeedProtocol;

namespace Eos.Services;

/// <summary>Reads descriptions from either site, in as many requests as they need.</summary>
internal static class DescriptionPages
{
    /// <returns>Null if the directory was removed; its parent's feed row covers that.</returns>
    public static async Task<Dictionary<string, TreeEntry>?> ListAsync(
        DirectoryId directory,
        Func<TreeName, Task<Described>> read
    )
    {
        var entries = new Dictionary<string, TreeEntry>();
        var after = "";
        do
        {
            var page = await read(new(directory, after));
            if (page.Entries.FirstOrDefault(one => one.Entry is null) is { } failed)
                return failed.Why == Errno.NoEntry ? null : throw new EosException(failed.Why, failed.Text);
            foreach (var (entry, _, _) in page.Entries)
                entries[entry!.Name] = entry;
            after = page.Next;
        } while (after.Length > 0);
        return entries;
    }

    public static async Task<List<Description>> DescribeAsync(
        List<TreeName> names,
        Func<ImmutableArray<TreeName>, Task<Described>> describe
    )
    {
        var all = new List<Description>();
        while (all.Count < names.Count)
            all.AddRange((await describe([.. names.Skip(all.Count).Take(MaxNames)])).Entries);
        return all;
    }
}
