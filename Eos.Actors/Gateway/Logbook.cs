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
internal sealed class Logbook(ILoggingAdapter log)
{
    private readonly Dictionary<OpId, string> _lines = [];

    public void Begin(IRequest request, VirtualIdentity who)
    {
        if (request.Head.Claim.Comment is not { Length: > 0 } comment)
            return;
        _lines[request.Head.Op] =
            $"uid={who.Uid} gid={who.Gid} host={who.Host} app={who.App} {LogbookRules.Describe(request)} "
            + $"comment=\"{LogbookRules.Plain(comment)}\"";
    }

    public void End(GatewaySignals.Finished done)
    {
        if (_lines.Remove(done.Op, out var line) && (done.IsDone || done.Why != Errno.None))
            log.Info("retc={0} {1}", (int)done.Why, line);
    }
}
