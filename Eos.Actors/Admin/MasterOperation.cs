using System.ComponentModel;
using Eos.Identity;
using Eos.Kernel;
using Eos.Master;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>ns master</c> by forwarding the request to this node's master actor. Only reading the log is allowed
/// without root.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MasterOperation(IMasterRequest request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        if (request is not ReadMasterLog && !Who.IsRoot)
            return Refuse(Errno.NotPermitted, "only root can change the master");
        var reply = await Context.AskMasterAsync(
            request switch
            {
                MoveMaster x => new MasterProtocol.Move(x.Node),
                SetMasterFailover x => new MasterProtocol.SetFailover(x.On),
                ClearMasterLog => new MasterProtocol.ClearLog(),
                ReadMasterLog => new MasterProtocol.ReadLog(),
                _ => throw new InvalidOperationException($"unhandled master request {request.GetType().Name}"),
            }
        );
        return reply switch
        {
            MasterProtocol.Done => new Done(Op),
            MasterProtocol.Moved x => new MasterMoved(Op, x.WasThere),
            MasterProtocol.Log x => new MasterLog(Op, x.Lines),
            MasterProtocol.NotDone x => Refuse(x.Why, x.Text),
            _ => throw new InvalidOperationException(
                $"unexpected reply {reply.GetType().Name} to {request.GetType().Name}"
            ),
        };
    }
}
