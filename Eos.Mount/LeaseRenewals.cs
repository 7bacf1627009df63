using Eos.Client;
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
        var renewed = await AskAsync(parts.Client, parts.Leases.NextRenewal(parts.Mount, PlaceOf(parts.Options)));
        var terms = renewed.Terms;
        _isWaiting = false;
        parts.Leases.HasOpenState |= renewed.HasOpenState;
        parts.Leases.Accept(terms, now);
        if (terms.Eviction.Length > 0)
            evicted(terms.Eviction);
    }

    /// <summary>Asked before the first file is opened. Later renewals notice a finished upgrade.</summary>
    public static async Task<bool> HasOpenStateAsync(EosClient client, MountOptions options, ulong mount) =>
        (await AskAsync(client, new Renewal(mount, PlaceOf(options), 0, 0, [], []))).HasOpenState;

    private static string PlaceOf(MountOptions options) => $"{options.Path} on {options.Folder}";

    private static async Task<Renewed> AskAsync(EosClient client, Renewal renewal)
    {
        try
        {
            return await client.AskAsync<Renewed>(head => new Renew(head, renewal), default);
        }
        catch (EosException)
        {
            return new Renewed(default, Terms.None); // programs hear of the reason when they ask
        }
    }
}
