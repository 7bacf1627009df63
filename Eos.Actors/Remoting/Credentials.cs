using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Eos.Kernel;

namespace Eos.Remoting;

/// <summary>
/// The TLS credentials of an actor system, and its rule for accepting peers. By default, both come from the client key
/// in the key file: every holder derives the same key pair and accepts only that public key. With a certificate file, a
/// system accepts peers signed by the authorities in that file.
/// </summary>
internal sealed class Credentials
{
    private const string CertificatePath = "akka.remote.dot-netty.tcp.ssl.certificate.path";
    private const string CertificatePassword = "akka.remote.dot-netty.tcp.ssl.certificate.password";
    private const SslProtocols Protocols = SslProtocols.Tls12 | SslProtocols.Tls13;

    private static readonly TimeSpan RejectCloseTimeout = TimeSpan.FromSeconds(1);

    private readonly KeyRing? _ring;
    private readonly SslStreamCertificateContext? _fileCertificate;
    private readonly Func<X509Certificate2, string?> _validate;

    private Credentials(KeyRing? ring)
    {
        _ring = ring;
        _validate = ValidateByKey;
    }

    private Credentials(SslStreamCertificateContext own, Func<X509Certificate2, string?> judge)
    {
        _fileCertificate = own;
        _validate = judge;
    }

    /// <summary>Whether a key or a certificate is configured.</summary>
    public bool Exist => _ring is not null || AreFromFile;

    /// <summary>Whether the credentials come from a certificate file.</summary>
    public bool AreFromFile => _fileCertificate is not null;

    /// <param name="ring">The configured keys, if the caller has already loaded them.</param>
    /// <exception cref="ConfigurationException">The certificate file can't be used.</exception>
    public static Credentials From(Config config, KeyRing? ring = null) =>
        config.GetString(CertificatePath, "") is { Length: > 0 } path
            ? FromFile(path, config.GetString(CertificatePassword, ""))
            : new Credentials(ring ?? KeyRing.From(config));

    /// <summary>Checks whether a peer's certificate belongs to a key that is no longer accepted.</summary>
    public bool IsRetired(X509Certificate? shown) => _ring is not null && !_ring.Keys.Pins.Accepts(shown);

    /// <summary>Performs the TLS handshake on an incoming connection.</summary>
    /// <exception cref="ConnectionRejectedException">Either side rejects the other.</exception>
    public Task<SslStream> AcceptAsync(Stream connection, CancellationToken cancel) =>
        OpenAsync(connection, (stream, verdict) =>
            stream.AuthenticateAsServerAsync(
                (_, hello, _, _) => ValueTask.FromResult(ServerOptions(hello.ServerName, verdict)),
                null,
                cancel
            )
        );

    /// <summary>Performs the TLS handshake on an outgoing connection.</summary>
    /// <param name="self">The name that this system sends to the peer; see <see cref="CallerName"/>.</param>
    /// <param name="isNode">Whether to offer this build's <see cref="MessageLevels"/>, as nodes do.</param>
    /// <exception cref="ConnectionRejectedException">Either side rejects the other.</exception>
    public Task<SslStream> ConnectAsync(Stream connection, string self, bool isNode, CancellationToken cancel) =>
        OpenAsync(connection, (stream, verdict) =>
            stream.AuthenticateAsClientAsync(ClientOptions(self, isNode, verdict), cancel)
        );

    private SslServerAuthenticationOptions ServerOptions(string? caller, PeerValidator verdict) =>
        new()
        {
            ServerCertificateContext = _fileCertificate
                ?? _ring?.Keys.Choose(KeyPins.SplitHint(caller ?? "").Hint).Certificate,
            ClientCertificateRequired = true,
            EnabledSslProtocols = Protocols,
            ApplicationProtocols = MessageLevels.Offer(),
            AllowTlsResume = false,
            RemoteCertificateValidationCallback = verdict.Validate,
        };

    /// <summary>
    /// Creates the client's TLS options. With two keys, the client asks for the new one and uses the server's choice.
    /// </summary>
    private SslClientAuthenticationOptions ClientOptions(string self, bool isNode, PeerValidator verdict)
    {
        var keys = _ring?.Keys;
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = keys?.Pins.WithHint(self) ?? self,
            EnabledSslProtocols = Protocols,
            ApplicationProtocols = isNode ? MessageLevels.Offer() : null,
            AllowTlsResume = false,
            RemoteCertificateValidationCallback = verdict.Validate,
        };
        if (keys?.Next is null)
            options.ClientCertificateContext = _fileCertificate ?? keys?.Current.Certificate;
        else
            options.LocalCertificateSelectionCallback = (_, _, _, shown, _) =>
                shown is X509Certificate2 server
                    ? keys.Choose(KeyPins.FingerprintOf(server)).Certificate.TargetCertificate
                    : null!;
        return options;
    }

    private async Task<SslStream> OpenAsync(Stream connection, Func<SslStream, PeerValidator, Task> handshake)
    {
        var stream = new SslStream(connection, leaveInnerStreamOpen: false);
        var verdict = new PeerValidator(_validate);
        try
        {
            await handshake(stream, verdict).ConfigureAwait(false);
            return stream;
        }
        catch (Exception e)
        {
            var caller = CallerName.Read(stream.TargetHostName);
            if (verdict.RejectReason is not null)
                await WaitForCloseAsync(connection).ConfigureAwait(false);
            await stream.DisposeAsync().ConfigureAwait(false);
            if (verdict.RejectReason is { } refusal)
                throw new ConnectionRejectedException(refusal, e) { Caller = caller };
            if (e is not AuthenticationException)
                throw;
            var what = "it does not accept this system's certificate, or speaks no TLS " + $"({ErrorText.Of(e)})";
            throw new ConnectionRejectedException(what, e) { Caller = caller };
        }
    }

    /// <summary>
    /// Waits for the peer to close the connection. Closing a socket with unread data resets it, which would discard the
    /// alert that explains the rejection.
    /// </summary>
    private static async Task WaitForCloseAsync(Stream connection)
    {
        using var limit = new CancellationTokenSource(RejectCloseTimeout);
        var rest = new byte[4 << 10];
        try
        {
            while (await connection.ReadAsync(rest, limit.Token).ConfigureAwait(false) > 0) { }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The peer has disconnected or the wait timed out; the connection is closed either way.
        }
    }

    private string? ValidateByKey(X509Certificate2 other)
    {
        if (_ring is null)
            return $"this system has no key to verify it with ({KeyFile.ClientKey})";
        return _ring.Keys.Pins.Accepts(other) ? null : $"it has a different key ({KeyFile.ClientKey})";
    }

    private static Credentials FromFile(string path, string password)
    {
        X509Certificate2Collection all;
        try
        {
            all = X509CertificateLoader.LoadPkcs12CollectionFromFile(path, password);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ConfigurationException($"{CertificatePath}: {path} can't be read: {ErrorText.Of(e, path)}", e);
        }

        var own = all.FirstOrDefault(c => c.HasPrivateKey)
            ?? throw new ConfigurationException($"{CertificatePath}: {path} holds no certificate with a private key");
        X509Certificate2Collection authorities = [.. all.Where(IsSelfSigned)];
        if (authorities.Count == 0)
            throw new ConfigurationException(
                $"{CertificatePath}: {path} contains no certificate authority, so no peer could connect: add the certificate of the authority that signs the nodes' certificates"
            );

        return new Credentials(SslStreamCertificateContext.Create(own, all, offline: true), other =>
            IsSignedBy(authorities, all, other)
                ? null
                : $"no authority in {path} has signed its certificate ({other.Subject})"
        );
    }

    private static bool IsSelfSigned(X509Certificate2 certificate) =>
        certificate.SubjectName.RawData.AsSpan().SequenceEqual(certificate.IssuerName.RawData);

    private static bool IsSignedBy(
        X509Certificate2Collection authorities,
        X509Certificate2Collection known,
        X509Certificate2 certificate
    )
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(authorities);
        chain.ChainPolicy.ExtraStore.AddRange(known);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        return chain.Build(certificate);
    }

    /// <summary>Validates the peer's certificate during one handshake, and keeps the result.</summary>
    private sealed class PeerValidator(Func<X509Certificate2, string?> validate)
    {
        /// <summary>The reason why the peer was rejected, or null if it was not.</summary>
        public string? RejectReason { get; private set; }

        public bool Validate(object sender, X509Certificate? other, X509Chain? chain, SslPolicyErrors errors)
        {
            RejectReason = other is X509Certificate2 certificate
                ? validate(certificate)
                : "it has no key and sent no certificate";
            return RejectReason is null;
        }
    }
}

/// <summary>Thrown when either side of a connection rejects the other. In the message, "it" is the peer.</summary>
internal sealed class ConnectionRejectedException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>The unverified name that the connecting side sent, which may be empty.</summary>
    public string Caller { get; init; } = "";
}
