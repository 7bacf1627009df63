using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Holds the usage charged to an owner. <paramref name="Logical"/> is the sum of the file sizes, and
/// <paramref name="Physical"/> includes replicas and parity.
/// </summary>
/// <param name="BookedFiles">The number of uncommitted opens.</param>
/// <param name="BookedBytes">The physical bytes that uncommitted opens have reserved.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Usage(ulong Files, ulong Logical, ulong Physical, ulong BookedFiles, ulong BookedBytes)
{
    public static Usage Measure(FileRecord file) =>
        new(
            file.Attributes.ContainsKey(SharedNames.CountedKey) ? 0UL : 1,
            file.Content.Size,
            file.Content.Layout.PhysicalOf(file.Content.Size),
            0,
            0
        );

    public static Usage Measure(DirectoryProtocol.OpenRecord open) =>
        open.IsIdle ? default : new(0, 0, 0, 1, open.Plan.Layout.PhysicalOf(open.Plan.Booking));

    public static Usage operator +(Usage a, Usage b) =>
        unchecked(
            new(
                a.Files + b.Files,
                a.Logical + b.Logical,
                a.Physical + b.Physical,
                a.BookedFiles + b.BookedFiles,
                a.BookedBytes + b.BookedBytes
            )
        );

    public static Usage operator -(Usage a, Usage b) =>
        unchecked(
            new(
                a.Files - b.Files,
                a.Logical - b.Logical,
                a.Physical - b.Physical,
                a.BookedFiles - b.BookedFiles,
                a.BookedBytes - b.BookedBytes
            )
        );
}

/// <summary>The usage of one owner, which is a pair of a user and a group.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("owner-usage")]
public readonly partial record struct OwnerUsage([Field(1, 2)] Owner Owner, [Field(3, 4, 5, 6, 7)] Usage Usage);

/// <summary>
/// Provides arithmetic on usage tables: arrays sorted by uid and then gid, which omit owners without usage. Sums and
/// differences cost O(owners).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class UsageTable
{
    public static readonly ImmutableArray<OwnerUsage> Empty = [];

    public static ImmutableArray<OwnerUsage> Plus(this ImmutableArray<OwnerUsage> table, Owner owner, Usage usage) =>
        Change(table, owner, u => u + usage);

    public static ImmutableArray<OwnerUsage> Minus(this ImmutableArray<OwnerUsage> table, Owner owner, Usage usage) =>
        Change(table, owner, u => u - usage);

    /// <summary>Adds several tables into one.</summary>
    public static ImmutableArray<OwnerUsage> Sum(IEnumerable<ImmutableArray<OwnerUsage>> tables)
    {
        var sums = new SortedDictionary<Owner, Usage>(OwnerComparer.Instance);
        foreach (var table in tables)
            Accumulate(sums, table, +1);
        return Table(sums);
    }

    /// <summary>Returns the table minus the tables in <c>gone</c>, plus those in <c>come</c>.</summary>
    public static ImmutableArray<OwnerUsage> Exchange(
        this ImmutableArray<OwnerUsage> table,
        IEnumerable<ImmutableArray<OwnerUsage>> gone,
        IEnumerable<ImmutableArray<OwnerUsage>> come
    )
    {
        var sums = new SortedDictionary<Owner, Usage>(OwnerComparer.Instance);
        Accumulate(sums, table, +1);
        foreach (var one in come)
            Accumulate(sums, one, +1);
        foreach (var one in gone)
            Accumulate(sums, one, -1);
        return Table(sums);
    }

    private static ImmutableArray<OwnerUsage> Change(
        ImmutableArray<OwnerUsage> table,
        Owner owner,
        Func<Usage, Usage> change
    )
    {
        var low = 0;
        var high = table.Length - 1;
        while (low <= high)
        {
            var middle = (low + high) >> 1;
            var order = OwnerComparer.Instance.Compare(table[middle].Owner, owner);
            if (order == 0)
            {
                var changed = change(table[middle].Usage);
                return changed == default
                    ? table.RemoveAt(middle)
                    : table.SetItem(middle, new OwnerUsage(owner, changed));
            }
            if (order < 0)
                low = middle + 1;
            else
                high = middle - 1;
        }
        var fresh = change(default);
        return fresh == default ? table : table.Insert(low, new OwnerUsage(owner, fresh));
    }

    private static void Accumulate(SortedDictionary<Owner, Usage> sums, ImmutableArray<OwnerUsage> table, int sign)
    {
        foreach (var (owner, usage) in table)
        {
            var before = sums.GetValueOrDefault(owner);
            sums[owner] = sign > 0 ? before + usage : before - usage;
        }
    }

    private static ImmutableArray<OwnerUsage> Table(SortedDictionary<Owner, Usage> sums) =>
        [.. sums.Where(s => s.Value != default).Select(s => new OwnerUsage(s.Key, s.Value))];

    private sealed class OwnerComparer : IComparer<Owner>
    {
        public static readonly OwnerComparer Instance = new();

        public int Compare(Owner x, Owner y) => x.Uid != y.Uid ? x.Uid.CompareTo(y.Uid) : x.Gid.CompareTo(y.Gid);
    }
}
