using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Passes the privacy of the entries in a directory on to the directory that takes its name.</summary>
/// <remarks>Methods that return a response return the error, or null on success.</remarks>
internal sealed class FolderSaves(DirectorySession session)
{
    /// <summary>The max number of entries to check, of which a directory counts as many.</summary>
    private const int MaxChecked = 20_000,
        DirectoryCost = 20;

    private static readonly uint OpenMode = Modes.Parse("755");

    /// <summary>Looks up a name with what the caller's saves have left there.</summary>
    public async Task<DirectoryProtocol.Found?> FindAsync(DirectoryId directory, string name) =>
        await session.AskAsync(
            session.Lookup(directory, name) with
            {
                Saver = session.Caller.Uid,
                SavesAt = session.Facts.Now,
            }
        ) as DirectoryProtocol.Found;

    /// <summary>Returns a tree's <see cref="PrivatePaths"/>. What cannot be checked counts as private.</summary>
    /// <param name="readLinked">Returns the permissions of a hard link's file.</param>
    public async Task<string> ListAsync(ChildEntry top, Func<DirectoryId, FileEntry, Task<FileRecord?>> readLinked)
    {
        var (paths, left) = (new List<string>(), MaxChecked);
        var pending = new Queue<(ChildEntry Entry, string Path)>([(top, "")]);
        while (pending.TryDequeue(out var next))
        {
            var (directory, path) = next;
            session.Context.NoteProgress();
            session.LearnSeed(directory);
            if (await FindAsync(directory.Id, "") is not { } found)
            {
                paths.Add($"{path}/");
                continue;
            }

            if (directory != top && PrivateEntries.IsPrivate(found.Self))
                paths.Add(path);
            paths.AddRange(PrivatePaths.Parse(found.PrivateBelow).Select(vacated => path + vacated));
            await foreach (var (page, _) in session.ReadPagesAsync(directory.Id))
            {
                left -= page?.Entries.Sum(entry => entry is FileEntry { File.IsHardLink: false } ? 1 : DirectoryCost)
                    ?? 0;
                if (page is null || left < 0)
                    return PrivatePaths.Whole;
                foreach (var entry in page.Entries.Where(entry => EntryRoles.OfName(entry.Name).IsListed()))
                {
                    if (entry is ChildEntry child)
                        pending.Enqueue((child, $"{path}/{entry.Name}"));
                    else if (await IsPrivateAsync(page.Self, (FileEntry)entry))
                        paths.Add($"{path}/{entry.Name}");
                }
            }
        }
        return PrivatePaths.Format(paths);

        async Task<bool> IsPrivateAsync(DirectoryRecord directory, FileEntry entry) =>
            (entry.File.IsHardLink ? await readLinked(directory.Id, entry) : entry.File) is { } file
            && PrivateEntries.IsPrivate(directory, file);
    }

    /// <summary>Makes the entries at the paths private. Another user's entry is not the result of a save.</summary>
    /// <param name="isNew">Whether the directory is yet to be filled, so that its future entries are meant.</param>
    public async Task<IFinal?> CloseAsync(ChildEntry directory, string[] paths, EosPath shown, bool isNew)
    {
        session.LearnSeed(directory);
        if (paths.Length == 0)
            return null;
        var unreadable = session.Refuse(Errno.TryAgain, $"{shown}: a directory cannot be read");
        if (await FindAsync(directory.Id, "") is not { Self: var self })
            return unreadable;

        var creator = OwnershipRules.OwnerOfNew(session.Caller, self).Uid;
        var byName = paths
            .Select(path => path.Trim('/').Split('/', 2))
            .ToLookup(names => names[0], names => $"/{names.ElementAtOrDefault(1)}");
        foreach (var below in byName)
        {
            if (await FindAsync(self.Id, below.Key) is not { Entry: var entry })
                return unreadable;
            var failed = entry switch
            {
                ChildEntry child => await CloseAsync(child, [.. below], shown, isNew),
                FileEntry file when file.File.Owner.Uid == creator => await CloseFileAsync(self, file, shown),
                null when below.Key.Length == 0 && self.Owner.Uid == creator && !PrivateEntries.IsPrivate(self) =>
                    await SetModeAsync(self, self.Mode & ~Modes.GroupAndOthers, shown),
                null when below.Key.Length > 0 && isNew => await ReserveAsync(self, below.Key, [.. below], shown),
                _ => null,
            };
            if (failed is not null)
                return failed;
        }
        return null;
    }

    public async Task<IFinal?> SetModeAsync(DirectoryRecord directory, uint mode, EosPath shown)
    {
        mode |= (directory.Mode & Permission.Inherit) == 0 ? OwnershipRules.NoInheritance : 0;
        var failed = await ChangeAsync(call => new DirectoryProtocol.ChangeMode(directory.Id, call, "", mode), shown);
        session.Facts.Cache.Forget(directory.Id);
        return failed;
    }

    private async Task<IFinal?> CloseFileAsync(DirectoryRecord directory, FileEntry entry, EosPath shown)
    {
        if (entry.File.IsLink || entry.File.IsHardLink || PrivateEntries.IsPrivate(directory, entry.File))
            return null;

        // A node of the previous release does not mark a file in a chmod.
        var (mark, mode) = (PrivateMarks.Mark, entry.File.Mode & Modes.OwnerBits);
        var failed = PosixRules.ModeApplies(directory, entry.File)
            ? null
            : await ChangeAsync(
                call => new DirectoryProtocol.SetAttributes(directory.Id, call, entry.Name, mark, [], OnlyNew: false),
                shown
            );
        return failed
            ?? await ChangeAsync(call => new DirectoryProtocol.ChangeMode(directory.Id, call, entry.Name, mode), shown);
    }

    /// <summary>Records a name as if the caller had just taken it from the earlier entry.</summary>
    private async Task<IFinal?> ReserveAsync(DirectoryRecord directory, string name, string[] paths, EosPath shown)
    {
        var step = SaveRules.PermissionsOf(directory) with
        {
            Mode = paths.Contains(PrivatePaths.Whole) ? Modes.OwnerBits : OpenMode,
            Attributes = NoOptions.Add(PosixRules.Key, PosixRules.Posix),
        };
        step = PrivatePaths.AddTo(step, PrivatePaths.Format(paths.Except([PrivatePaths.Whole])));
        var reply = await session.ChangeWithOwnIdAsync(call => new VacateLink(directory.Id, call, name, step));
        return reply is DirectoryProtocol.Done ? null : session.OutcomeOf(reply, shown);
    }

    private async Task<IFinal?> ChangeAsync(
        Func<DirectoryProtocol.Call, DirectoryProtocol.ICommand> change,
        EosPath shown
    )
    {
        var reply = await session.Facts.OwnIds.UseAsync(Caller.Root, call => session.AskAsync(change(call)));
        return reply is DirectoryProtocol.Done ? null : session.OutcomeOf(reply, shown);
    }
}
