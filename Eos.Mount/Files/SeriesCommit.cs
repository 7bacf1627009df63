using Eos.Client;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Tracks the follow-up that one commit of an <see cref="UpdateSeries"/> uses, and the one it gets.</summary>
/// <param name="followUp">The open that the previous commit has made for the first attempt, or null.</param>
/// <param name="wantsNext">Whether a small update should ask for a follow-up, and so keep the delegation.</param>
internal sealed class SeriesCommit(Redirect? followUp, bool wantsNext)
{
    private Redirect? _unused = followUp;
    private Redirect? _taken;

    /// <summary>Whether any attempt has asked for a follow-up.</summary>
    public bool HasAskedForNext { get; private set; }

    /// <summary>The follow-up that this commit has got, or null.</summary>
    public FollowUp? Next { get; private set; }

    /// <summary>Returns the follow-up at the first call, and null at later ones.</summary>
    public Redirect? TakeFollowUp()
    {
        _taken = _unused;
        _unused = null;
        return _taken;
    }

    /// <summary>Returns what to send with the changes. Only a follow-up needs what a gateway's open has.</summary>
    public SeriesRequest RequestFor(Redirect open, bool isSmall, string unwritten, Instant modified)
    {
        var asks = wantsNext && isSmall && FollowUp.MayFollow(open);
        HasAskedForNext |= asks;
        return ReferenceEquals(open, _taken) ? new(asks, unwritten) { Modified = modified } : new(asks, "");
    }

    /// <param name="next">The capability in the response to the update, or null if it has none.</param>
    public void OnStored(Redirect open, string? next, EosClient writer, bool isAppend) =>
        Next = next is null ? null : new(FollowUp.RedirectAfter(open, next), writer, isAppend);
}
