using Eos.Admin;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Services;

/// <summary>Compares the accounts of the two sites, reserves the other site's ids, and follows its accounts.</summary>
internal sealed class MirrorAccounts(
    TreeDependencies dependencies,
    DirectoryId top,
    MirrorSettings settings,
    MirrorSource source,
    MirrorProgress progress
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private UserBook _system = UserBook.Empty;
    private (PeerSite? Site, AccountTable Accounts, UserBook System, ClosedIds Ids)? _compared;
    private (PeerSite Site, AccountTable Accounts, ulong? Settings)? _stored;
    private Instant _readAt;

    /// <summary>The ids to close, as of the source's latest response and this site's latest configuration.</summary>
    public ClosedIds Ids
    {
        get
        {
            lock (_lock)
            {
                var site = source.Site;
                var accounts = AccountTable.Of(dependencies.Instance);
                if (
                    _compared is { } known
                    && ReferenceEquals(known.Site, site)
                    && known.Accounts == accounts
                    && known.System == _system
                )
                    return known.Ids;
                var ids = new ClosedIds(site, _system.With(accounts), progress.Status.PeerTerm > 0);
                _compared = (site, accounts, _system, ids);
                return ids;
            }
        }
    }

    /// <summary>Whether directories get the source's quota and bin settings.</summary>
    public bool FollowsSettings => settings.FollowsAccounts;

    /// <param name="sourceTop">The top of the tree at the other site.</param>
    /// <param name="isUrgent">Whether a promotion may follow, which needs the latest accounts.</param>
    public async Task RefreshAsync(
        DirectoryId sourceTop,
        bool isFollowing,
        CancellationToken cancel,
        bool isUrgent = false
    )
    {
        if (isUrgent || (dependencies.Now - _readAt).Duration() >= Interval)
        {
            await source.ReadSiteAsync(sourceTop, cancel);
            _system = await dependencies.RunAsync(steps => Task.FromResult(steps.Users), cancel);
            _readAt = dependencies.Now;
        }

        var follows = isFollowing && settings.FollowsAccounts;
        if (source.Site is { } site)
            await StoreAsync(site, follows, cancel);
        else
            progress.ChangeDetails(details =>
                details with
                {
                    Unfollowed = follows ? "accounts until the source is upgraded" : "",
                }
            );
    }

    /// <summary>Applies a change, unless the configuration is no longer the one for which it was planned.</summary>
    private async Task<InstanceState> ChangeAsync(InstanceState planned, Revision change, CancellationToken cancel)
    {
        var dormant = await dependencies.RunAsync(steps => steps.FindDormantSharesAsync(planned, change), cancel);
        return await dependencies.ChangeInstanceAsync(
            now => now.Changes == planned.Changes ? dormant.EndWith(change, now) : Revision.None,
            cancel
        );
    }

    private async Task StoreAsync(PeerSite site, bool follows, CancellationToken cancel)
    {
        var instance = dependencies.Instance;
        var (local, version) = (AccountTable.Of(instance), instance.SettingsVersion);
        if (
            _stored is { } known
            && ReferenceEquals(known.Site, site)
            && (known.Accounts, known.Settings) == (local, version)
        )
            return;

        var path = await dependencies.RunAsync(steps => steps.PathOfAsync(new(top, "")), cancel);
        var accounts = new FollowedAccounts(site, _system, dependencies.InstanceName, settings.Path, path);
        var (revision, skipped) = Plan(instance);
        for (var state = instance; !revision.Values.IsEmpty; (revision, skipped) = Plan(state))
            state = await ChangeAsync(state, revision, cancel);

        // Without a failover or followed accounts, each site manages its own users.
        var lockouts =
            settings.FollowsAccounts || progress.Status.PeerTerm > 0
                ? Lockout.Find(site, AccountTable.Of(dependencies.Instance))
                : [];
        progress.ChangeDetails(details =>
            details with
            {
                Unfollowed = ClosedIds.Summarize(skipped),
                Lockouts = [.. lockouts.Take(Lockout.MaxStored)],
            }
        );
        _stored = (site, local, version);

        (Revision Revision, List<string> Skipped) Plan(InstanceState now)
        {
            var reserved = PeerIds.Reserve(now, site, top);
            return follows && reserved.Values.IsEmpty && PeerIds.IsFollowed(now, site.Store)
                ? accounts.Follow(now)
                : (reserved, []);
        }
    }
}
