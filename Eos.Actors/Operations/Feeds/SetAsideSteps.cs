using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Moves the entries that a mirror replaces into a directory of their own, and brings them back.</summary>
[Deletion(DeletionKind.Exempt, "Moves entries aside, and removes only empty directories.")]
internal sealed class SetAsideSteps(TreeSteps steps, DirectorySession session)
{
    /// <summary>The attribute with the original path of an entry that a mirror has set aside.</summary>
    public const string PathKey = "sys.mirror.path";

    /// <summary>The name of a set-aside link in the directory that records its path.</summary>
    private const string LinkName = "link";

    private const int MaxDuplicates = 16;

    private static readonly uint RootOnly = Modes.Parse("700");

    /// <summary>Moves an entry aside, under one of the <see cref="ReplacedNames"/>.</summary>
    /// <param name="isDuplicate">Whether the tree keeps the same contents under the entry's name.</param>
    public async Task<bool> SetAsideAsync(TreeName from, TreeEntry entry, DirectoryId aside, bool isDuplicate)
    {
        var path = await steps.PathOfAsync(new(from.Directory, entry.Name));
        var key = entry.IsLost ? MirrorKeys.Digest($"lost {entry.Key}") : entry.Key;
        var name = await NameAsideAsync(
            key,
            entry.Name,
            entry.IsDirectory || entry.IsLost || isDuplicate ? null : path
        );
        if (entry is { Link.Length: 0, IsShared: false })
        {
            if (entry.IsDirectory)
                await steps.FindAsync(new(entry.Id));
            await RecordPathAsync(entry.IsDirectory ? new(new(entry.Id), "") : from, path);
            return await steps.MoveAsync(from, new(aside, name));
        }

        // A link has no attributes of its own, so a directory around it records the path.
        var properties = new FileImport(default(Owner), RootOnly, session.Facts.Now, NoOptions);
        var wrapper = await steps.MakeDirectoryAsync(aside, new(name, IsDirectory: true, 0, properties));
        await RecordPathAsync(new(wrapper, ""), path);
        return await steps.MoveAsync(from, new(wrapper, LinkName));
    }

    /// <summary>Creates an empty file aside, which records the properties and the path of an entry.</summary>
    public async Task<bool> RecordAsideAsync(TreeName of, TreeEntry record, string prefix, DirectoryId aside)
    {
        var path = await steps.PathOfAsync(of);
        var name = await NameAsideAsync(prefix, path[(path.LastIndexOf('/') + 1)..], null);
        await steps.CopyAsync(aside, record with { Name = name });
        await RecordPathAsync(new(aside, name), path);
        return true;
    }

    /// <summary>Moves aside the earlier versions of a file that leaves its name, if there are any.</summary>
    public async Task<bool> SetVersionsAsideAsync(TreeName file, string key, DirectoryId aside)
    {
        var at = file with { Name = HiddenNames.VersionsOf(file.Name) };
        if (
            await session.AskAsync(session.Lookup(at.Directory, at.Name))
            is not DirectoryProtocol.Found { Entry: ChildEntry versions }
        )
            return false;
        session.Learn(at.Directory, versions);
        await RecordPathAsync(new(versions.Id, ""), await steps.PathOfAsync(at));
        return await steps.MoveAsync(at, new(aside, await NameAsideAsync(VersionsKey(key), file.Name, null)));
    }

    /// <summary>Gives a renamed file its earlier versions back, unless its new name has some.</summary>
    public async Task<bool> RestoreVersionsAsync(DirectoryId[] asides, string key, TreeName file)
    {
        var to = file with { Name = HiddenNames.VersionsOf(file.Name) };
        if (EosPath.CheckName(to.Name) is not null)
            return false;
        foreach (var aside in asides)
        {
            if (await FindAsideAsync(aside, VersionsKey(key)) is not { } versions)
                continue;
            if (
                await session.AskAsync(session.Lookup(to.Directory, to.Name)) is DirectoryProtocol.Found { Entry: null }
            )
                return await steps.MoveAsync(new(aside, versions.Name), to);
        }
        return false;
    }

    /// <summary>Restores the latest entry that was set aside with the key.</summary>
    /// <returns>The entry, or null if none has the key.</returns>
    public async Task<TreeEntry?> RestoreSetAsideAsync(DirectoryId[] asides, string key, TreeName to)
    {
        foreach (var aside in asides)
        {
            if (await FindAsideAsync(aside, key) is not { } found)
                continue;
            if (await steps.TryMoveAsync(new(aside, found.Name), key, to) is { } entry)
                return entry;
            if (
                found is not ChildEntry wrapper
                || await steps.TryMoveAsync(new(wrapper.Id, LinkName), key, to) is not { } link
            )
                continue;
            if (await steps.FindAsync(aside) is { } parent)
                await session.WithOwnIdAsync(call =>
                    new EntryMover(session).RemoveDirectoryAsync(found.Name, parent, wrapper, call)
                );
            return link;
        }

        return null;
    }

    private static string VersionsKey(string key) => MirrorKeys.Digest($"versions {key}");

    private async Task<string> NameAsideAsync(string key, string name, string? series) =>
        ReplacedNames.Of(
            key,
            session.Facts.Now.Seconds,
            await session.Context.NextNumberAsync(IdProtocol.Counter.File),
            name,
            series
        );

    /// <summary>Records an entry's path, unless its attributes are at their size limit.</summary>
    private async Task RecordPathAsync(TreeName at, string path)
    {
        try
        {
            await steps.ChangeAsync(call => new DirectoryProtocol.SetAttributes(
                at.Directory,
                call,
                at.Name,
                NoOptions.Add(PathKey, path),
                [],
                OnlyNew: false
            ));
        }
        catch (EosException full) when (full.Why == Errno.NoSpace)
        {
            // The entry's name still tells what it was.
        }
    }

    /// <summary>Finds the latest entry set aside with the key, as an older one may lack its hard links.</summary>
    private async Task<DirectoryEntry?> FindAsideAsync(DirectoryId aside, string key) =>
        Listings
            .PageOf(
                await session.AskAsync(new DirectoryProtocol.ReadPage(aside, session.Facts.NewOp(), key, MaxDuplicates))
            )
            ?.Entries.LastOrDefault(one => one.Name.StartsWith(key, StringComparison.Ordinal));
}
