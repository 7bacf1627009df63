using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// A file that the index lists for a filesystem. <c>Record</c> is null for a ghost entry, whose file does not exist.
/// </summary>
internal sealed record FsFile(FileId Id, string Path, DirectoryId Parent, FileRecord? Record)
{
    /// <summary>The filesystems that still have to delete their copy of the file.</summary>
    public ImmutableArray<FsId> Unlinked { get; init; } = [];

    public ImmutableArray<Finding> Findings { get; init; } = [];

    /// <summary>The file's name, or its id if the name is unknown.</summary>
    public string Name => Path[(Path.LastIndexOf('/') + 1)..];
}

/// <summary>
/// The base class of commands that iterate over a filesystem's files in the index, in id order and one batch per
/// request. The client resumes after the last id, so rows may be added or removed meanwhile.
/// </summary>
internal abstract class FsRowsOperation(Administer request, FsId fs, VirtualIdentity who, OperationFacts facts)
    : ReplicaOperation(request.Head, who, facts)
{
    /// <summary>The number of rows per page, and the max number of files per report.</summary>
    private const int PageSize = 1000,
        MaxFilesPerReport = 300;

    /// <summary>The max lookups per file. A file renamed during all of them is treated as a ghost entry.</summary>
    private const int MaxLookups = 3;

    private readonly Dictionary<DirectoryId, EosPath> _paths = [];

    protected FsId Fs => fs;
    protected Administer Request => request;
    protected List<AdminRecord> Records { get; } = [];
    protected List<string> Lines { get; } = [];

    /// <summary>An error that replaces the report, or null.</summary>
    protected Refused? Failure { get; set; }

    protected override async Task<IFinal> RunAsync()
    {
        var after = request.From == 0 ? default : NamespaceIndex.Key(fs, new FileId(request.From)).AsMemory();
        var page = await Context.ReadRowsAsync(
            NamespaceIndex.Replicas,
            NamespaceIndex.Key(fs),
            after,
            MaxFilesPerReport
        );
        if (page is null)
            return Refuse(Errno.NotSupported, "cannot list the files of a filesystem: this instance has no indexes");
        var files = new List<FsFile>();
        foreach (var row in page.Rows)
        {
            var id = NamespaceIndex.FileOf(row.Key.Span);
            if (await ResolveAsync(id, NamespaceIndex.DirectoryOf(row.Value.Span)) is { } file)
                files.Add(file);
        }

        var findings = await ServiceRows.ReadFindingsAsync(Context, files.Select(file => file.Id));
        files = files.ConvertAll(file => file with { Findings = [.. findings[file.Id]] });
        await HandleAsync(files, isLast: !page.More);
        var next = page.More ? NamespaceIndex.FileOf(page.Rows[^1].Key.Span).Value : 0;
        return Failure ?? (IFinal)new Report(Op, [.. Records], [.. Lines], next);
    }

    /// <summary>Processes one batch of files and adds the results to the report.</summary>
    protected abstract Task HandleAsync(IReadOnlyList<FsFile> files, bool isLast);

    /// <summary>Counts the replicas that are waiting for deletion. Returns null if a page cannot be read.</summary>
    protected async Task<ulong?> CountUnlinkedAsync()
    {
        var count = 0UL;
        await foreach (var page in Context.ReadRowPagesAsync(NamespaceIndex.Unlinked, NamespaceIndex.Key(fs), PageSize))
        {
            if (page is null)
                return null;
            count += (ulong)page.Rows.Length;
        }
        return count;
    }

    /// <summary>Returns a file's directory from the index, or null if this filesystem has no row for it.</summary>
    protected async Task<DirectoryId?> ReadRowAsync(FileId file) =>
        await Context.ReadRowsAsync(NamespaceIndex.Replicas, NamespaceIndex.Key(fs, file), default, 1)
            is { Rows: [var row] }
            ? NamespaceIndex.DirectoryOf(row.Value.Span)
            : null;

    /// <summary>
    /// Looks up a file; returns null if it has left the filesystem. A file can be drained, renamed or removed after its
    /// row was read, so it is a ghost entry only if the row still exists after the lookup.
    /// </summary>
    private async Task<FsFile?> ResolveAsync(FileId id, DirectoryId directory)
    {
        for (var lookups = 1; ; lookups++)
        {
            var file = await LookupFileAsync(id, directory);
            if (file.Record is not null)
                return file;
            if (await ReadRowAsync(id) is not { } current)
                return null;
            if (lookups == MaxLookups)
                return file;
            directory = current;
        }
    }

    private async Task<FsFile> LookupFileAsync(FileId file, DirectoryId directory)
    {
        var spot = await ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(file));
        var name = spot?.Directory == directory ? spot.Value.Name : "";
        if (!_paths.TryGetValue(directory, out var path))
        {
            path = await AscendAsync(directory, new Stack<string>());
            if (path is not null)
                _paths[directory] = path;
        }
        var reply = name.Length > 0 ? await AskAsync(Lookup(directory, name)) : null;
        var found = (reply as DirectoryProtocol.Found)?.Entry as FileEntry;
        if (found?.File.Id != file || !found.File.Content.Holders.Contains(fs))
            found = null;
        var shown = name.Length > 0 ? name : file.ToString();
        return new FsFile(file, path is null ? name : path.Child(shown).ToString(), directory, found?.File)
        {
            Unlinked = found?.Unlinked ?? [],
        };
    }
}
