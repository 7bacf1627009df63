using Eos.Client;
using Eos.Kernel;
using static Eos.Api.LeaseProtocol;

namespace Eos.Mount;

/// <summary>Renews the leases, one request at a time: at each tick while programs use the mount, else seldom.</summary>
/// <param name="evicted">Is told why an administrator ends the mount.</param>
/// <param name="reportOpens">Is called before the node hears that leases have ended.</param>
internal sealed class LeaseRenewals(MountParts parts, Func<Task> reportOpens, Action<string> evicted)
{
    private static readonly TimeSpan InUse = TimeSpan.FromSeconds(30),
        IdleInterval = TimeSpan.FromSeconds(5);

    private Instant? _sentAt;
    private bool _isWaiting;
    private bool _isDue;
    private bool _awaitsRecall;

    private bool IsIdle =>
        BootClock.Instance.Now - parts.Leases.WantedAt > InUse || parts.Options.Cache == TimeSpan.Zero;

    public Task RenewIfDueAsync() =>
        _isWaiting || (IsIdle && BootClock.Instance.Now - _sentAt < IdleInterval) ? Task.CompletedTask : RenewAsync();

    /// <summary>Renews now, or right after the renewal that is under way.</summary>
    public async Task RenewAsync()
    {
        _isDue = true;
        if (_isWaiting)
            return;

        _isWaiting = true;
        for (var terms = Terms.None; _isDue || terms.IsAwaited; )
        {
            if (terms.IsAwaited || parts.Leases.AreEnding)
                await reportOpens();
            var now = BootClock.Instance.Now;
            (_sentAt, _isDue) = (now, false);
            var renewal = parts.Leases.NextRenewal(parts.Mount, PlaceOf(parts.Options)) with { Binds = !IsIdle };
            var renewed = await AskAsync(parts.Client, renewal);
            terms = renewed.Terms;
            parts.Leases.HasOpenState |= renewed.HasOpenState;
            parts.Leases.Accept(terms, now);
            if (terms.Eviction.Length > 0)
                evicted(terms.Eviction);
        }

        _isWaiting = false;
        if (parts.Leases.AreBinding && !_awaitsRecall)
            _ = AwaitRecallAsync();
    }

    /// <summary>Asked before the first file is opened. Later renewals notice a finished upgrade.</summary>
    public static async Task<bool> HasOpenStateAsync(EosClient client, MountOptions options, ulong mount) =>
        (await AskAsync(client, new Renewal(mount, PlaceOf(options), 0, 0, [], []))).HasOpenState;

    /// <summary>Keeps one request at the node, which answers it when a change waits for this mount.</summary>
    private async Task AwaitRecallAsync()
    {
        _awaitsRecall = true;
        var (sentAt, isRecalled) = (BootClock.Instance.Now, true);
        try
        {
            await parts.Client.AskAsync<Gateway.GatewayProtocol.Done>(
                head => new AwaitRecall(head, parts.Mount),
                default
            );
        }
        catch (EosException)
        {
            isRecalled = false;
        }

        _awaitsRecall = false;
        if (isRecalled || (parts.Leases.AreBinding && BootClock.Instance.Now - sentAt > BindingTime / 2))
            await RenewAsync();
    }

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
