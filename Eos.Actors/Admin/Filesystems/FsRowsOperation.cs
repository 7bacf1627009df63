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
/// One file that a filesystem has by the rows of the index: where it is, and its record. Null: there is no such file,
/// the row is a ghost.
/// </summary>
internal sealed record FsFile(FileId Id, string Path, DirectoryId Parent, FileRecord? Record)
{
    /// <summary>Filesystems that are to delete it.</summary>
    public ImmutableArray<FsId> Unlinked { get; init; } = [];

    public ImmutableArray<Finding> Findings { get; init; } = [];

    /// <summary>Its name, or its number where nobody knows one.</summary>
    public string Name => Path[(Path.LastIndexOf('/') + 1)..];
}

/// <summary>
/// What goes through the files of a filesystem by the rows of the index, some hundred for each request, in the order of
/// their numbers. The client asks on behind the last one: so rows may come and go meanwhile.
/// </summary>
internal abstract class FsRowsOperation(Administer request, FsId fs, VirtualIdentity who, OperationFacts facts)
    : ReplicaOperation(request.Head, who, facts)
{
    /// <summary>Rows in one reading, and files in one report.</summary>
    private const int PageSize = 1000,
        FilesOfReport = 300;

    private readonly Dictionary<DirectoryId, EosPath> _paths = [];

    protected FsId Fs => fs;
    protected Administer Request => request;
    protected List<AdminRecord> Records { get; } = [];
    protected List<string> Lines { get; } = [];

    protected override async Task<IFinal> RunAsync()
    {
        var after = request.From == 0 ? default : NamespaceIndex.Key(fs, new FileId(request.From)).AsMemory();
        var page = await Context.ReadRowsAsync(NamespaceIndex.Replicas, NamespaceIndex.Key(fs), after, FilesOfReport);
        if (page is null)
            return Refuse(Errno.NotSupported, "this instance has no indexes: what a filesystem has is not known");
        var files = new List<FsFile>();
        foreach (var row in page.Rows)
            files.Add(await LookAsync(NamespaceIndex.FileOf(row.Key.Span), NamespaceIndex.DirectoryOf(row.Value.Span)));
        var findings = await ServiceRows.ReadFindingsAsync(Context, files.Select(file => file.Id));
        files = files.ConvertAll(file => file with { Findings = [.. findings[file.Id]] });
        await HandleAsync(files, isLast: !page.More);
        return new Report(Op, [.. Records], [.. Lines], page.More ? files[^1].Id.Value : 0);
    }

    /// <summary>What is done and told of some of the files.</summary>
    protected abstract Task HandleAsync(IReadOnlyList<FsFile> files, bool isLast);

    /// <summary>Replicas that wait to be deleted.</summary>
    protected async Task<ulong> CountUnlinkedAsync()
    {
        var after = default(ReadOnlyMemory<byte>);
        var count = 0UL;
        while (true)
        {
            var page = await Context.ReadRowsAsync(NamespaceIndex.Unlinked, NamespaceIndex.Key(fs), after, PageSize);
            count += (ulong)(page?.Rows.Length ?? 0);
            if (page is not { More: true })
                return count;
            after = page.Rows[^1].Key;
        }
    }

    private async Task<FsFile> LookAsync(FileId file, DirectoryId directory)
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
        if (found?.File.Id != file || !found.File.Content.Locations.Contains(fs))
            found = null;
        var shown = name.Length > 0 ? name : file.ToString();
        return new FsFile(file, path is null ? name : path.Child(shown).ToString(), directory, found?.File)
        {
            Unlinked = found?.Unlinked ?? [],
        };
    }
}
