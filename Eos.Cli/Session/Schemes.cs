using Eos.Kernel;

namespace Eos.Cli;

/// <summary>Rejects URLs whose scheme a command does not support.</summary>
internal static class Schemes
{
    private static readonly (string Scheme, string Advice)[] Foreign =
    [
        ("as3:", "a client of S3 (aws, s3cmd) fetches it, then cp the file"),
        ("s3:", "a client of S3 (aws, s3cmd) fetches it, then cp the file"),
        ("http:", "pipe it: curl URL | eos cp - PATH"),
        ("https:", "pipe it: curl URL | eos cp - PATH"),
        ("gsiftp:", "fetch it with a client of GridFTP, then cp the file"),
    ];

    /// <summary>Throws EOPNOTSUPP, with a suggested alternative, if a URL has an unsupported scheme.</summary>
    public static void Refuse(string typed)
    {
        foreach (var (scheme, advice) in Foreign)
            if (typed.StartsWith(scheme, StringComparison.Ordinal))
                throw new EosException(Errno.NotSupported, $"{typed}: {scheme[..^1]} is not spoken here; {advice}");
    }

    /// <summary>Throws EINVAL if an XRootD URL is given where a plain path is expected.</summary>
    public static void RefuseRootUrl(string typed)
    {
        if (typed.Split("://", 2) is ["root" or "roots" or "xroot" or "xroots", _])
            throw new EosException(Errno.Invalid, $"{typed}: only cp and find take a URL, as root://HOST:PORT//path");
    }
}
