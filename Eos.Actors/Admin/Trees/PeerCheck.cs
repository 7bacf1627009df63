using Eos.Identity;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Admin;

/// <summary>Checks the settings for another site by reading its tree once.</summary>
internal static class PeerCheck
{
    /// <summary>Shorter than the deadline of the request that waits for the check.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(12);

    /// <param name="users">The local accounts, whose ids must mean the same people there; null to skip that.</param>
    /// <returns>An error, or null if the site can be followed.</returns>
    public static async Task<Refusal?> RunAsync(MirrorSettings settings, string token, UserBook? users)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        await using var source = new MirrorSource(settings, token);
        try
        {
            await source.ReadSiteAsync((await source.ReadChangesAsync("", timeout.Token)).Tree, timeout.Token);
        }
        catch (Exception failure) when (failure is EosException or OperationCanceledException)
        {
            var reason =
                source.ConnectionError.Length > 0 ? source.ConnectionError : (failure as EosException)?.Message;
            return new(Errno.Invalid, $"the source cannot be followed: {reason ?? "it does not respond"}");
        }

        if (settings.FollowsAccounts && source.Site is null)
            return new(Errno.NotSupported, "--accounts needs a later release of Eos at the other site");
        return users is not null && $"{new ClosedIds(source.Site, users, hasFailedOver: false)}" is { Length: > 0 } ids
            ? new(
                Errno.Exists,
                $"some ids mean different people at the two sites: {ids}; add the local accounts again with another --uid or --gid, or add --force to mirror their files closed"
            )
            : null;
    }
}
