using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Finds a bucket's multipart uploads wherever they are in it. An upload whose directory has left the bucket, such as
/// for the recycle bin, no longer exists.
/// </summary>
/// <param name="path">The bucket's path, with symbolic links resolved.</param>
internal sealed class BucketUploads(
    Head head,
    DirectoryId bucket,
    EosPath path,
    VirtualIdentity who,
    OperationFacts facts,
    IOperationContext context
) : DirectoryClient(head, who, facts, context)
{
    private const int PageSize = 256;

    /// <summary>The paths of the directories seen so far, or null for those outside the bucket.</summary>
    private readonly Dictionary<DirectoryId, EosPath?> _folders = new() { [bucket] = path };

    /// <summary>Returns the uploads after an id whose keys have a prefix. The page is empty only at the end.</summary>
    /// <param name="isShown">Selects the folders whose uploads are listed.</param>
    public async Task<(List<UploadRow> Rows, bool More)> ListAsync(
        string prefix,
        string after,
        Func<EosPath, Task<bool>> isShown
    )
    {
        for (; ; )
        {
            var (rows, more) = await ReadAsync("", after);
            var inside = new List<UploadRow>();
            foreach (var row in rows.Where(row => row.Key.StartsWith(prefix, StringComparison.Ordinal)))
            {
                var folder = await FindFolderAsync(row.Directory);
                if (folder is not null && await isShown(folder))
                    inside.Add(row);
            }

            if (inside.Count > 0 || !more)
                return (inside, more);
            after = rows[^1].Id;
        }
    }

    /// <summary>Returns an upload's address in its present directory, or null if the key has no such upload.</summary>
    public async Task<KeyAddress?> FindAsync(KeyAddress upload)
    {
        foreach (var row in (await ReadAsync(upload.Upload, "")).Rows.Where(row => row.Key == upload.Key))
        {
            if (await FindFolderAsync(row.Directory) is { } folder)
                return new($"{folder}", row.Directory, "") { Upload = row.Id };
        }

        return null;
    }

    /// <param name="id">The only id to read, or empty for all.</param>
    private async Task<(List<UploadRow> Rows, bool More)> ReadAsync(string id, string after)
    {
        var cursor = after.Length > 0 ? UploadIndex.Key(bucket, after, new DirectoryId(ulong.MaxValue)) : [];
        if (await Context.ReadRowsAsync(UploadIndex.Name, UploadIndex.Prefix(bucket, id), cursor, PageSize) is { } page)
            return ([.. page.Rows.Select(row => UploadRow.Codec.Decode(row.Value))], page.More);

        // An embedded node has no indexes.
        var found = new RecordCollector(bucket, _folders);
        await new TreeWalk(Context, found, () => Identity.Caller.Root, Facts).RunAsync([
            new TreeNode($"{path}", 0, bucket, null, null),
        ]);
        var rows = found
            .Rows.Where(row => row.Id.StartsWith(id, StringComparison.Ordinal))
            .Where(row => string.CompareOrdinal(row.Id, after) > 0)
            .OrderBy(row => row.Id, StringComparer.Ordinal)
            .ToList();
        return ([.. rows.Take(PageSize)], rows.Count > PageSize);
    }

    private async Task<EosPath?> FindFolderAsync(DirectoryId directory)
    {
        if (_folders.TryAdd(directory, null))
        {
            if (await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(directory)) is { } spot)
                _folders[directory] = (await FindFolderAsync(spot.Directory))?.Child(spot.Name);
        }

        return _folders[directory];
    }

    private sealed class RecordCollector(DirectoryId bucket, Dictionary<DirectoryId, EosPath?> folders) : ITreeVisitor
    {
        public List<UploadRow> Rows { get; } = [];

        public TreeStep Plan(TreeNode directory) => TreeStep.Descend;

        public void File(TreeNode directory, FileEntry file)
        {
            if (UploadIndex.RowOf(directory.Id, file) is not var (home, row) || home != bucket)
                return;
            Rows.Add(row);
            folders[directory.Id] = EosPath.ParseUnchecked(directory.Path);
        }

        public void Enter(TreeNode directory) { }

        public void Leave(TreeNode directory) { }

        public void Fail(TreeNode directory, Refusal why) { }

        public Task PauseAsync() => Task.CompletedTask;
    }
}
