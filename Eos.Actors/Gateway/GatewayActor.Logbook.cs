using Akka.Event;
using Eos.Identity;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>
/// Writes each request that has a comment to the node's log, with the caller, the result and the comment. <c>rtlog</c>
/// finds these entries by the word logbook.
/// </summary>
public sealed partial class GatewayActor
{
    private readonly Dictionary<OpId, string> _logbookLines = [];

    private void PrepareLogbookLine(IRequest request, VirtualIdentity who)
    {
        if (request.Head.Claim.Comment is not { Length: > 0 } comment)
            return;
        _logbookLines[request.Head.Op] =
            $"uid={who.Uid} gid={who.Gid} host={who.Host} app={who.App} {LogbookRules.Describe(request)} "
            + $"comment=\"{LogbookRules.Plain(comment)}\"";
    }

    private void WriteLogbookLine(GatewaySignals.Finished done)
    {
        if (_logbookLines.Remove(done.Op, out var line) && (done.IsDone || done.Why != Errno.None))
            Logging.GetLogger(Context.System, "logbook").Info("retc={0} {1}", (int)done.Why, line);
    }
}
