using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>An update that the commit of the previous one has opened, for the same writer and kind of change.</summary>
internal sealed record FollowUp(Redirect Open, EosClient Writer, bool IsAppend)
{
    public static bool MayFollow(Redirect update) => SignedCapability.Peek(update.Capability) is { IsInSeries: true };

    /// <param name="capability">The capability in the response to the previous update.</param>
    public static Redirect RedirectAfter(Redirect previous, string capability)
    {
        var next = SignedCapability.Peek(capability)!;
        return previous with { Capability = capability, Open = next.Open, Size = next.Content.Size ?? 0 };
    }
}

/// <summary>
/// Recognizes a file that is synced in quick succession, and holds the follow-up between two of its commits. Other
/// clients wait for the delegation that comes with a follow-up, so a file that is synced now and then gets none.
/// </summary>
internal sealed class UpdateSeries(IClock clock)
{
    /// <summary>The syncs after which more are expected. A journal or an editor often syncs twice and closes.</summary>
    private const int MinSyncs = 3;

    /// <summary>The pause that ends a series. Another client may have to wait this long for the delegation.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(100);

    /// <summary>The age by which the grant of a follow-up has expired.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    private Instant? _committedAt;
    private FollowUp? _next;
    private int _syncs;

    /// <summary>Whether a commit has just confirmed the delegation, and the next one is expected.</summary>
    public bool IsActive => TimeLeft is not null;

    /// <summary>The time until the series ends without another commit, or null if none is active.</summary>
    public TimeSpan? TimeLeft => _next is not null && MaxPause - Pause is { Ticks: > 0 } rest ? rest : null;

    /// <summary>Whether a follow-up is too old, as after a suspension that may have cost the delegation.</summary>
    public bool IsOutdated => _next is not null && Pause > MaxAge;

    private TimeSpan? Pause => clock.Now - _committedAt;

    /// <summary>Counts a commit that begins. Returns whether it should ask for a follow-up.</summary>
    public bool Count(bool isSync)
    {
        var earlier = Pause < MaxPause ? Math.Min(_syncs, MinSyncs) : 0;
        _syncs = isSync ? earlier + 1 : 0;
        return _syncs >= MinSyncs;
    }

    /// <summary>Gives up the follow-up, and returns its open if that can commit these changes.</summary>
    /// <param name="firstOffset">See <see cref="OpenUpdate.FirstOffset"/>.</param>
    public Redirect? Take(EosClient writer, bool isAppend, ulong firstOffset)
    {
        var next = IsOutdated ? null : _next;
        Drop();
        if (next is null || next.Writer != writer || next.IsAppend != isAppend)
            return null;

        // An open that has left the data of snapshots in place can only extend the file.
        var keepsData = isAppend || firstOffset >= next.Open.Size;
        return keepsData || SignedCapability.Peek(next.Open.Capability)!.Lineage is null ? next.Open : null;
    }

    public void OnCommitted(FollowUp? next)
    {
        _committedAt = clock.Now;
        _next = next;
    }

    public void Drop() => _next = null;
}
