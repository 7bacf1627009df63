using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Eos.Kernel;

namespace Eos.Host.Authentication;

/// <summary>The certificates with which a connection was authenticated, which may expire or be revoked.</summary>
internal sealed class ClientCertificate
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    /// <summary>The max time between two verifications, for what else can expire, such as VOMS attributes.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();

    /// <summary>The encoded certificates, leaf first. TLS disposes of its own objects after the handshake.</summary>
    private readonly byte[][] _chain;
    private readonly ClientAuthorities _authorities;
    private readonly IClock _clock;
    private readonly Func<X509Certificate2Collection, bool> _verify;
    private readonly DateTimeOffset[] _expiries;
    private string _authoritiesStamp;
    private DateTimeOffset _verifiedAt;

    /// <param name="stamp">The <see cref="ClientAuthorities.Stamp"/> from before the chain was verified.</param>
    /// <param name="verify">Checks whether the chain still authenticates the same identity.</param>
    public ClientCertificate(
        X509Certificate2Collection chain,
        ClientAuthorities authorities,
        string stamp,
        IClock clock,
        Func<X509Certificate2Collection, bool> verify
    )
    {
        _chain = [.. chain.Select(one => one.RawData)];
        _expiries = [.. chain.Select(one => new DateTimeOffset(one.NotAfter.ToUniversalTime()))];
        _authorities = authorities;
        _authoritiesStamp = stamp;
        _clock = clock;
        _verify = verify;
        _verifiedAt = clock.Now.ToDateTimeOffset();
    }

    /// <summary>Calls <c>close</c> once the certificate is no longer valid, until the result is disposed.</summary>
    public Timer Watch(Action close) =>
        new(
            _ =>
            {
                if (!IsValid())
                    close();
            },
            null,
            PollInterval,
            PollInterval
        );

    /// <summary>Verifies the chain again if the result may have changed, because verifying is expensive.</summary>
    public bool IsValid()
    {
        lock (_lock)
        {
            var stamp = _authorities.Stamp;
            var now = _clock.Now.ToDateTimeOffset();
            var hasExpired = Array.Exists(_expiries, expiry => _verifiedAt - PollInterval <= expiry && expiry < now);
            if (stamp == _authoritiesStamp && !hasExpired && (now - _verifiedAt).Duration() < MaxAge)
                return true;
            if (!Verify())
                return false;
            _authoritiesStamp = stamp;
            _verifiedAt = now;
            return true;
        }
    }

    private bool Verify()
    {
        X509Certificate2Collection chain = [.. _chain.Select(bytes => X509CertificateLoader.LoadCertificate(bytes))];
        try
        {
            return _verify(chain);
        }
        catch (Exception e) when (e is CredentialException or CryptographicException)
        {
            return false;
        }
        finally
        {
            foreach (var certificate in chain)
                certificate.Dispose();
        }
    }
}
