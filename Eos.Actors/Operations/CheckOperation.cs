using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// `ns check`: walks everything and compares it: directories with what they and their parents say of them, quota nodes
/// with what is in them, the rows of the indexes with the entries, replicas with what filesystems have. What changes
/// meanwhile may look wrong; what is wrong stays so when it is run again.
/// </summary>
public sealed class CheckOperation(CheckNamespace request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    private const int PageSize = 1000;

    /// <summary>Buckets that are looked at closely in one run.</summary>
    private const int Closely = 64;

    /// <summary>Those in which every row stands for something in a directory.</summary>
    private static readonly string[] Indexes =
    [
        NamespaceIndex.Files,
        NamespaceIndex.Directories,
        NamespaceIndex.Replicas,
        NamespaceIndex.Incomplete,
    ];

    private delegate void RowHandler(string index, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    protected override async Task<IFinal> RunAsync()
    {
        if (!Who.IsRoot)
            return Refuse(Errno.NotPermitted, "only root can check the namespace");
        var report = new TreeReport(Op, Context, Facts);
        var walked = Indexes.ToDictionary(i => i, _ => new RowSums());
        var read = Indexes.ToDictionary(i => i, _ => new RowSums());
        var onDisk = new SortedDictionary<uint, ulong>();

        await WalkAsync(report, (index, key, value) => walked.GetValueOrDefault(index)?.Add(key, value));
        var hasRows = await ScanAsync(
            (index, key, value) =>
            {
                if (Indexes.Contains(index) && !IsDetached(index, value))
                    read[index].Add(key, value);
                if (index is NamespaceIndex.Replicas or NamespaceIndex.Unlinked)
                    onDisk[NamespaceIndex.FsOf(key).Value] =
                        onDisk.GetValueOrDefault(NamespaceIndex.FsOf(key).Value) + 1;
            }
        );
        if (hasRows)
        {
            var closely = Indexes.ToDictionary(
                i => i,
                i => (IReadOnlySet<int>)walked[i].Differences(read[i]).Take(Closely).ToHashSet()
            );
            if (closely.Values.Any(buckets => buckets.Count > 0))
                await CompareAsync(closely, report);
            foreach (var fs in Facts.View().Filesystems.Values)
                Compare(fs, onDisk.GetValueOrDefault(fs.Report.Identity.Id.Value), report);
        }
        await report.SendAsync();
        return report.Done;
    }

    /// <summary>Compares directories with each other, and hands on the rows that they should have.</summary>
    private async Task WalkAsync(TreeReport report, RowHandler handle)
    {
        var visitor = new CheckVisitor(Context, report, Facts, (directory, entry) =>
        {
            foreach (var (index, key, value) in IndexRules.RowsOf(directory, entry))
                handle(index, key, value);
        });
        var walk = new TreeWalk(Context, visitor, () => Caller, Facts) { LearnAsync = LearnLinkAsync };
        await walk.RunAsync([new TreeNode("/", 0, DirectoryId.Root, null, null)]);
        await visitor.CompareAsync(mostOpen: 0);
    }

    /// <summary>Reads all rows of the indexes.</summary>
    /// <returns>False: the instance keeps none.</returns>
    private async Task<bool> ScanAsync(RowHandler handle)
    {
        foreach (var index in Indexes.Append(NamespaceIndex.Unlinked))
        {
            var after = default(ReadOnlyMemory<byte>);
            var hasMore = true;
            while (hasMore)
            {
                if (await Context.ReadRowsAsync(index, default, after, PageSize) is not { } page)
                    return false;
                foreach (var row in page.Rows)
                    handle(index, row.Key.Span, row.Value.Span);
                after = page.More ? page.Rows[^1].Key : after;
                hasMore = page.More;
            }
        }
        return true;
    }

    /// <summary>Where sums differ, the rows themselves are compared, in another walk that tells nothing else.</summary>
    private async Task CompareAsync(Dictionary<string, IReadOnlySet<int>> closely, TreeReport report)
    {
        var entries = new HashSet<string>();
        var rows = new HashSet<string>();
        await WalkAsync(new TreeReport(Op, Context, Facts), Keep(entries));
        await ScanAsync(Keep(rows));
        foreach (var entry in entries.Except(rows).Order(StringComparer.Ordinal))
            report.Fail("/", Errno.BadMessage, $"{entry}: has no row in the index");
        foreach (var row in rows.Except(entries).Order(StringComparer.Ordinal))
            report.Fail("/", Errno.BadMessage, $"{row}: is a row of the index and no entry");

        RowHandler Keep(HashSet<string> kept) =>
            (index, key, value) =>
            {
                if (
                    closely.TryGetValue(index, out var buckets)
                    && buckets.Contains(RowSums.BucketOf(key))
                    && !IsDetached(index, value)
                )
                    kept.Add(NamespaceIndex.Describe(index, key, value));
            };
    }

    /// <summary>
    /// A filesystem reports what it has now and then, and uploads that are under way lie there too: it may have a
    /// little more, and not less.
    /// </summary>
    private static void Compare(ViewState.Heard fs, ulong rows, TreeReport report)
    {
        if (fs.Report.Usage.Replicas < rows)
            report.Fail(
                "/",
                Errno.BadMessage,
                $"filesystem {fs.Report.Identity.Id}: has {fs.Report.Usage.Replicas} replicas, but directories say "
                    + $"{rows}"
            );
    }

    /// <summary>A removed file whose replicas wait to be deleted has a row and no entry.</summary>
    private static bool IsDetached(string index, ReadOnlySpan<byte> value) =>
        index == NamespaceIndex.Files && NamespaceIndex.SpotOf(value).Name.Length == 0;
}
