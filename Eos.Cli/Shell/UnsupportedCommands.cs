using Eos.Kernel;

namespace Eos.Cli.Shell;

/// <summary>
/// Recognizes commands of CERN's EOS that are not implemented, and suggests an alternative where one exists.
/// </summary>
internal static class UnsupportedCommands
{
    private static readonly Dictionary<string, string> Commands = new(StringComparer.Ordinal)
    {
        ["archive"] = "",
        ["daemon"] = "use 'eos server' to run a node",
        ["devices"] = "use 'fs ls' or 'fs status' to show the state of filesystems",
        ["fuse"] = "use 'eos mount' and 'eos umount'",
        ["fusex conf"] = "leases need no configuration",
        ["monit"] = "each node serves /metrics in Prometheus format",
        ["rclone"] = "use 'cp -r' to copy directory trees",
        ["register"] = "",
        ["report"] = "",
        ["sched"] = "use 'space config NAME space.scheduler.type=…' to select the strategy",
        ["scitoken"] = "use 'token' to issue tokens for this instance",
        ["squash"] = "",
        ["status"] = "use 'health' to show the state of the instance",
        ["transfer"] = "use 'cp' to copy files",
        ["tui"] = "use 'console' to view the instance in a browser, or 'top' to list its active users",
    };

    /// <summary>Returns ENOTSUP if the arguments name an unimplemented command, otherwise null.</summary>
    public static Refusal? Find(IReadOnlyList<string> args)
    {
        var at = EosSyntax.IndexOfCommand(args);
        foreach (
            var name in (string[])[string.Join(' ', args.Skip(at).Take(2)), string.Join(' ', args.Skip(at).Take(1))]
        )
            if (Commands.TryGetValue(name, out var instead))
                return new Refusal(
                    Errno.NotSupported,
                    $"the EOS command '{name}' is not implemented{(instead.Length > 0 ? $": {instead}" : "")}"
                );
        return null;
    }
}
