using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Prunes S3 folders like <c>rmdir</c>, while directories may lack the commands of format 8.</summary>
internal sealed class FolderPruner(
    Head head,
    EosPath bucket,
    VirtualIdentity who,
    OperationFacts facts,
    IOperationContext context
) : DirectoryClient(head, who, facts, context)
{
    /// <inheritdoc cref="KeyRemover.PruneAsync"/>
    public async Task PruneAsync(EosPath folder)
    {
        for (var path = folder; path.Names.Length > bucket.Names.Length; path = path.Parent)
        {
            var ((place, reply), end) = await AskAtAsync(path, at => Lookup(at, ""));
            if (end is Refused { Why: Errno.NoEntry })
                continue;
            if (reply is not DirectoryProtocol.Found { Counts: { Files: 0, Directories: 0 } } empty || place.Links > 0)
                return;

            var above = await AskAsync(Lookup(empty.Self.Parent, path.Name));
            if (above is not DirectoryProtocol.Found { Entry: ChildEntry child, Self: var parent })
                return;
            var origin = new KeyCommands.FolderOrigin(parent.Id, parent.Mode, child.Seed.Attributes);
            if (child.Id != empty.Directory || !KeyRemovalRules.IsUnmodified(empty.Self, origin))
                return;

            var error = await WithOwnIdAsync(call => RemoveDirectoryAsync($"{path}", parent, child, call));
            if (error is not null)
                return;
        }
    }
}
