using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Finds the hidden files of hard links, as root, and keeps each in the directory of one of its names. Whoever takes
/// the last name from a home moves the file. If he fails, whoever meets it next does, so nothing depends on it.
/// </summary>
internal sealed class SharedFiles(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    /// <summary>How often a file is sought that others move meanwhile.</summary>
    private const int MaxTries = 4;

    private const int VacatedTogether = 16;

    /// <summary>A hidden file, and its directory.</summary>
    public sealed record Home(DirectoryId Directory, FileEntry File)
    {
        public bool IsStranded => SharedNames.Of(File.File).IsStranded;
    }

    /// <summary>To find a file wakes no directory.</summary>
    public bool InSleep { get; init; }

    /// <summary>What is against links of one file in several directories; null: nothing.</summary>
    public async Task<Refusal?> ValidateSpreadingAsync()
    {
        if (Facts.Format < Levels.OfSpreadLinks)
            return new Refusal(Errno.CrossDevice, "hard links stay in one directory until `eos upgrade finish`");
        await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(DirectoryId.Root));
        return HasIndexes ? null : new Refusal(Errno.CrossDevice, "without indexes, hard links stay in one directory");
    }

    /// <summary>An entry as users see it: a hard link is its file. Null: the name has gone.</summary>
    public async Task<DirectoryEntry?> ShowAsync(DirectoryId directory, DirectoryEntry listed)
    {
        var entry = listed;
        for (var tries = 0; tries < MaxTries && entry is FileEntry { File: { IsHardLink: true } named }; tries++)
        {
            if (await FindAsync(directory, named.Link) is { } home)
                return home.File with { Name = listed.Name };
            entry = (await AskAsync(Lookup(directory, listed.Name)) as DirectoryProtocol.Found)?.Entry;
        }

        return entry;
    }

    /// <summary>Where the file of a link is used. Null: the name is to be looked at again.</summary>
    /// <param name="link">Its path without symbolic links.</param>
    public async Task<EosPath?> LocateAsync(DirectoryId directory, EosPath link, string hidden)
    {
        if (await FindAsync(directory, hidden) is not { } home)
            return null;

        var above = home.Directory == directory ? link.Parent : await AscendAsync(home.Directory, []);
        var isMisplaced = home.IsStranded || (IsInBin(above) && !IsInBin(link));
        return isMisplaced && await MoveAsync(home, new(directory, link.Name)) ? null : above?.Child(hidden);
    }

    /// <summary>Moves a file that has no name where it is to the newest one, if possible in no recycle bin.</summary>
    /// <param name="directory">Where it was last.</param>
    /// <returns>False: it stays where it was.</returns>
    public async Task<bool> GatherAsync(DirectoryId directory, string hidden)
    {
        var home = await FindAsync(directory, hidden);
        for (var tries = 0; tries < MaxTries && home is { IsStranded: true }; tries++)
        {
            if (await FindBestNameAsync(home) is { } name && await MoveAsync(home, name))
                return true;
            home = await FindAsync(directory, hidden);
        }

        return home?.Directory != directory;
    }

    /// <summary>Empties a directory that has nothing but files whose names lie elsewhere.</summary>
    /// <returns>False: it has something else.</returns>
    public async Task<bool> VacateAsync(DirectoryId directory)
    {
        while (
            await AskAsync(new DirectoryProtocol.ReadPage(directory, Facts.NewOp(), "", VacatedTogether))
                is DirectoryProtocol.Page { Entries: { IsEmpty: false } entries }
        )
        {
            if (!entries.All(HardLinkRules.IsShared))
                return false;
            foreach (var entry in entries)
                if (!await GatherAsync(directory, entry.Name))
                    return false;
        }

        return true;
    }

    /// <summary>Null: it has taken its last name, or has lost it.</summary>
    public async Task<Home?> FindAsync(DirectoryId near, string hidden)
    {
        DirectoryId? at = near;
        for (var tries = 0; tries < MaxTries && at is { } directory; tries++)
        {
            var reply = await AskAsync(Lookup(directory, hidden) with { InSleep = InSleep });
            if (reply is DirectoryProtocol.Found { Entry: FileEntry file } && HardLinkRules.IsShared(file))
                return new Home(directory, file);
            at = (await ReadSpotAsync(NamespaceIndex.Homes, NamespaceIndex.HomeKey(hidden)))?.Directory;
        }

        return null;
    }

    private async Task<NamespaceIndex.Spot?> FindBestNameAsync(Home home)
    {
        var inBin = default(NamespaceIndex.Spot?);
        foreach (var link in SharedNames.Of(home.File.File).Away.Reverse())
        {
            if (await ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(link)) is not { Name.Length: > 0 } name)
                continue;
            if (!IsInBin(await AscendAsync(name.Directory, [])))
                return name;
            inBin ??= name;
        }

        return inBin;
    }

    private bool IsInBin(EosPath? path) =>
        path is not null && RecycleBin.IsInside(path, RecycleBin.Root(Facts.Settings.Instance));

    /// <returns>False: the name has gone, or the file.</returns>
    private async Task<bool> MoveAsync(Home home, NamespaceIndex.Spot name)
    {
        var hidden = home.File.Name;
        var order = new MoveOrder(EosPath.Root, home.Directory, hidden, name.Directory, hidden, Overwrite: false);
        if (home.Directory != name.Directory)
            await WithOwnIdAsync(call => MoveEntryAsync(order, call));
        return await ChangeWithOwnIdAsync(call => new HardLinkProtocol.ClaimName(name.Directory, call, name.Name))
            is DirectoryProtocol.Done;
    }
}
