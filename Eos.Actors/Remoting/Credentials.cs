using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Eos.Kernel;

namespace Eos.Remoting;

/// <summary>
/// What a system shows by TLS when it connects, and whom it accepts. By default both follow from the client key of the
/// key file: every holder derives the same key pair and accepts that public key only. With a certificate file of its
/// own, a system accepts whom the authorities in that file have signed.
/// </summary>
internal sealed class Credentials
{
    private const string CertificatePath = "akka.remote.dot-netty.tcp.ssl.certificate.path";
    private const string CertificatePassword = "akka.remote.dot-netty.tcp.ssl.certificate.password";
    private const SslProtocols Protocols = SslProtocols.Tls12 | SslProtocols.Tls13;

    private static readonly TimeSpan RefusalWait = TimeSpan.FromSeconds(1);

    private readonly KeyRing? _ring;
    private readonly SslStreamCertificateContext? _ofFile;
    private readonly Func<X509Certificate2, string?> _judge;

    private Credentials(KeyRing? ring)
    {
        _ring = ring;
        _judge = JudgeByKey;
    }

    private Credentials(SslStreamCertificateContext own, Func<X509Certificate2, string?> judge)
    {
        _ofFile = own;
        _judge = judge;
    }

    /// <summary>Whether there is anything to show.</summary>
    public bool Exist => _ring is not null || AreOfFile;

    /// <summary>Whether they come from a certificate file.</summary>
    public bool AreOfFile => _ofFile is not null;

    /// <param name="ring">The keys of the configuration, if the caller has them already.</param>
    /// <exception cref="ConfigurationException">The certificate file can't be used.</exception>
    public static Credentials From(Config config, KeyRing? ring = null) =>
        config.GetString(CertificatePath, "") is { Length: > 0 } path
            ? OfFile(path, config.GetString(CertificatePassword, ""))
            : new Credentials(ring ?? KeyRing.From(config));

    /// <summary>Whether the other side of a connection has proved itself by a key that counts no longer.</summary>
    public bool IsRetired(X509Certificate? shown) => _ring is not null && !_ring.Keys.Pins.Accepts(shown);

    /// <summary>Opens TLS on an accepted connection.</summary>
    /// <exception cref="RefusedException">The other side is not accepted, or does not accept this one.</exception>
    public Task<SslStream> AcceptAsync(Stream connection, CancellationToken cancel) =>
        OpenAsync(connection, (stream, verdict) =>
            stream.AuthenticateAsServerAsync(
                (_, hello, _, _) => ValueTask.FromResult(ServerOptions(hello.ServerName, verdict)),
                null,
                cancel
            )
        );

    /// <summary>Opens TLS on a connection that this system has made.</summary>
    /// <exception cref="RefusedException">The other side is not accepted, or does not accept this one.</exception>
    /// <param name="self">What the other side may know of this one: see <see cref="CallerName"/>.</param>
    /// <param name="isNode">It offers its <see cref="MessageLevels"/>.</param>
    public Task<SslStream> ConnectAsync(Stream connection, string self, bool isNode, CancellationToken cancel) =>
        OpenAsync(connection, (stream, verdict) =>
            stream.AuthenticateAsClientAsync(ClientOptions(self, isNode, verdict), cancel)
        );

    private SslServerAuthenticationOptions ServerOptions(string? caller, Verdict verdict) =>
        new()
        {
            ServerCertificateContext = _ofFile ?? _ring?.Keys.Choose(KeyPins.SplitHint(caller ?? "").Hint).Certificate,
            ClientCertificateRequired = true,
            EnabledSslProtocols = Protocols,
            ApplicationProtocols = MessageLevels.Offer(),
            AllowTlsResume = false,
            RemoteCertificateValidationCallback = verdict.Validate,
        };

    /// <summary>With two keys, it asks for the new one, and answers with the key that the server has shown.</summary>
    private SslClientAuthenticationOptions ClientOptions(string self, bool isNode, Verdict verdict)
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
            options.ClientCertificateContext = _ofFile ?? keys?.Current.Certificate;
        else
            options.LocalCertificateSelectionCallback = (_, _, _, shown, _) =>
                shown is X509Certificate2 server
                    ? keys.Choose(KeyPins.FingerprintOf(server)).Certificate.TargetCertificate
                    : null!;
        return options;
    }

    private async Task<SslStream> OpenAsync(Stream connection, Func<SslStream, Verdict, Task> handshake)
    {
        var stream = new SslStream(connection, leaveInnerStreamOpen: false);
        var verdict = new Verdict(_judge);
        try
        {
            await handshake(stream, verdict).ConfigureAwait(false);
            return stream;
        }
        catch (Exception e)
        {
            var caller = CallerName.Read(stream.TargetHostName);
            if (verdict.Refusal is not null)
                await LetReadAsync(connection).ConfigureAwait(false);
            await stream.DisposeAsync().ConfigureAwait(false);
            if (verdict.Refusal is { } refusal)
                throw new RefusedException(refusal, e) { Caller = caller };
            if (e is not AuthenticationException)
                throw;
            var what =
                "it does not accept this system's certificate, or speaks no TLS "
                + $"({e.InnerException?.Message ?? e.Message})";
            throw new RefusedException(what, e) { Caller = caller };
        }
    }

    /// <summary>
    /// Waits for the other side to close. A socket that is closed with something unread takes back what it has sent:
    /// here the reason of the refusal.
    /// </summary>
    private static async Task LetReadAsync(Stream connection)
    {
        using var limit = new CancellationTokenSource(RefusalWait);
        var rest = new byte[4 << 10];
        try
        {
            while (await connection.ReadAsync(rest, limit.Token).ConfigureAwait(false) > 0) { }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // it has gone, or does not go
        }
    }

    private string? JudgeByKey(X509Certificate2 other)
    {
        if (_ring is null)
            return $"this system has no key to compare it with ({KeyFile.ClientKey})";
        return _ring.Keys.Pins.Accepts(other) ? null : $"it has another key ({KeyFile.ClientKey})";
    }

    private static Credentials OfFile(string path, string password)
    {
        X509Certificate2Collection all;
        try
        {
            all = X509CertificateLoader.LoadPkcs12CollectionFromFile(path, password);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ConfigurationException($"{CertificatePath}: {path} can't be read: {e.Message}", e);
        }

        var own = all.FirstOrDefault(c => c.HasPrivateKey)
            ?? throw new ConfigurationException($"{CertificatePath}: {path} holds no certificate with a private key");
        X509Certificate2Collection authorities = [.. all.Where(IsSelfSigned)];
        if (authorities.Count == 0)
            throw new ConfigurationException(
                $"{CertificatePath}: {path} holds no authority, so nobody could connect: add the certificate of "
                    + "the one that signs the nodes'"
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

    /// <summary>What one handshake has shown of the other side.</summary>
    private sealed class Verdict(Func<X509Certificate2, string?> judge)
    {
        /// <summary>Why the other side is refused; null: it is not.</summary>
        public string? Refusal { get; private set; }

        public bool Validate(object sender, X509Certificate? other, X509Chain? chain, SslPolicyErrors errors)
        {
            Refusal = other is X509Certificate2 certificate
                ? judge(certificate)
                : "it shows no certificate: it has no key";
            return Refusal is null;
        }
    }
}

/// <summary>
/// One side does not accept the other. The message says why, as the end of a sentence about the other side.
/// </summary>
internal sealed class RefusedException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>What the side that has called says it is; may be empty.</summary>
    public string Caller { get; init; } = "";
}
