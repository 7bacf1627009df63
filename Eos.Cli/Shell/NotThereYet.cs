using Eos.Kernel;

namespace Eos.Cli.Shell;

/// <summary>
/// Recognizes commands of CERN's EOS that are not implemented, and suggests an alternative where one exists.
/// </summary>
internal static class NotThereYet
{
    private static readonly Dictionary<string, string> Commands = new(StringComparer.Ordinal)
    {
        ["archive"] = "",
        ["daemon"] = "'eos server' runs a node",
        ["devices"] = "'fs ls' and 'fs status' say how filesystems are",
        ["fuse"] = "'eos mount' and 'eos umount' begin and end a mount",
        ["fusex conf"] = "leases need no settings",
        ["monit"] = "each node serves /metrics in the format of Prometheus",
        ["rclone"] = "'cp -r' copies trees",
        ["register"] = "",
        ["report"] = "",
        ["sched"] = "'space config NAME space.scheduler.type=…' chooses the strategy",
        ["scitoken"] = "'token' issues tokens of this instance",
        ["squash"] = "",
        ["status"] = "'health' says how the instance is",
        ["transfer"] = "'cp' copies files",
        ["tui"] = "'console' shows the instance in a browser, and 'top' its users",
    };

    /// <summary>Returns ENOTSUP if the arguments name an unimplemented command, otherwise null.</summary>
    public static Refusal? Find(IReadOnlyList<string> args)
    {
        var at = EosSpelling.CommandAt(args);
        foreach (
            var name in (string[])[string.Join(' ', args.Skip(at).Take(2)), string.Join(' ', args.Skip(at).Take(1))]
        )
            if (Commands.TryGetValue(name, out var instead))
                return new Refusal(
                    Errno.NotSupported,
                    $"'{name}' of EOS is not there yet{(instead.Length > 0 ? $": {instead}" : "")}"
                );
        return null;
    }
}
