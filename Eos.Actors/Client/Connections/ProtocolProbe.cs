using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// Identifies what serves a port, such as one that closes connections without a response. A stopping node does that
/// too, so only a positive result proves anything.
/// </summary>
internal static class ProtocolProbe
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2),
        VerificationTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The XRootD client handshake, which is five integers: 0, 0, 0, 4 and 2012.</summary>
    private static readonly byte[] XRootDHandshake = [.. new byte[15], 4, 0, 0, 0x07, 0xdc];

    /// <summary>The expected XRootD response header: stream 0, status 0 and a body length of 8.</summary>
    private static readonly byte[] XRootDResponse = [.. new byte[7], 8];

    public static Task<bool> IsXRootDAsync(Uri endpoint, CancellationToken cancel) =>
        ProbeAsync(
            endpoint,
            async (stream, timeout) =>
            {
                var response = new byte[XRootDResponse.Length];
                await stream.WriteAsync(XRootDHandshake, timeout).ConfigureAwait(false);
                await stream.ReadExactlyAsync(response, timeout).ConfigureAwait(false);
                return response.SequenceEqual(XRootDResponse);
            },
            Timeout,
            cancel
        );

    public static Task<bool> IsTlsAsync(Uri endpoint, CancellationToken cancel) =>
        ProbeAsync(
            endpoint,
            async (stream, timeout) =>
            {
                var hasCertificate = false;
                await using var tls = new SslStream(stream);
                var options = new SslClientAuthenticationOptions
                {
                    RemoteCertificateValidationCallback = (_, shown, _, _) =>
                    {
                        hasCertificate = shown is not null;
                        return false;
                    },
                };
                try
                {
                    await tls.AuthenticateAsClientAsync(options, timeout).ConfigureAwait(false);
                }
                catch (AuthenticationException)
                {
                    // This is expected, because the callback rejects every certificate.
                }
                return hasCertificate;
            },
            Timeout,
            cancel
        );

    /// <summary>Checks whether an endpoint has a certificate for its name from one particular authority.</summary>
    public static Task<bool> IsCertifiedByAsync(Uri endpoint, X509Certificate2 authority, CancellationToken cancel) =>
        ProbeAsync(
            endpoint,
            async (stream, timeout) =>
            {
                await using var tls = new SslStream(stream);
                var options = new SslClientAuthenticationOptions
                {
                    TargetHost = endpoint.IdnHost,
                    CertificateChainPolicy = new()
                    {
                        TrustMode = X509ChainTrustMode.CustomRootTrust,
                        CustomTrustStore = { authority },
                        RevocationMode = X509RevocationMode.NoCheck,
                        DisableCertificateDownloads = true,
                    },
                };
                await tls.AuthenticateAsClientAsync(options, timeout).ConfigureAwait(false);
                return true;
            },
            VerificationTimeout,
            cancel
        );

    private static async Task<bool> ProbeAsync(
        Uri endpoint,
        Func<Stream, CancellationToken, Task<bool>> handshake,
        TimeSpan limit,
        CancellationToken cancel
    )
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(limit);
        try
        {
            using var socket = await HostSockets
                .ConnectAsync(endpoint.IdnHost, endpoint.Port, timeout.Token)
                .ConfigureAwait(false);
            using var stream = new NetworkStream(socket);
            return await handshake(stream, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception e)
            when (e is SocketException or IOException or AuthenticationException or OperationCanceledException)
        {
            return false;
        }
    }
}
