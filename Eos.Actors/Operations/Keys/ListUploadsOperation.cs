using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Lists one page of a bucket's unfinished uploads. It omits those whose directory was renamed or moved to the recycle
/// bin, because their keys no longer lead to them.
/// </summary>
internal sealed class ListUploadsOperation(ListUploads request, VirtualIdentity who, OperationFacts facts)
    : KeyOperation(request, who, facts)
{
    private const int PageSize = 256;

    protected override async Task<IFinal> RunInBucketAsync()
    {
        var (reply, end) = await AskFolderAsync(Bucket, at => Lookup(at, ""));
        if (reply is not DirectoryProtocol.Found bucket)
            return end ?? Refuse(reply, Bucket);
        if (Authorize(EntryAction.List, Bucket, bucket.Self) is { } denied)
            return Refuse(denied, Bucket);

        var after = UploadNames.IsId(request.After) ? request.After : "";
        if (
            after.Length == 0
            && await FolderUploadListing.ReadAsync(Session, bucket.Directory, request.After) is [_, ..] earlier
        )
            return new UploadListing(Op, earlier, More: true);

        for (; ; )
        {
            var (rows, more) = await ReadRowsAsync(after);
            var reachable = await KeepReachableAsync(rows);
            if (reachable.Count > 0 || !more)
                return new UploadListing(Op, [.. reachable], more);
            after = rows[^1].Id;
        }
    }

    private async Task<(List<UploadRow> Rows, bool More)> ReadRowsAsync(string after)
    {
        var bucket = request.At.BucketId;
        var cursor = after.Length > 0 ? UploadIndex.Key(bucket, after) : [];
        if (await Context.ReadRowsAsync(UploadIndex.Name, UploadIndex.Key(bucket, ""), cursor, PageSize) is { } page)
            return ([.. page.Rows.Select(row => UploadRow.Codec.Decode(row.Value))], page.More);

        // An embedded node has no indexes.
        var found = new RecordCollector(bucket);
        await new TreeWalk(Context, found, () => Identity.Caller.Root, Facts).RunAsync([
            new TreeNode($"{Bucket}", 0, bucket, null, null),
        ]);
        var rows = found.Rows.Values.Where(row => string.CompareOrdinal(row.Id, after) > 0).ToList();
        return ([.. rows.Take(PageSize)], rows.Count > PageSize);
    }

    private async Task<List<UploadRow>> KeepReachableAsync(List<UploadRow> rows)
    {
        var lost = new HashSet<UploadRow>();
        foreach (var together in rows.GroupBy(row => (row.Directory, Path: $"{FolderOf(row.Key)}")))
        {
            // A directory that the caller may not enter can't be checked.
            var (reply, end) = await AskFolderAsync(FolderOf(together.First().Key), at => Lookup(at, ""));
            if (end is null && reply?.Directory != together.Key.Directory)
                lost.UnionWith(together);
        }

        return rows.FindAll(row => !lost.Contains(row));
    }

    private EosPath FolderOf(string key) => FolderOf(Bucket, request.At with { Key = key, Upload = "" });

    private sealed class RecordCollector(DirectoryId bucket) : ITreeVisitor
    {
        public SortedDictionary<string, UploadRow> Rows { get; } = new(StringComparer.Ordinal);

        public TreeStep Plan(TreeNode directory) => TreeStep.Descend;

        public void File(TreeNode directory, FileEntry file)
        {
            if (UploadIndex.RowOf(directory.Id, file) is var (home, row) && home == bucket)
                Rows[row.Id] = row;
        }

        public void Enter(TreeNode directory) { }

        public void Leave(TreeNode directory) { }

        public void Fail(TreeNode directory, Refusal why) { }

        public Task PauseAsync() => Task.CompletedTask;
    }
}
