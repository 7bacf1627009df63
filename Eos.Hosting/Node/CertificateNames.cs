using Akka.Configuration;
using Eos.Host.Authentication;
using Eos.Host.Http;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>Derives the names in a node's certificate, and those that its authority permits, from settings.</summary>
internal static class CertificateNames
{
    /// <summary>Adds the authority's file and the names that the certificate must cover to the TLS settings.</summary>
    /// <returns>Null if TLS is off.</returns>
    public static HttpTlsSettings? Complete(HttpSettings http, Config config, string authorityPath)
    {
        if (http.Tls is not { } tls)
            return null;
        return tls with
        {
            AuthorityPath = http.HasOwnAuthority ? authorityPath : "",
            Names = tls.CertificatePath.Length == 0 ? All(http, config) : Required(http, config),
        };
    }

    /// <summary>Returns the entries for the name constraints of a new authority.</summary>
    /// <param name="members">The <c>host:port</c> of the other nodes that are known already.</param>
    public static IEnumerable<string> ForNewAuthority(HttpSettings http, Config config, IEnumerable<string> members) =>
        members
            .Select(NodeNames.HostOf)
            .Append(HostOf(config))
            .SelectMany(NameConstraints.Around)
            .Concat(All(http, config));

    private static string HostOf(Config config) => new Settings(config, "eos.node").Text("host");

    /// <summary>Returns all names by which clients may reach the node.</summary>
    private static string[] All(HttpSettings http, Config config) =>
        [
            HostOf(config),
            "localhost",
            "127.0.0.1",
            "::1",
            .. http.Tls!.Names,
            .. new[] { http.PublicUrl?.Host, new Settings(config, "eos.root").Text("alias") }
                .OfType<string>()
                .Where(name => name.Length > 0),
            .. new Settings(config, "eos.s3").Texts("domains").SelectMany(domain => new[] { domain, $"*.{domain}" }),
        ];

    /// <summary>Returns the name that the site's own certificate needs: the one that clients are sent to.</summary>
    private static string[] Required(HttpSettings http, Config config)
    {
        var name = http is { RelaysContents: true, PublicUrl: { } url } ? url.Host : HostOf(config);
        return HostSettings.IsLoopback(name) ? [] : [name];
    }
}
