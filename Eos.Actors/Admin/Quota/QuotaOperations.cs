using System.ComponentModel;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Sends a quota command to one directory and reports the result as text lines.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class QuotaChangeOperation(
    Administer request,
    VirtualIdentity who,
    string text,
    Func<DirectoryId, DirectoryProtocol.Call, DirectoryProtocol.ICommand> command,
    Func<string, IEnumerable<string>> lines,
    OperationFacts facts
) : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseAsync(text);
        if (refused is not null)
            return refused;
        var done = await ChangeAtAsync(path, path, directory => command(directory, Call));
        if (await ResolveDirectoryIdAsync(path) is ({ } place, null))
        {
            Facts.Cache.Forget(place.Directory);
            if (done is Done && !await new QuotaNodeFinder(Facts, Context).NoteChangeAsync(place.Directory))
                return new Unknown(Op, "the metadata store does not respond");
        }

        return done is Done ? new Report(Op, [], [.. lines(PathMap.Ended(path.ToString()))]) : done;
    }
}

/// <summary>Recounts the entries of all directories in a tree, deepest first.</summary>
/// <param name="depth">The number of levels below the top directory, or 0 for all.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RecountOperation(
    Administer request,
    VirtualIdentity who,
    string text,
    ulong depth,
    OperationFacts facts
) : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseAsync(text);
        if (refused is not null)
            return refused;
        var (top, end) = await GetCachedDirectoryAsync(path);
        if (end is not null)
            return end;
        var levels = new List<List<DirectoryId>> { new() { top.Directory } };
        while (levels[^1].Count > 0 && (depth == 0 || (ulong)levels.Count <= depth))
            levels.Add(await FindChildrenAsync(levels[^1]));
        foreach (var level in Enumerable.Reverse(levels))
        {
            var replies = await ChangeEachAsync(level, (directory, call) =>
                new QuotaProtocol.RecountTotals(directory, call)
            );
            if (replies.OfType<DirectoryProtocol.Refused>().FirstOrDefault() is { } left)
                return Refuse(left, path);
        }
        return new Report(Op, [], []);
    }

    /// <summary>Returns the subdirectories of the given directories, reading them page by page.</summary>
    private async Task<List<DirectoryId>> FindChildrenAsync(IEnumerable<DirectoryId> directories)
    {
        var found = new List<DirectoryId>();
        var open = directories.Select(directory => (Directory: directory, After: "")).ToList();
        while (open.Count > 0)
        {
            var replies = await AskAllAsync(
                open.Select(o => new DirectoryProtocol.ReadPage(
                    o.Directory,
                    Facts.NewOp(),
                    o.After,
                    EntryPages.MaxEntries
                ))
            );
            open = [];
            foreach (var page in replies.OfType<DirectoryProtocol.Page>())
            {
                found.AddRange(page.Entries.OfType<ChildEntry>().Select(child => child.Id));
                if (page.NextCursor() is { } after)
                    open.Add((page.Directory, after));
            }
        }
        return found;
    }
}
