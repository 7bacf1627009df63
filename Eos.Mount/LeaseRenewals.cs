using Eos.Client;
using Eos.Kernel;
using static Eos.Api.LeaseProtocol;

namespace Eos.Mount;

/// <summary>Renews leases one request at a time: on every tick while the mount is in use, rarely when idle.</summary>
/// <param name="evicted">Called with the reason when an administrator evicts the mount.</param>
/// <param name="reportOpens">Called before the end of leases is confirmed to the server.</param>
internal sealed class LeaseRenewals(MountContext mount, LongWaits waits, Func<Task> reportOpens, Action<string> evicted)
{
    private static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(30),
        IdleInterval = TimeSpan.FromSeconds(5);

    private Instant? _sentAt;
    private bool _isWaiting;
    private bool _isDue;
    private bool _awaitsRecall;

    private bool IsIdle =>
        BootClock.Instance.Now - mount.Leases.LastUsedAt > IdleAfter || mount.Options.Cache == TimeSpan.Zero;

    public Task RenewIfDueAsync() =>
        _isWaiting || (IsIdle && BootClock.Instance.Now - _sentAt < IdleInterval) ? Task.CompletedTask : RenewAsync();

    /// <summary>Renews now, or immediately after the renewal that is in progress.</summary>
    public async Task RenewAsync()
    {
        _isDue = true;
        if (_isWaiting)
            return;

        _isWaiting = true;
        await BackgroundLoop.RunAsync("the lease renewal", RenewWhileDueAsync, mount.LogError, CancellationToken.None);
        _isWaiting = false;
        if (mount.Leases.AreBinding && !_awaitsRecall)
            _ = AwaitRecallAsync();
    }

    private async Task RenewWhileDueAsync()
    {
        _isDue = true;
        for (var terms = Terms.None; _isDue || terms.IsAwaited; )
        {
            if (terms.IsAwaited || mount.Leases.HasPendingReleases)
                await reportOpens();
            var now = BootClock.Instance.Now;
            (_sentAt, _isDue) = (now, false);
            var renewal = mount.Leases.NextRenewal(mount.MountId, DescribeMount(mount.Options)) with
            {
                Binds = !IsIdle,
                Wait = waits.Longest.Time,
                AwaitedNode = waits.Longest.Node,
            };
            waits.OnRenewalSent();
            var renewed = await SendRenewalAsync(mount.Client, renewal);
            waits.OnRenewed(renewed);
            terms = renewed.Terms;
            mount.Leases.HasOpenState |= renewed.HasOpenState;
            if (terms.Epoch != 0)
                mount.Leases.SparesAuthor = renewed.SparesAuthor;
            if (terms.Epoch != 0 && !mount.Callers.HasOwnLogins) // A process with its own login may be anybody.
                mount.Leases.Rights = renewed.Rights;
            mount.Leases.Accept(terms, now);
            if (terms.Eviction.Length > 0)
                evicted(terms.Eviction);
        }
    }

    /// <summary>Checks at startup whether the server tracks open files. Renewals detect a later upgrade.</summary>
    public static async Task<bool> HasOpenStateAsync(EosClient client, MountOptions options, ulong mount) =>
        (await SendRenewalAsync(client, new Renewal(mount, DescribeMount(options), 0, 0, [], []))).HasOpenState;

    /// <summary>Sends a long poll that the server completes when a change is waiting for this mount's lease.</summary>
    private async Task AwaitRecallAsync()
    {
        _awaitsRecall = true;
        var (sentAt, isRecalled) = (BootClock.Instance.Now, true);
        try
        {
            await mount.Client.AskAsync<Gateway.GatewayProtocol.Done>(
                head => new AwaitRecall(head, mount.MountId),
                default
            );
        }
        catch (Exception failure)
        {
            if (failure is not EosException)
                mount.LogError(failure, "the wait for a lease recall failed");
            isRecalled = false;
        }

        _awaitsRecall = false;
        if (isRecalled || (mount.Leases.AreBinding && BootClock.Instance.Now - sentAt > BindingTime / 2))
            await RenewAsync();
    }

    private static string DescribeMount(MountOptions options) => $"{options.Path} on {options.Folder}";

    private static async Task<Renewed> SendRenewalAsync(EosClient client, Renewal renewal)
    {
        try
        {
            return await client.AskAsync<Renewed>(head => new Renew(head, renewal), default);
        }
        catch (EosException)
        {
            return new Renewed(default, Terms.None); // Programs get the error from their own requests.
        }
    }
}
