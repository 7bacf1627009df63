using Eos.Client;
using Eos.Kernel;

namespace Eos.Cli;

/// <summary>Creates the links that authenticate with the user's WLCG token or grid proxy.</summary>
internal static class GridLogins
{
    /// <summary>Returns the link for an issuer's token that the user has given, or null for any other token.</summary>
    public static IGatewayLink? ForGivenToken(GlobalOptions options, Action<string> notices)
    {
        if (!GridCredential.LooksLikeJwt(options.Claim.Token))
            return null;
        return UsesTls(options)
            ? CreateLink(options, new GridCredential(IsProxy: false, options.Claim.Token, ""), notices)
            : throw new EosException(Errno.Invalid, "the token of an external issuer needs --mgm https://…");
    }

    /// <summary>Adds the discovered credentials to a link, if there are any that could count.</summary>
    /// <exception cref="EosException">EINVAL: a discovered credential is preferred, but none can be used.</exception>
    public static IGatewayLink AddDiscovered(GatewayLink regular, GlobalOptions options, Action<string> notices)
    {
        if (options.GridLogin == GridLoginUse.Never || options.Claim.Token.Length > 0)
            return regular;

        var isPreferred = options.GridLogin == GridLoginUse.Preferred;
        var isNamed = GridCredential.IsNamed(Variable);

        // Without TLS, a named credential is not sent, but gives an error where it would count.
        var mayCount = UsesTls(options) || (isNamed && options.Sockets.Count == 0 && options.Urls.Count > 0);
        var found = mayCount ? GridCredential.Discover(Variable, Posix.Uid, ReadFile) : [];
        if (found.Count > 0)
            return new DiscoveringLink(
                regular,
                [.. found.Select(one => CreateLink(options, one, notices))],
                isPreferred,
                isNamed
            );
        if (!isPreferred)
            return regular;

        var problem = UsesTls(options) ? "no token or proxy was found" : "it needs --mgm https://…";
        throw new EosException(Errno.Invalid, $"{GridCredential.PreferenceVariable} is set, but {problem}");
    }

    private static bool UsesTls(GlobalOptions options) =>
        options.Sockets.Count == 0 && options.Urls.Any(GridLink.UsesTls);

    private static GridLink CreateLink(GlobalOptions options, GridCredential credential, Action<string> notices)
    {
        // A mount changes its working directory before it reads the renewed credential.
        var path = credential.Path.Length > 0 ? Path.GetFullPath(credential.Path) : "";
        return new GridLink(options.Urls, credential with { Path = path }, ReadFile)
        {
            Authority = options.Login?.ReadAuthority(),
            Notices = notices,
        };
    }

    private static string? Variable(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    /// <summary>
    /// Reads a file of the user or of root, because anybody can create one in <c>/tmp</c>. Where the owner cannot be
    /// checked, a variable must name the file.
    /// </summary>
    private static byte[]? ReadFile(string path)
    {
        if (OperatingSystem.IsLinux())
            return new ProcessFiles("self").Read(path, Posix.Uid, 0);

        var isNamed = new[] { Variable("BEARER_TOKEN_FILE"), Variable("X509_USER_PROXY") }.Any(named =>
            named is not null && Path.GetFullPath(named) == Path.GetFullPath(path)
        );
        return isNamed && File.Exists(path) ? File.ReadAllBytes(path) : null;
    }
}
