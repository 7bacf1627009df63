using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>From the number of a file or directory to its path: by the rows of the indexes, upwards.</summary>
public partial class DirectoryClient
{
    /// <summary>As deep as two paths of 4096 bytes can be.</summary>
    private const int MaxDepth = EosPath.MaxPath;

    /// <summary>False: rows were asked for, and the instance keeps none.</summary>
    protected bool HasIndexes { get; private set; } = true;

    /// <summary>A name in a directory that is given by its number, so that its path may have any length.</summary>
    private async Task<Result<EosPath>> FindInAsync(string directory, string name)
    {
        if (EosPath.CheckName(name) is { } refusal)
            return Refuse(refusal);
        var (parent, end) = await FindByNumberAsync(directory);
        if (end is not null)
            return new(end);
        return Limits.Look(parent.Child(name)) is { } limit ? Refuse(limit) : parent.Child(name);
    }

    private async Task<Result<EosPath>> FindByNumberAsync(string text)
    {
        var (number, refusal) = EntryNumber.Parse(text);
        if (refusal is not null)
            return Refuse(refusal);
        var names = new Stack<string>();
        var at = number.Directory;
        if (number.File is { } file)
        {
            var spot = await ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(file));
            if (spot is { Name.Length: > 0 } named)
            {
                names.Push(named.Name);
                at = named.Directory;
            }
            else if (TakesDetached && spot is { } keeper)
            {
                if (await FindDetachedAsync(text, keeper.Directory, file) is { } denied)
                    return denied;
            }
        }
        if (await AscendAsync(at, names) is { } path)
            return Limits.Look(path) is { } limit ? Refuse(limit) : path;
        if (!HasIndexes)
            return Refuse(Errno.NotSupported, $"{text}: this instance has no indexes, nothing is found by its number");
        return Refuse(Errno.NoEntry, $"{text}: {(number.File is null ? "no such directory" : Tombstone)}");
    }

    /// <summary>From a directory up to the root: its path with those names below it. Null: there is none.</summary>
    protected async Task<EosPath?> AscendAsync(DirectoryId? directory, Stack<string> names)
    {
        while (directory is { } at && at != DirectoryId.Root && names.Count < MaxDepth)
        {
            var spot = await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(at));
            if (spot is { } named)
                names.Push(named.Name);
            directory = spot?.Directory;
        }
        return directory == DirectoryId.Root ? names.Aggregate(EosPath.Root, (path, name) => path.Child(name)) : null;
    }

    /// <summary>Where the row of an index says that a file or directory is. Null: there is no row.</summary>
    protected async Task<NamespaceIndex.Spot?> ReadSpotAsync(string index, byte[] key)
    {
        var rows = await Context.ReadRowsAsync(index, key, default, 1);
        HasIndexes = rows is not null;
        return rows is { Rows: [var row, ..] } ? NamespaceIndex.SpotOf(row.Value.Span) : null;
    }
}
