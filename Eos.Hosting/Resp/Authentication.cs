using System.Net;
using System.Security.Cryptography;
using System.Text;
using Akka.Configuration;
using Eos.Kernel;
using Eos.Kv;

namespace Eos.Host.Resp;

/// <summary>Holds the password of the Redis endpoint, and determines which clients must authenticate.</summary>
internal sealed class Password
{
    private const int MinLength = 32;
    private readonly byte[]? _secret;
    private readonly bool _requiredForLocalhost;
    private readonly bool _open;
    private volatile bool _isRequiredOfAll;

    /// <exception cref="ConfigurationException">The password is too short, or its file is unusable.</exception>
    public Password(RespSettings settings)
    {
        _requiredForLocalhost = settings.RequirePasswordForLocalhost;
        _open = settings.Open;
        _isRequiredOfAll = settings.IsProtected && !_open;
        var text = settings.PasswordFile.Length > 0 ? FromFile(settings.PasswordFile) : settings.Password;
        if (text.Length == 0)
            return;
        if (text.Length < MinLength)
            throw new ConfigurationException(
                $"the eos.resp password must have at least {MinLength} characters, but has {text.Length}"
            );
        _secret = Encoding.UTF8.GetBytes(text);
    }

    public bool IsRequiredOfAll => _isRequiredOfAll;

    public bool IsSet => _secret is not null;

    /// <summary>Ends the exemption of local clients, unless <c>eos.resp.open</c> is on.</summary>
    /// <returns>Whether any client was exempt until now.</returns>
    public bool RequireOfAll()
    {
        var wasExempt = !_open && IsExempt(remote: null);
        _isRequiredOfAll = !_open;
        return wasExempt;
    }

    /// <summary>
    /// Checks whether a client at this address may connect. If no password is set, only local clients may, unless
    /// <c>eos.resp.open</c> is on.
    /// </summary>
    public bool AllowsConnection(EndPoint? remote) => IsSet || _open || (!_isRequiredOfAll && IsLocal(remote));

    /// <summary>Checks whether a client at this address is exempt from authentication.</summary>
    public bool IsExempt(EndPoint? remote) =>
        !_isRequiredOfAll && (!IsSet || (!_requiredForLocalhost && IsLocal(remote)));

    public bool Matches(ReadOnlySpan<byte> given) => CryptographicOperations.FixedTimeEquals(given, _secret);

    public bool VerifySignature(ReadOnlySpan<byte> challenge, ReadOnlySpan<byte> signature) =>
        CryptographicOperations.FixedTimeEquals(signature, HMACSHA256.HashData(_secret!, challenge));

    private static bool IsLocal(EndPoint? remote) =>
        remote is not IPEndPoint { Address: var address }
        || IPAddress.IsLoopback(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);

    private static string FromFile(string path)
    {
        try
        {
            if (!OperatingSystem.IsWindows() && File.GetUnixFileMode(path) != UnixFileMode.UserRead)
                throw new ConfigurationException(
                    $"{path} must be read-only and readable only by its owner: run chmod 0400"
                );
            return File.ReadAllText(path).Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException($"the password file of eos.resp can't be read: {ErrorText.Of(e)}", e);
        }
    }
}

/// <summary>The bytes that a client must sign to prove that it has the password.</summary>
internal sealed record Challenge(byte[] Text, Instant Issued);

/// <summary>Implements AUTH, and HMAC challenge authentication, which avoids sending the password.</summary>
internal static class Authentication
{
    private const int NonceLength = 64;
    private static readonly TimeSpan ChallengeLifetime = TimeSpan.FromMinutes(1);

    public static readonly EndpointCommand[] All =
    [
        new(
            "auth",
            Arity.Between(2, 3),
            "connection",
            Authenticate,
            Needs: CommandNeeds.Nothing,
            RunsInTransaction: true
        ),
        new(
            "hmac-auth-generate-challenge",
            Arity.Exactly(2),
            "connection",
            Generate,
            Needs: CommandNeeds.Nothing,
            RunsInTransaction: true
        ),
        new(
            "hmac-auth-validate-challenge",
            Arity.Exactly(2),
            "connection",
            Validate,
            Needs: CommandNeeds.Nothing,
            RunsInTransaction: true
        ),
    ];

    /// <summary>Authenticates the session. Returns the error message, or null if the credentials are valid.</summary>
    public static string? CheckCredentials(Session session, ReadOnlySpan<byte> user, ReadOnlySpan<byte> password)
    {
        if (!session.Server.Password.IsSet)
            return "ERR Client sent AUTH, but no password is set";
        if (!user.SequenceEqual("default"u8) || !session.Server.Password.Matches(password))
        {
            session.IsAuthenticated = false;
            return "ERR invalid password";
        }
        session.IsAuthenticated = true;
        return null;
    }

    private static LocalTurn Authenticate(Session session, Request request)
    {
        var user = request.Count == 3 ? request[1] : "default"u8;
        return CheckCredentials(session, user, request[request.Count - 1]) is { } error
            ? Session.Error(error)
            : Session.Ok();
    }

    private static LocalTurn Generate(Session session, Request request)
    {
        if (!session.Server.Password.IsSet)
            return Session.Error("ERR Client sent AUTH, but no password is set");
        if (request[1].Length != NonceLength)
            return Session.Error(
                $"ERR exactly {NonceLength} random bytes are needed, and {request[1].Length} were given"
            );
        var now = session.Server.Clock.Now;
        byte[] text =
        [
            .. request[1],
            .. Encoding.ASCII.GetBytes($"---{now.Nanoseconds / 1_000_000}---"),
            .. RandomNumberGenerator.GetBytes(NonceLength),
        ];
        session.Challenge = new Challenge(text, now);
        return Session.Answer(w => w.Bulk(text));
    }

    private static LocalTurn Validate(Session session, Request request)
    {
        if (session.Challenge is not { } challenge)
            return Session.Error("ERR no challenge is in progress");
        session.Challenge = null;
        if (session.Server.Clock.Now - challenge.Issued > ChallengeLifetime)
            return Session.Error("ERR deadline passed");
        if (!session.Server.Password.VerifySignature(challenge.Text, request[1]))
            return Session.Error("ERR invalid signature");
        session.IsAuthenticated = true;
        return Session.Ok();
    }
}
