using Eos.Api;
using Eos.Kernel;

namespace Eos.Cli.Shell;

/// <summary>
/// Extracts a token from a path argument; the token overrides EOSAUTHZ for that command. It is either a query parameter
/// (<c>/eos/dev/f?authz=zteos64:…</c>) or the path itself (<c>zteos64:…</c>, <c>/zteos64:…</c>,
/// <c>root://host//zteos64:…</c>), which then means the first path in the token.
/// </summary>
internal static class PathToken
{
    private const string Key = "authz=" + SignedToken.Prefix;

    /// <summary>
    /// Returns the arguments without the token, and the token or null. Throws EINVAL if there are two different tokens,
    /// or if a token that is used as a path cannot be decoded.
    /// </summary>
    public static (IReadOnlyList<string> Arguments, string? Token) Extract(IReadOnlyList<string> args)
    {
        var command = args.ElementAtOrDefault(EosSyntax.IndexOfCommand(args));
        if (command == "token" || !args.Any(arg => arg.Contains(SignedToken.Prefix, StringComparison.Ordinal)))
            return (args, null);
        string? token = null;
        var plain = args.Select(arg =>
            {
                // A sync reads a URL from another server, to which its token belongs.
                if (command == "sync" && arg.Contains("://", StringComparison.Ordinal))
                    return arg;
                var (path, found) = Split(arg);
                if (found is null)
                    return arg;
                token =
                    token is null || token == found
                        ? found
                        : throw new EosException(Errno.Invalid, "a command accepts only one token");
                return path;
            })
            .ToList();
        return (plain, token);
    }

    /// <summary>Checks whether a token is used as the path. <see cref="Extract"/> drops the URL's address.</summary>
    public static bool IsUsedAsPath(string arg) => TokenAsPath(arg) is not null;

    private static (string Path, string? Token) Split(string arg)
    {
        if (TokenAsPath(arg) is { } whole)
            return (
                SignedToken.Peek(whole)?.Paths.FirstOrDefault()
                    ?? throw new EosException(Errno.Invalid, "the token that is used as a path cannot be decoded"),
                whole
            );
        for (
            var at = arg.IndexOf(Key, StringComparison.Ordinal);
            at > 0;
            at = arg.IndexOf(Key, at + 1, StringComparison.Ordinal)
        )
        {
            if (arg[at - 1] is not ('?' or '&'))
                continue;
            var end = arg.IndexOf('&', at);
            var before = arg[..at];
            var after = end < 0 ? "" : arg[(end + 1)..];
            return ((before + after).TrimEnd('?', '&'), arg[(at + "authz=".Length)..(end < 0 ? arg.Length : end)]);
        }
        return (arg, null);
    }

    private static string? TokenAsPath(string arg)
    {
        var path = RootUrl.PathOf(arg) ?? arg;
        return SignedToken.IsToken(path.TrimStart('/')) ? path.TrimStart('/') : null;
    }
}
