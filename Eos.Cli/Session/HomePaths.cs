using Eos.Cli.Commands;
using Eos.Kernel;

namespace Eos.Cli;

/// <summary>
/// Expands <c>/~</c>, the short name of the user's home. It is absolute, so that no entry's name can mean the home,
/// and a local shell leaves it alone.
/// </summary>
internal static class HomePaths
{
    public const string Prefix = "/~";

    /// <summary>Returns any other argument unchanged, without a request.</summary>
    /// <exception cref="EosException">ENOENT: the caller has no home.</exception>
    public static string ExpandHome(this Session session, string typed)
    {
        if (typed != Prefix && !typed.StartsWith($"{Prefix}/", StringComparison.Ordinal))
            return typed;
        var status = session.Client.AdministerAsync("console", "status", []).GetAwaiter().GetResult().Records[0];
        return status.ValueOf("home") is { Length: > 0 } home
            ? home.TrimEnd('/') + typed[Prefix.Length..]
            : throw new EosException(Errno.NoEntry, $"{typed}: {status.ValueOf("user")} has no home");
    }
}
