using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Specifies the endpoints and credentials with which a client connects to a remote instance.</summary>
public sealed class EosClientOptions
{
    internal static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(1);

    private const string AppName = "dotnet";

    /// <summary>Stands for the provider's token in a claim, so that clients for other users do not get it.</summary>
    private const string ProvidedToken = "(provided)";

    /// <summary>
    /// Gets or sets the addresses of one or more nodes. They are either HTTP ports, such as `https://host:8443`, or
    /// remoting ports, such as `akka.tcp://host:2552`, which need a <see cref="Keytab"/>.
    /// </summary>
    public IList<Uri> Endpoints { get; set; } = [];

    /// <summary>
    /// Gets or sets a token from `eos token`. Without one, an HTTP client uses the Kerberos ticket of the process, or
    /// is anonymous.
    /// </summary>
    public string? Token { get; set; }

    /// <summary>
    /// Gets or sets a function that returns the current token, in place of <see cref="Token"/>. It is called for each
    /// request, on any thread, so it should cache a token that is costly to get.
    /// </summary>
    public Func<CancellationToken, Task<string>>? TokenProvider { get; set; }

    /// <summary>
    /// Gets or sets the path of a PEM file with the certificate of an authority that HTTPS endpoints may use in
    /// addition to the system's, such as the `ca.pem` that `eos login` saves.
    /// </summary>
    public string? CertificateAuthority { get; set; }

    /// <summary>Gets or sets the path of a copy of the instance's keytab. With it, the client acts as root.</summary>
    public string? Keytab { get; set; }

    /// <summary>
    /// Gets or sets how long a request waits for a node. The default is one minute. It does not limit transfers.
    /// </summary>
    public TimeSpan Timeout { get; set; } = DefaultTimeout;

    /// <exception cref="ArgumentException">The options are incomplete or contradictory.</exception>
    internal void Validate()
    {
        if (FindError() is { } error)
            throw new ArgumentException($"{nameof(EosClientOptions)}: {error}");
    }

    /// <param name="notices">Receives messages that explain why no node responds.</param>
    internal EosClient Connect(Action<string>? notices)
    {
        Validate();
        var token = TokenProvider is null ? Token?.Trim() ?? "" : ProvidedToken;
        var (link, claim) = IsHttp(Endpoints[0])
            ? (
                HttpLink.ForApplication([.. Endpoints], usesKerberos: token.Length == 0, LoadAuthority(), notices),
                Claim.Nobody
            )
            : (
                ClusterLink.To(Endpoints.Select(node => $"{node.Host}:{node.Port}"), Keytab, notices),
                new Claim(0, 0, "root", "localhost", "")
            );
        if (TokenProvider is { } provider)
            link.AddToken = (stated, cancel) => AddTokenAsync(stated, provider, cancel);
        return new EosClient(link, claim with { App = AppName, Token = token }, Timeout);
    }

    private static async Task<Claim> AddTokenAsync(
        Claim claim,
        Func<CancellationToken, Task<string>> provider,
        CancellationToken cancel
    )
    {
        if (claim.Token != ProvidedToken)
            return claim;
        var token = await provider(cancel).WaitAsync(cancel);
        return string.IsNullOrWhiteSpace(token)
            ? throw new EosException(Errno.AccessDenied, $"the {nameof(TokenProvider)} returned an empty token")
            : claim with
            {
                Token = token.Trim(),
            };
    }

    /// <summary>Returns null if no authority is set.</summary>
    private X509Certificate2? LoadAuthority() =>
        string.IsNullOrEmpty(CertificateAuthority)
            ? null
            : X509Certificate2.CreateFromPem(File.ReadAllText(CertificateAuthority));

    private string? FindAuthorityError()
    {
        try
        {
            LoadAuthority()?.Dispose();
            return null;
        }
        catch (CryptographicException)
        {
            return $"the {nameof(CertificateAuthority)} {CertificateAuthority} is not a certificate in PEM format";
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            var reason = ErrorText.Of(error, CertificateAuthority);
            return $"the {nameof(CertificateAuthority)} {CertificateAuthority} cannot be read: {reason}";
        }
    }

    private string? FindError()
    {
        if (Endpoints is not { Count: > 0 })
            return $"{nameof(Endpoints)} needs at least one address, such as https://host:8443";
        foreach (var endpoint in Endpoints.Where(endpoint => !IsHttp(endpoint) && !IsRemoting(endpoint)))
            return $"'{endpoint}' must have the form http://HOST:PORT, https://HOST:PORT or akka.tcp://HOST:PORT";
        if (Timeout <= TimeSpan.Zero || Timeout > TimeSpan.FromDays(1))
            return $"{nameof(Timeout)} must be positive and at most one day, but is {Timeout}";
        if (TokenProvider is not null && !string.IsNullOrEmpty(Token))
            return $"set either {nameof(Token)} or {nameof(TokenProvider)}, not both";
        if (FindAuthorityError() is { } error)
            return error;
        if (string.IsNullOrEmpty(Keytab))
            return Endpoints.All(IsHttp) ? null : $"akka.tcp:// endpoints need a {nameof(Keytab)}";
        if (Endpoints.Any(IsHttp))
            return $"a {nameof(Keytab)} needs akka.tcp:// endpoints; HTTP endpoints take a {nameof(Token)}";
        return File.Exists(Keytab) ? null : $"the keytab {Keytab} does not exist or is not accessible";
    }

    private static bool IsHttp(Uri? endpoint) =>
        endpoint is { IsAbsoluteUri: true, Scheme: "http" or "https", PathAndQuery: "/", UserInfo: "" };

    private static bool IsRemoting(Uri? endpoint) => endpoint is { IsAbsoluteUri: true, Scheme: "akka.tcp", Port: > 0 };
}
