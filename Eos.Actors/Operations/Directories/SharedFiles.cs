using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Finds the hidden files of hard links, as root, and keeps each in the directory of one of its names. Whoever takes
/// the last name from a home moves the file. If he fails, whoever meets it next does, so nothing depends on it.
/// </summary>
internal sealed class SharedFiles(DirectorySession session)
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

    public static SharedFiles Of(DirectorySession other) => new(DirectorySession.OfRoot(other.Facts, other.Context));

    /// <summary>What is against links of one file in several directories; null: nothing.</summary>
    public async Task<Refusal?> ValidateSpreadingAsync()
    {
        if (session.Facts.Format < Levels.OfSpreadLinks)
            return new Refusal(Errno.CrossDevice, "hard links stay in one directory until `eos upgrade finish`");
        await session.ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(DirectoryId.Root));
        return session.HasIndexes
            ? null
            : new Refusal(Errno.CrossDevice, "without indexes, hard links stay in one directory");
    }

    /// <summary>An entry as users see it: a hard link is its file. Null: the name has gone.</summary>
    public async Task<DirectoryEntry?> ShowAsync(DirectoryId directory, DirectoryEntry listed)
    {
        var entry = listed;
        for (var tries = 0; tries < MaxTries && entry is FileEntry { File: { IsHardLink: true } named }; tries++)
        {
            if (await FindAsync(directory, named.Link) is { } home)
                return home.File with { Name = listed.Name };
            entry = (await session.AskAsync(session.Lookup(directory, listed.Name)) as DirectoryProtocol.Found)?.Entry;
        }

        return entry;
    }

    /// <summary>Where the file of a link is used. Null: the name is to be looked at again.</summary>
    /// <param name="link">Its path without symbolic links.</param>
    public async Task<EosPath?> LocateAsync(DirectoryId directory, EosPath link, string hidden)
    {
        if (await FindAsync(directory, hidden) is not { } home)
            return null;

        var above = home.Directory == directory ? link.Parent : await session.AscendAsync(home.Directory, []);
        if (home.IsStranded && await GatherAsync(home.Directory, hidden))
            return null;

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

    /// <summary>Makes the directory of a hard link the home of its file.</summary>
    /// <returns>False: the name is no hard link, or the file was there already.</returns>
    public async Task<bool> MoveHomeAsync(DirectoryId directory, string name) =>
        await session.AskAsync(session.Lookup(directory, name))
            is DirectoryProtocol.Found { Entry: FileEntry { File: { IsHardLink: true } link } }
        && await FindAsync(directory, link.Link) is { } home
        && home.Directory != directory
        && await MoveAsync(home, new(directory, name));

    /// <summary>Empties a directory that has nothing but files whose names lie elsewhere.</summary>
    /// <returns>False: it has something else.</returns>
    public async Task<bool> VacateAsync(DirectoryId directory)
    {
        while (
            await session.AskAsync(
                new DirectoryProtocol.ReadPage(directory, session.Facts.NewOp(), "", VacatedTogether)
            )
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
            var reply = await session.AskAsync(session.Lookup(directory, hidden) with { InSleep = InSleep });
            if (reply is DirectoryProtocol.Found { Entry: FileEntry file } && HardLinkRules.IsShared(file))
                return new Home(directory, file);
            at = (await session.ReadSpotAsync(NamespaceIndex.Homes, NamespaceIndex.HomeKey(hidden)))?.Directory;
        }

        return null;
    }

    private async Task<NamespaceIndex.Spot?> FindBestNameAsync(Home home)
    {
        var (inBin, ofStranger) = (default(NamespaceIndex.Spot?), default(NamespaceIndex.Spot?));
        foreach (var link in SharedNames.Of(home.File.File).Away.Reverse())
        {
            if (
                await session.ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(link))
                is not { Name.Length: > 0 } name
            )
                continue;
            if (!await MayMakerReadAsync(home, name))
                ofStranger ??= name;
            else if (IsInBin(await session.AscendAsync(name.Directory, [])))
                inBin ??= name;
            else
                return name;
        }

        return inBin ?? ofStranger;
    }

    /// <summary>
    /// Whether the user who has made a link may still read its file. The new home decides about access after a move,
    /// so the move would give him the file. For a link that does not name its maker, the owner of its directory counts.
    /// </summary>
    private async Task<bool> MayMakerReadAsync(Home home, NamespaceIndex.Spot name)
    {
        if (
            await session.AskAsync(session.Lookup(name.Directory, name.Name))
            is not DirectoryProtocol.Found { Entry: FileEntry link } there
        )
            return true;
        var maker = HardLinkRules.MakerOf(link.File) ?? there.Self.Owner;
        if (maker.Uid == 0 || maker.Uid == home.File.File.Owner.Uid)
            return true;

        var user = Mapping.WithGroups(maker.Uid, maker.Gid, session.Facts.Users());
        for (var at = home.Directory; at != DirectoryId.Root; )
        {
            if (await session.AskAsync(session.Lookup(at, "")) is not DirectoryProtocol.Found { Self: var directory })
                return false;
            var caller = AccessRules.WithoutToken(user, session.Caller);
            var denied =
                at == home.Directory
                    ? AccessRules.Check(caller, directory, Intent.Read, home.File)
                    : AccessRules.Check(caller, directory, Intent.Enter);
            if (denied is not null || directory.Attributes.ContainsKey(RecycleNames.PathKey))
                return denied is null;
            at = directory.Parent;
        }

        return true;
    }

    /// <summary>Only root reads or changes the file from now on. Its names can still be removed.</summary>
    private Task<DirectoryProtocol.IReply?> CloseAsync(Home home) =>
        session.ChangeWithOwnIdAsync(call => new DirectoryProtocol.SetAttributes(
            home.Directory,
            call,
            home.File.Name,
            NoOptions.Add(EntryAcl.SysKey, "z:!r!u"),
            [],
            OnlyNew: false
        ));

    /// <summary>What a mirror has set aside counts too: users cannot reach it, and it lies in no tree.</summary>
    private bool IsInBin(EosPath? path) =>
        path is not null
        && (
            RecycleBin.IsInside(path, RecycleBin.Root(session.Facts.Settings.Instance))
            || RecycleBin.IsInside(path, RecycleBin.RootOfMirrors(session.Facts.Settings.Instance))
        );

    /// <returns>False: the name has gone, or the file.</returns>
    private async Task<bool> MoveAsync(Home home, NamespaceIndex.Spot name)
    {
        var hidden = home.File.Name;
        if (home.Directory != name.Directory)
        {
            if (!await MayMakerReadAsync(home, name))
                await CloseAsync(home);
            await session.WithOwnIdAsync(call =>
                session.MoveAcrossAsync(
                    new DirectoryProtocol.PrepareMove(
                        name.Directory,
                        call,
                        hidden,
                        home.Directory,
                        IsDirectory: false,
                        Overwrite: false
                    ),
                    new DirectoryProtocol.CommitMove(home.Directory, call, hidden, name.Directory, hidden, default)
                )
            );
        }

        return await session.ChangeWithOwnIdAsync(call => new HardLinkProtocol.ClaimName(
                name.Directory,
                call,
                name.Name
            )) is DirectoryProtocol.Done;
    }
}
