using Eos.Kernel;

namespace Eos.Cli;

/// <summary>Rejects URLs whose scheme a command does not support.</summary>
internal static class Schemes
{
    private static readonly (string Scheme, string Advice)[] Unsupported =
    [
        ("as3:", "download the file with an S3 client (aws, s3cmd), then cp it"),
        ("s3:", "download the file with an S3 client (aws, s3cmd), then cp it"),
        ("http:", "use a pipe: curl URL | eos cp - PATH"),
        ("https:", "use a pipe: curl URL | eos cp - PATH"),
        ("gsiftp:", "download the file with a GridFTP client, then cp it"),
    ];

    /// <summary>Throws EOPNOTSUPP, with a suggested alternative, if a URL has an unsupported scheme.</summary>
    public static void RejectUnsupported(string typed)
    {
        foreach (var (scheme, advice) in Unsupported)
            if (typed.StartsWith(scheme, StringComparison.Ordinal))
                throw new EosException(Errno.NotSupported, $"{typed}: {scheme[..^1]} URLs are not supported; {advice}");
    }

    /// <summary>Throws EINVAL if an XRootD URL is given where a plain path is expected.</summary>
    public static void RejectRootUrl(string typed)
    {
        if (typed.Split("://", 2) is ["root" or "roots" or "xroot" or "xroots", _])
            throw new EosException(
                Errno.Invalid,
                $"{typed}: only cp and find accept a URL, in the form root://HOST:PORT//path"
            );
    }
}
