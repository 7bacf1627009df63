using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Moves a file's versions to another name, or protects one. It acts as root, because the caller has checked the
/// permissions for the files.
/// </summary>
internal sealed class VersionMover(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    /// <summary>Whether the version limit is ignored, as it is for a share's recipient.</summary>
    public bool KeepsAll { get; init; }

    /// <summary>Merges the versions with any that the new name has, up to its directory's version limit.</summary>
    /// <param name="to">The file's new path, in <paramref name="target"/>.</param>
    public async Task MoveAsync(DirectoryId source, string name, DirectoryId target, EosPath to)
    {
        var order = new MoveOrder(
            to,
            source,
            HiddenNames.VersionsOf(name),
            target,
            HiddenNames.VersionsOf(to.Name),
            Overwrite: false
        );
        if (
            await AskAsync(Lookup(source, order.Name))
            is not DirectoryProtocol.Found { Entry: ChildEntry versions } parent
        )
            return;

        Learn(source, versions);
        if (await AskAsync(Lookup(target, order.NewName)) is not DirectoryProtocol.Found { Entry: ChildEntry others })
        {
            await WithOwnIdAsync(call => MoveEntryAsync(order, call));
            return;
        }

        if (others.Id == versions.Id)
            return;

        Learn(target, others);
        await AskAsync(Lookup(others.Id, ""));
        await MergeAsync(versions.Id, others.Id);
        await WithOwnIdAsync(call => RemoveDirectoryAsync(order.Name, parent.Self, versions, call));
        if (KeepsAll || !Facts.DeletionPause.Allows(DeletionKind.Expiry))
            return;

        var merged = to.Parent.Child(order.NewName);
        await WithOwnIdAsync(call =>
            new PurgeVersionsOperation(HeadOf(call), merged, null, Who, Facts).RunAsync(Context)
        );
    }

    /// <summary>Protects a file that a restore has just replaced, if it has become a version.</summary>
    public async Task ProtectAsync(DirectoryId directory, FileEntry replaced)
    {
        if (Facts.Format < Levels.SafeDefaultsFormat)
            return;
        var reply = await AskAsync(Lookup(directory, HiddenNames.VersionsOf(replaced.Name)));
        if (reply is not DirectoryProtocol.Found { Entry: ChildEntry versions })
            return;

        Learn(directory, versions);
        var mark = NoOptions.Add(VersionProtection.Key, VersionProtection.ValueFor(replaced.File.Id, Facts.Now));
        var name = HiddenNames.VersionOf(replaced.File);
        await ChangeWithOwnIdAsync(call => new DirectoryProtocol.SetAttributes(
            versions.Id,
            call,
            name,
            mark,
            [],
            OnlyNew: false
        ));
    }

    private async Task MergeAsync(DirectoryId from, DirectoryId to)
    {
        await foreach (var (page, error) in Session.ReadPagesAsync(from))
        {
            if (error is not null)
                return;

            var versions = page
                .Entries.OfType<FileEntry>()
                .Where(entry =>
                    EntryRoles.OfFile(EntryRole.VersionDirectory, entry.Name, entry.File) == EntryRole.FileVersion
                );
            await ChangeEachAsync(versions, (entry, call) =>
                new DirectoryProtocol.HandOverFile(
                    from,
                    call,
                    entry.Name,
                    entry.File.Id,
                    new(to, entry.Name, null),
                    NoOptions
                )
            );
        }
    }
}
