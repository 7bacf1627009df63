using Akka.Configuration;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Host.Authentication;

/// <summary>A trusted token issuer and the base directory for the paths in its scopes.</summary>
/// <param name="Url">The issuer's URL, as it appears in the <c>iss</c> claim.</param>
internal sealed record TokenIssuerSetting(string Url, string Directory);

/// <summary>The <c>eos.grid</c> settings, which configure the trusted token issuers and VOMS servers.</summary>
/// <param name="Audiences">The accepted audiences. A token must name one of them.</param>
/// <param name="KeyRefresh">The interval at which the keys of an issuer are fetched.</param>
/// <param name="KeyTtl">How long fetched keys stay valid while their issuer is unreachable.</param>
/// <param name="VomsFolder">The directory with a subdirectory of <c>.lsc</c> files for each organization.</param>
internal sealed record GridSettings(
    IReadOnlyList<TokenIssuerSetting> Issuers,
    IReadOnlyList<string> Audiences,
    TimeSpan KeyRefresh,
    TimeSpan KeyTtl,
    string VomsFolder
)
{
    public static GridSettings From(Settings s)
    {
        var keyTtl = s.Duration("key-ttl");
        var settings = new GridSettings(
            [.. s.Texts("issuers").Select(ReadIssuer)],
            s.Texts("audiences"),
            s.Duration("key-refresh", TimeSpan.FromMinutes(1), keyTtl, "at most key-ttl"),
            keyTtl,
            s.Text("voms-folder")
        );
        if (settings.Issuers.DistinctBy(issuer => issuer.Url).Count() < settings.Issuers.Count)
            throw new ConfigurationException("eos.grid.issuers contains a duplicate issuer");
        if (settings.Issuers.Count > 0 && settings.Audiences.Count == 0)
            throw new ConfigurationException("eos.grid.audiences must not be empty if eos.grid.issuers is set");
        return settings;
    }

    private static TokenIssuerSetting ReadIssuer(string line) =>
        line.Split(' ', 2, StringSplitOptions.TrimEntries) is [var url, var directory]
        && Uri.TryCreate(url, UriKind.Absolute, out var parsed)
        && parsed is { Scheme: "https", Query: "", Fragment: "" }
        && EosPath.Parse(directory).Path is { IsRoot: false } path
            ? new TokenIssuerSetting(url, $"{path}")
            : throw new ConfigurationException(
                $"eos.grid.issuers must have entries like 'https://HOST/… /eos/DIRECTORY', but has '{line}'"
            );
}
