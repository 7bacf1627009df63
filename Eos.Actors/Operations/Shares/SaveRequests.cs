using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Operations.DirectoryClient;

namespace Eos.Operations;

/// <summary>
/// Carries out the steps of <see cref="SaveRules"/> that involve several directories. A directory knows neither whether
/// its subdirectories and hard links are private, nor the name of the folder that a file comes from.
/// </summary>
/// <remarks>Methods that return a response return the error, or null on success.</remarks>
internal sealed class SaveRequests(DirectorySession session)
{
    private OperationFacts Facts => session.Facts;

    private FolderSaves Folders => new(session);

    /// <summary>Precedes a request that takes a file's name away.</summary>
    public async Task<IFinal?> AnnounceFileAsync(DirectoryId directory, EosPath path) =>
        await FindAsync(directory, path.Name) is FileEntry file ? await AnnounceAsync(directory, path, file) : null;

    /// <summary>Precedes a request that takes an entry's name away, so that its successor can be as private.</summary>
    public async Task<IFinal?> AnnounceAsync(DirectoryId directory, EosPath path, DirectoryEntry? entry)
    {
        if (!session.Caller.HasNoModes || await ReadPermissionsAsync(directory, entry) is not { } old)
            return null;
        if (entry is ChildEntry tree)
            old = PrivatePaths.AddTo(old, await Folders.ListAsync(tree, ReadPermissionsAsync));

        var reply = await session.ChangeWithOwnIdAsync(call => new VacateLink(directory, call, path.Name, old));
        return reply is DirectoryProtocol.Done ? null : session.OutcomeOf(reply, path);
    }

    /// <summary>Precedes the creation of a directory, which may be a private document's temporary folder.</summary>
    public async Task<IFinal?> PrepareFolderAsync(DirectoryId parent, EosPath path)
    {
        if (TemporaryNames.DocumentOf(path.Name) is not { } document)
            return null;
        return await FindAsync(parent, document) is { } entry
            ? await AnnounceAsync(parent, path.Parent.Child(document), entry)
            : null;
    }

    /// <summary>Follows the creation of a directory, which may replace a document or be its temporary folder.</summary>
    public async Task<IFinal?> FinishFolderAsync(DirectoryId parent, ChildEntry folder, EosPath path)
    {
        if (!session.Caller.HasNoModes)
            return null;

        // A temporary folder is the new document, or contains it under its name.
        var document = TemporaryNames.DocumentOf(folder.Name);
        var paths = PrivatePaths.Parse((await Folders.FindAsync(parent, document ?? folder.Name))?.PrivateBelow);
        var nested = paths
            .Where(one => document is not null && !one.StartsWith($"/{document}/", StringComparison.Ordinal))
            .Select(one => $"/{document}{one}");
        return await Folders.CloseAsync(folder, [.. paths, .. nested], path, isNew: true);
    }

    /// <summary>
    /// Precedes the move of a directory. What was private under its new name becomes private first, so that it is never
    /// open under that name.
    /// </summary>
    public async Task<IFinal?> PrepareTreeMoveAsync(MoveOrder order, ChildEntry tree)
    {
        if (!session.Caller.HasNoModes)
            return null;
        if (await AnnounceAsync(order.Source, order.Path, tree) is { } failed)
            return failed;

        if (await Folders.FindAsync(order.Target, order.NewName) is not { Entry: null } target)
            return null;
        if (
            await Folders.CloseAsync(tree, PrivatePaths.Parse(target.PrivateBelow), order.Path, isNew: false) is
            { } open
        )
            return open;
        if (target.Private is not { } old)
            return null;
        if (await ReadRecordAsync(tree) is not { } moved || PrivateEntries.IsPrivate(moved))
            return null;
        if (moved.Owner.Uid != OwnershipRules.OwnerOfNew(session.Caller, target.Self).Uid)
            return null; // Another user's directory is not the result of a save.
        return await Folders.SetModeAsync(moved, SaveRules.Close(moved, old).Mode, order.Path);
    }

    /// <summary>Marks the move of a new file out of a temporary folder as the last step of a save.</summary>
    public MoveOrder PlanFileMove(MoveOrder order, EosPath source, FileRecord file) =>
        order.Source != order.Target
        && TemporaryNames.IsInSaveFolder(source.Names.AsSpan())
        && Facts.Now - file.Times.Born <= TemporaryNames.MaxAge
            ? order with
            {
                Displaces = (order.Displaces ?? new(null, null)) with { Saver = session.Caller.Uid },
            }
            : order;

    /// <summary>
    /// Takes a saved document's shares from its backup in the temporary folder. If that fails, the recipients can go on
    /// reading the contents that they had before.
    /// </summary>
    public async Task FinishFileMoveAsync(MoveOrder order)
    {
        if (order.Displaces?.Saver is null)
            return;
        var saved = await session.AskAsync(session.Lookup(order.Target, order.NewName));
        if (saved is not DirectoryProtocol.Found { Entry: FileEntry { File.ShareId: { } id } })
            return;

        await foreach (var (page, _) in session.ReadPagesAsync(order.Source))
        foreach (var backup in page?.Entries.OfType<FileEntry>().Where(one => one.File.ShareId == id) ?? [])
            await Facts.OwnIds.UseAsync(Caller.Root, call =>
                session.AskAsync(
                    new DirectoryProtocol.SetAttributes(
                        order.Source,
                        call,
                        backup.Name,
                        NoOptions,
                        [AttributeKeys.ShareId],
                        OnlyNew: false
                    )
                )
            );
    }

    /// <summary>Returns null without a lookup for a caller who sets modes itself.</summary>
    private async Task<DirectoryEntry?> FindAsync(DirectoryId directory, string name) =>
        session.Caller.HasNoModes
            ? (await session.AskAsync(session.Lookup(directory, name)) as DirectoryProtocol.Found)?.Entry
            : null;

    /// <summary>Returns the permissions of an entry, or null if its directory has them or the entry is gone.</summary>
    private async Task<FileRecord?> ReadPermissionsAsync(DirectoryId directory, DirectoryEntry? entry)
    {
        if (entry is ChildEntry child)
            return await ReadRecordAsync(child) is { } record ? SaveRules.PermissionsOf(record) : null;
        if (entry is not FileEntry { File: { IsHardLink: true } link })
            return null;
        if (await SharedFiles.Of(session).FindAsync(directory, link.Link) is not { } home)
            return null;

        return await session.AskAsync(session.Lookup(home.Directory, "")) is DirectoryProtocol.Found there
            ? PosixRules.Leaving(there.Self, home.File.File)
            : home.File.File;
    }

    private async Task<DirectoryRecord?> ReadRecordAsync(ChildEntry child)
    {
        session.LearnSeed(child);
        return (await session.AskAsync(session.Lookup(child.Id, "")) as DirectoryProtocol.Found)?.Self;
    }
}
