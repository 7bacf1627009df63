using System.Net.Sockets;
using System.Threading.RateLimiting;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>
/// Limits a node's failed logins and concurrent password hashing. The limit per address and user refills more slowly
/// than the limit per user, so one address can't lock a user out elsewhere. Thread-safe.
/// </summary>
internal sealed class LoginThrottle : IDisposable
{
    private const int MaxWaiting = 64;

    private readonly PartitionedRateLimiter<(string Address, string User)>[] _limits =
    [
        Bucket(5, 30, attempt => $"{attempt.Address} {attempt.User}"),
        Bucket(30, 20, attempt => attempt.User),
        Bucket(30, 4, attempt => attempt.Address),
    ];

    private readonly PartitionedRateLimiter<(string Address, string User)> _providerRequests = Bucket(60, 2, request =>
        request.Address
    );

    private readonly PartitionedRateLimiter<(string Address, string User)> _polls = Bucket(5, 1, poll => poll.User);

    private readonly ConcurrencyLimiter _concurrency = new(
        new() { PermitLimit = Math.Max(1, Environment.ProcessorCount / 2), QueueLimit = MaxWaiting }
    );

    /// <summary>Runs a login attempt. EACCES and EKEYEXPIRED count as failures.</summary>
    /// <exception cref="HttpStatusException">429: too many failed or waiting attempts.</exception>
    public async Task<T> RunAsync<T>(HttpContext http, string user, Func<Task<T>> attempt)
    {
        var key = (AddressOf(http), user);
        ThrowIfThrottled(key);
        using var turn = await _concurrency.AcquireAsync(1, http.RequestAborted);
        if (!turn.IsAcquired)
            throw TooManyLoginsError();
        ThrowIfThrottled(key);
        try
        {
            return await attempt();
        }
        catch (EosException failure) when (failure.Why is Errno.AccessDenied or Errno.KeyExpired)
        {
            foreach (var limit in _limits)
                limit.AttemptAcquire(key).Dispose();
            throw;
        }
    }

    /// <summary>Limits the requests to the identity provider by address, apart from failed logins.</summary>
    public void CountProviderRequest(HttpContext http)
    {
        using var lease = _providerRequests.AttemptAcquire((AddressOf(http), ""));
        if (!lease.IsAcquired)
            throw new HttpStatusException(
                StatusCodes.Status429TooManyRequests,
                Errno.TryAgain,
                "too many single sign-ons from this address: try again in a minute"
            );
    }

    /// <summary>Checks whether a login that waits for its user may poll the identity provider now.</summary>
    public bool MayPoll(DeviceGrant grant)
    {
        using var lease = _polls.AttemptAcquire(("", grant.Code));
        return lease.IsAcquired;
    }

    public void Dispose()
    {
        Array.ForEach(_limits, limit => limit.Dispose());
        _providerRequests.Dispose();
        _polls.Dispose();
        _concurrency.Dispose();
    }

    private static HttpStatusException TooManyLoginsError() =>
        new(StatusCodes.Status429TooManyRequests, Errno.TryAgain, "too many logins have failed: try again in a minute");

    /// <summary>Returns the caller's address, or for IPv6 its /64 prefix, which one machine may own entirely.</summary>
    private static string AddressOf(HttpContext http) =>
        http.Connection.RemoteIpAddress
            is { AddressFamily: AddressFamily.InterNetworkV6, IsIPv4MappedToIPv6: false } address
            ? Convert.ToHexString(address.GetAddressBytes(), 0, 8)
            : $"{http.Connection.RemoteIpAddress!.MapToIPv4()}";

    private static PartitionedRateLimiter<(string, string)> Bucket(
        int size,
        int refillSeconds,
        Func<(string Address, string User), string> keyOf
    ) =>
        PartitionedRateLimiter.Create<(string, string), string>(attempt =>
            RateLimitPartition.GetTokenBucketLimiter(keyOf(attempt), _ => new()
                {
                    TokenLimit = size,
                    TokensPerPeriod = 1,
                    ReplenishmentPeriod = TimeSpan.FromSeconds(refillSeconds),
                })
        );

    private void ThrowIfThrottled((string, string) key)
    {
        if (_limits.Any(limit => limit.GetStatistics(key)?.CurrentAvailablePermits == 0))
            throw TooManyLoginsError();
    }
}
