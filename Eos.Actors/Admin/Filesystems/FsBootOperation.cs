using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Fst;
using Eos.Identity;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// `fs boot`: filesystems look at their mounts again, and with `--syncdisk` at all that lies there. They say how it
/// went
/// in their reports.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FsBootOperation(
    Administer request,
    ImmutableArray<FstProtocol.FsIdentity> filesystems,
    VirtualIdentity who,
    OperationFacts facts
) : Operation(request.Head, who, facts)
{
    protected override Task<IFinal> RunAsync()
    {
        Context.Order([
            .. filesystems.Select(fs => new FstProtocol.OrderBoot(fs.Id)
            {
                Sweeps = request.Options.ContainsKey("syncdisk"),
                Relabels = request.Options.ContainsKey("replaced"),
            }),
        ]);
        return Task.FromResult<IFinal>(AdminOperation.Part(request, [], [.. filesystems.Select(Line)]));
    }

    internal static string Line(FstProtocol.FsIdentity fs) => $"success: boot message sent to {fs.Node}:{fs.Path}";
}
