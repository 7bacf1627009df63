using Eos.Cli.Commands;
using Eos.Kernel;

namespace Eos.Cli;

/// <summary>Expands <c>home:</c>, the short name of the user's home. A local shell would expand a tilde.</summary>
internal static class HomePaths
{
    public const string Prefix = "home:";

    /// <summary>Returns any other argument unchanged, without a request.</summary>
    /// <exception cref="EosException">ENOENT: the caller has no home.</exception>
    public static string ExpandHome(this Session session, string typed)
    {
        if (!typed.StartsWith(Prefix, StringComparison.Ordinal))
            return typed;
        var status = session.Client.AdministerAsync("console", "status", []).GetAwaiter().GetResult().Records[0];
        return status.ValueOf("home") is { Length: > 0 } home
            ? RemotePath.Join(home, typed[Prefix.Length..].TrimStart('/'))
            : throw new EosException(
                Errno.NoEntry,
                $"{typed}: {status.ValueOf("user")} has no home; if this is the name of an entry, write ./{typed}"
            );
    }
}
