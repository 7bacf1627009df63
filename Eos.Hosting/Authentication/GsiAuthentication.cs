using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Eos.Identity;
using Microsoft.Extensions.Logging;
using Org.BouncyCastle.Crypto;
using Org.BouncyCastle.Security;

namespace Eos.Host.Authentication;

/// <summary>The node's certificate for GSI, and the verifier of client certificates.</summary>
internal sealed record GsiServer(X509Certificate2 Certificate, CertificateUsers Users);

/// <summary>The state that the node keeps between the two messages of a GSI handshake.</summary>
/// <param name="Challenge">The random bytes that the client must sign.</param>
internal sealed record GsiHandshake(GsiExchange Exchange, byte[] Challenge, bool IsPadded);

/// <summary>The <c>gsi</c> protocol, in which a client proves it holds the key of a certificate or proxy.</summary>
internal sealed class GsiAuthentication : IAuthentication
{
    /// <summary>The first protocol version in which both sides sign their part of the key exchange.</summary>
    private const int MinVersion = 10_400,
        OwnVersion = 10_600;
    private const int CertificateRequestStep = 1000,
        ClientCertificateStep = 1001,
        ServerCertificateStep = 2001;
    private const int ChallengeLength = 16;

    /// <summary>
    /// The max challenge length, in bytes. XRootD sends 8. A digest with its algorithm id has at least 34, and signing
    /// one would let a client forge the node's signature.
    /// </summary>
    private const int MaxChallengeLength = 32;

    private readonly GsiServer? _server;
    private readonly AsymmetricKeyParameter? _key;
    private readonly string _offer = "";

    public GsiAuthentication(GsiServer? server, ILogger log)
    {
        using var key = server?.Certificate.GetRSAPrivateKey();
        if (server is null || key is null)
        {
            log.LogWarning("root://: gsi requires eos.http.ssl with trusted authorities and an RSA certificate");
            return;
        }
        _server = server;
        _key = DotNetUtilities.GetRsaKeyPair(key.ExportParameters(includePrivateParameters: true)).Private;
        _offer = $"gsi,v:{OwnVersion},c:ssl,ca:{NameHash.Of(server.Certificate.IssuerName)}";
    }

    public string Name => "gsi";

    public string? Offer(bool isSecure) => _server is null ? null : _offer;

    public Task<ClientIdentity?> CheckAsync(ReadOnlyMemory<byte> payload, ClientLogin login, CancellationToken cancel)
    {
        var message = GsiMessage.Parse(payload);
        var handshake = login.Handshake;
        login.Handshake = null; // A handshake can be used only once.
        switch (message.Step)
        {
            case CertificateRequestStep:
                (login.Handshake, login.Challenge) = Begin(message);
                return Task.FromResult<ClientIdentity?>(null);
            case ClientCertificateStep when handshake is not null:
                return FindUser(message, handshake) is { Credentials: Proof.Proxy } user
                    ? Task.FromResult<ClientIdentity?>(user)
                    : throw new CredentialException("the certificate's subject cannot be used in mapping rules");
            default:
                throw new CredentialException("unexpected gsi message");
        }
    }

    /// <summary>Builds the reply with the node's certificate, the signed challenge and the key exchange.</summary>
    private (GsiHandshake, byte[]) Begin(GsiMessage message)
    {
        var version = message[GsiPart.Version].Span;
        if (version.Length != 4 || BinaryPrimitives.ReadInt32BigEndian(version) < MinVersion)
            throw new CredentialException("gsi requires an XRootD client of version 4.9 or newer");
        var challenge = GsiMessage.Parse(message[GsiPart.Main])[GsiPart.Challenge];
        if (challenge.Length > MaxChallengeLength)
            throw new CredentialException("the gsi challenge is too long");
        var isPadded = !message[GsiPart.CryptoModule].Span.EndsWith("nopad"u8);
        var handshake = new GsiHandshake(new GsiExchange(), RandomNumberGenerator.GetBytes(ChallengeLength), isPadded);
        var inner = new GsiMessage(
            ServerCertificateStep,
            [
                (GsiPart.SignedChallenge, GsiSignature.Sign(challenge.Span, _key!)),
                (GsiPart.Challenge, handshake.Challenge),
            ]
        );
        var answer = new GsiMessage(
            ServerCertificateStep,
            [
                (GsiPart.Exchange, GsiSignature.Sign(Encoding.ASCII.GetBytes(handshake.Exchange.Text), _key!)),
                (GsiPart.Ciphers, Encoding.ASCII.GetBytes(GsiExchange.Cipher)),
                (GsiPart.Digests, "sha256"u8.ToArray()),
                (GsiPart.Certificates, Encoding.ASCII.GetBytes(_server!.Certificate.ExportCertificatePem() + "\n")),
                (GsiPart.Main, inner.Write()),
            ]
        );
        return (handshake, answer.Write());
    }

    /// <summary>Verifies the client's signature of the node's challenge and returns the client's identity.</summary>
    private ClientIdentity FindUser(GsiMessage message, GsiHandshake handshake)
    {
        var (key, info) = ReadKey(message[GsiPart.PublicKey]);
        var exchange = Encoding.ASCII.GetString(GsiSignature.Recover(message[GsiPart.Exchange].Span, key));
        var inner = GsiMessage.Parse(
            handshake.Exchange.Decrypt(message[GsiPart.Main].Span, exchange, handshake.IsPadded)
        );
        if (!GsiSignature.Recover(inner[GsiPart.SignedChallenge].Span, key).AsSpan().SequenceEqual(handshake.Challenge))
            throw new CredentialException("the client signed the wrong challenge");

        try
        {
            return FindUser(Encoding.ASCII.GetString(inner[GsiPart.Certificates].Span), info);
        }
        catch (CryptographicException)
        {
            throw new CredentialException("the client's certificates can't be read");
        }
    }

    private ClientIdentity FindUser(string pem, byte[] key)
    {
        var all = new X509Certificate2Collection();
        all.ImportFromPem(pem);
        var last = all.FirstOrDefault(one => one.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(key))
            ?? throw new CredentialException("the client did not send the certificate for its key");
        return _server!.Users.Identify(Proof.Proxy, last, all);
    }

    private static (AsymmetricKeyParameter Key, byte[] Info) ReadKey(ReadOnlyMemory<byte> pem)
    {
        try
        {
            using var rsa = RSA.Create();
            rsa.ImportFromPem(Encoding.ASCII.GetString(pem.Span));
            return (DotNetUtilities.GetRsaPublicKey(rsa), rsa.ExportSubjectPublicKeyInfo());
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            throw new CredentialException("the client's public key can't be read");
        }
    }
}
