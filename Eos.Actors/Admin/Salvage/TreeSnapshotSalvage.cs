using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Puts the copies made for snapshots back among the preserved files, and records lost ones.</summary>
internal sealed class TreeSnapshotSalvage(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), TreeSnapshotStore.Keeper, facts, context)
{
    /// <summary>Checks whether snapshots may need a copy that has no name. The worker would delete any other.</summary>
    public async Task<bool> IsNeededAsync(DirectoryId mark, FileRecord copy)
    {
        var name = PreservedName.Of(copy);
        if (await FindAsync(mark, name) is { } preserved)
            return PreservationRules.Supersedes(copy, preserved);

        // The original gets its undo row only when the salvage reaches it.
        if (
            await new PreservedFiles(mark, Facts, Context).LocateAsync(name.File) is { File: { } live }
            && PreservedName.Of(live) == name
        )
            return true;
        return !(await UndoPage.ReadAsync(Context, UndoKeys.Contents(mark, name), limit: 1)).Rows.IsEmpty;
    }

    /// <summary>Returns the preserved file with this name, or null.</summary>
    public async Task<FileRecord?> FindAsync(DirectoryId mark, PreservedName name) =>
        await AskAsync(Lookup(name.DirectoryIn(mark), $"{name}")) is DirectoryProtocol.Found { Entry: FileEntry entry }
            ? entry.File
            : null;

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
