using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// The part of a salvage that concerns tree snapshots. A snapshot keeps old contents as preserved files, which metadata
/// that was restored from a backup may not list. This class registers those that are found on the disks, and records
/// the lost ones. A <c>mark</c> is the id under which a tree's snapshots are stored.
/// </summary>
internal sealed class PreservedFileSalvage(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), TreeSnapshotStore.Keeper, facts, context)
{
    /// <summary>
    /// Checks whether a snapshot may need a copy that was found on a disk and that no directory lists. Registering an
    /// unneeded copy is useless, because the snapshot worker would delete it.
    /// </summary>
    public async Task<bool> IsNeededAsync(DirectoryId mark, FileRecord copy)
    {
        var name = PreservedName.Of(copy);
        if (await FindAsync(mark, name) is { } preserved)
            return PreservationRules.Supersedes(copy, preserved);

        // The live file may still be listed with these contents. It gets its undo row when the salvage updates it.
        var original = await new PreservedFiles(mark, Facts, Context).LocateAsync(name.File);
        if (original is { File: { } live } && PreservedName.Of(live) == name)
            return true;

        var references = await UndoPage.ReadAsync(Context, UndoKeys.Contents(mark, name), limit: 1);
        return !references.Rows.IsEmpty;
    }

    /// <summary>Returns the preserved file with this name, or null.</summary>
    public async Task<FileRecord?> FindAsync(DirectoryId mark, PreservedName name) =>
        await AskAsync(Lookup(name.DirectoryIn(mark), $"{name}")) is DirectoryProtocol.Found { Entry: FileEntry entry }
            ? entry.File
            : null;

    /// <summary>Registers a file as the preserved file with this name.</summary>
    public Task<DirectoryProtocol.IReply?> AdoptAsync(DirectoryId mark, PreservedName name, FileRecord file) =>
        ChangeWithOwnIdAsync(call => new DirectoryProtocol.Adopt(
            name.DirectoryIn(mark),
            call,
            $"{name}",
            file,
            VersionRules.All
        ));

    /// <summary>
    /// Adds a preserved file without replicas, which <c>eos health</c> reports as long as a snapshot needs it.
    /// </summary>
    public async Task<DirectoryProtocol.IReply?> RecordLossAsync(PastFile lost)
    {
        var id = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        var content = lost.File.Content with { Locations = [] };
        var file = new FileRecord(id, default, default, Mode: 0, lost.File.Times, content, NoOptions);
        return await AdoptAsync(lost.Mark, PreservedName.Of(lost.File), file);
    }
}
