using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Fst;
using Eos.Identity;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>fs boot</c>: filesystems recheck their mounts, and with <c>--syncdisk</c> all stored files. The
/// results arrive in their heartbeat reports.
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
        var report = new HeldReport(Who.Uid, [], [.. filesystems.Select(Line)]);
        return Task.FromResult<IFinal>(AdminOperation.Part(request, report, Facts));
    }

    internal static string Line(FstProtocol.FsIdentity fs) => $"success: boot message sent to {fs.Node}:{fs.Path}";
}
