using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Plans an upload that restores a file from a snapshot. It overwrites only a file that it can keep.</summary>
internal sealed class RestoringUpload(
    Head head,
    DirectoryClient.KnownPlace directory,
    string name,
    VirtualIdentity who,
    OperationFacts facts,
    IOperationContext context
)
{
    private static readonly Refusal CannotKeep = new(
        Errno.Exists,
        "would be lost, because its directory has no recycle bin; move it away, or upgrade the client"
    );

    /// <param name="fate">What becomes of a file that has the name.</param>
    public async Task<(DirectoryProtocol.OpenPlan? Plan, Refusal? Error)> PlanAsync(
        DirectoryProtocol.OpenPlan plan,
        string source,
        EntryFate fate
    )
    {
        var planned = await new RestorePlanner(head, who, facts, context).PlanFileAsync(plan, source, directory, name);
        if (planned.Plan is not { Replaces: not null, Bucket: not { IsEnabled: true } } replacing)
            return planned;
        if (fate is EntryFate.Unlink)
            return (null, CannotKeep);

        var path = directory.Path.Child(name);
        var keeping = new RecycleOverwrittenOperation(head, path, name, who, facts) { IsDisplacedByRestore = true };
        return await keeping.PlanAsync(replacing, fate, context);
    }
}
