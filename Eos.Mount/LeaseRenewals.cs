using Eos.Kernel;
using static Eos.Api.LeaseProtocol;

namespace Eos.Mount;

/// <summary>Renews the leases, one request at a time: at each tick while programs use the mount, else seldom.</summary>
/// <param name="evicted">Is told why an administrator ends the mount.</param>
internal sealed class LeaseRenewals(MountParts parts, Action<string> evicted)
{
    private static readonly TimeSpan InUse = TimeSpan.FromSeconds(30),
        IdleInterval = TimeSpan.FromSeconds(5);

    private Instant? _sentAt;
    private bool _isWaiting;

    public async Task RenewIfDueAsync()
    {
        var now = BootClock.Instance.Now;
        var isIdle = now - parts.Leases.WantedAt > InUse || parts.Options.Cache == TimeSpan.Zero;
        if (_isWaiting || (isIdle && now - _sentAt < IdleInterval))
            return;

        (_sentAt, _isWaiting) = (now, true);
        var terms = await AskAsync(
            parts.Leases.NextRenewal(parts.Mount, $"{parts.Options.Path} on {parts.Options.Folder}")
        );
        _isWaiting = false;
        parts.Leases.Accept(terms, now);
        if (terms.Eviction.Length > 0)
            evicted(terms.Eviction);
    }

    private async Task<Terms> AskAsync(Renewal renewal)
    {
        try
        {
            return (await parts.Client.AskAsync<Renewed>(head => new Renew(head, renewal), default)).Terms;
        }
        catch (EosException)
        {
            return Terms.None; // programs hear of the reason when they ask
        }
    }
}
