using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Operations;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>Answers the requests that need only the gateway's view of the instance.</summary>
internal static class ViewQueries
{
    public static IFinal Answer(IRequest request, VirtualIdentity who, OperationFacts context)
    {
        var op = request.Head.Op;
        var view = context.View();
        var now = context.Now;
        var silence = context.Settings.OfflineAfter;
        return request switch
        {
            ListFilesystems when who.Uid == VirtualIdentity.NobodyId => Refused.For(op, ClaimRules.LoginRequired),
            ListFilesystems => new Filesystems(op, ViewRules.Filesystems(view, now, silence)),
            ListNodes => new Nodes(op, ViewRules.Nodes(view, now, silence)),
            ListGroups => new Groups(op, ViewRules.Groups(view, now, silence)),
            ListSpaces => new Spaces(op, ViewRules.Spaces(view, now, silence)),
            AskVersion => new InstanceVersion(
                op,
                $"eos{context.Settings.Instance}",
                NodeVersion.Server,
                NodeVersion.Engine
            )
            {
                Format = (uint)context.Format,
            },
            _ => new Refused(op, Errno.NotSupported, $"this gateway does not support {request.GetType().Name}"),
        };
    }

    /// <summary>
    /// Tells a client whether a node that does not respond is offline. This query skips admission, whose queue is full
    /// of waiting requests during a failover. It needs no login, since a node's <c>/health</c> shows as much.
    /// </summary>
    /// <remarks>A filesystem without a report was lost before this gateway started, or has been removed.</remarks>
    public static Liveness LivenessOf(AskVersion query, ViewState view) =>
        new(query.Head.Op, view.Reported.GetValueOrDefault(query.LivenessOf) is null or { IsLost: true });
}
