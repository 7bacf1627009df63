using System.CommandLine;
using Eos.Cli;
using Eos.Cli.Shell;
using Eos.Host;
using Eos.Kernel;

namespace Eos.Program;

/// <summary>The commands that are not the client's: those that run nodes or mounts, and those for packages.</summary>
internal static class OwnCommands
{
    private static readonly (string Line, string Text)[] Explained =
    [
        (
            "server --data DIR [options]",
            $"Run one node, until SIGTERM or Ctrl-C. Without --data: in EOS_DATA, or for the user eos in /var/lib/eos.\n{HostOptions.Explained}"
        ),
        (
            "up [--nodes N] [--fs N] [--data DIR] [--listen]",
            """
            Start an instance on this machine, or those of its nodes that do not run, and return when it serves.
              --nodes N    number of nodes; a smaller instance grows; default: the nodes that it has, or one
              --fs N       number of filesystems on each node
              --data DIR   folder for all data; default: EOS_DATA, else ~/.local/state/eos/data or, in a checkout, .eos/data
              --listen     let other machines reach the HTTP, data and Redis ports
            """
        ),
        ("status [--data DIR]", "Print the state and the ports of each node."),
        ("down [--data DIR]", "Stop the instance. The data stay."),
        (
            "mount DIR [options]",
            """
            Show the instance as a file system in DIR, by FUSE. Returns when it can be used. SIGHUP upgrades it.
              --path PATH      the directory of the instance that shows there; default: /eos
              --allow-other    let all users of this machine in, each as himself; for root and sudoers of the instance
              --own-logins     each process logs in by its own token, key or Kerberos; needs --mgm https://…
              --check-modes    also refuse what the mode bits of a file do not allow
              --read-only      refuse all changes
              --cache SECONDS  how long names and attributes are believed; default: 1
              --spool DIR      local folder for bytes that are not stored yet; default: /var/tmp
              --foreground     serve until DIR is unmounted, or until SIGTERM or Ctrl-C
              --mgm, --socket, --key, --timeout    as for all commands
            """
        ),
        ("umount DIR [--lazy]", "End a mount. With --lazy also one that is in use: it ends with its last open file."),
        (
            "demo",
            "Start three nodes, store files, kill a node, lose a disk, and compare every file. Cleans up at the end."
        ),
        (
            "restore FROM --cluster ID [--data DIR]",
            "Restore the metadata of a stopped instance or node from a backup, a data disk or a member's folder, under a new id."
        ),
    ];

    /// <summary>What `eos --help` says before the commands of the client.</summary>
    public static string Usage => string.Concat(Explained.Select(command => UsageOf(command) + "\n"));

    public static bool Has(string word) =>
        word
            is "mount"
                or "umount"
                or "server"
                or "up"
                or "status"
                or "down"
                or "demo"
                or "restore"
                or "--complete"
                or "--man-page";

    /// <returns>An errno.</returns>
    public static async Task<int> RunAsync(string command, string[] words)
    {
        var home = Home.OfThisUser;
        var own = Array.Find(Explained, explained => NameOf(explained) == command);
        if (own != default && words.Any(word => word is "--help" or "-h"))
            return Print([UsageOf(own)]);
        var instances = new InstanceCommands(home, Console.Out);
        try
        {
            return command switch
            {
                "server" => await ServeAsync(home, words),
                "up" => await instances.UpAsync(words),
                "status" => await instances.StatusAsync(words),
                "down" => await instances.DownAsync(words),
                "restore" => await instances.RestoreAsync(words),
                "mount" => await MountCommands.MountAsync(home, words),
                "umount" => await MountCommands.UnmountAsync(home, words),
                "demo" => await Demo.RunAsync(home, words),
                "--complete" => Print(Completion.Of(words.FirstOrDefault() ?? "", ClientCommands(), Options())),
                _ => Print(ManPage.Write(Explained, ClientCommands())),
            };
        }
        catch (Exception e) when (e is EosException or IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"eos: {e.Message}");
            return (int)((e as EosException)?.Why ?? (e is IOException ? Errno.InputOutput : Errno.AccessDenied));
        }
    }

    /// <summary>A node that somebody starts by hand is the one that their next commands mean.</summary>
    private static Task<int> ServeAsync(Home home, string[] words) =>
        ServerCommand.RunAsync(
            home.ServerData is { } data ? ["--data", data, .. words] : words,
            $"see {home.Command} server --help",
            options =>
            {
                if (!words.Contains("--no-token") && Home.Variable("EOS_QUIET") is null)
                    home.MakeCurrent(options.Data);
            }
        );

    private static Dictionary<string, string[]> Options() =>
        Explained.ToDictionary(NameOf, command =>
            $"{command.Line} {command.Text}"
                .Split(' ', '[', ']', ',')
                .Where(word =>
                    word.StartsWith("--", StringComparison.Ordinal)
                    && word.Skip(2).All(c => char.IsLetter(c) || c == '-')
                )
                .Distinct()
                .ToArray()
        );

    private static Command ClientCommands() =>
        new CommandLine(
            new Session(
                Terminal.OfThisProcess(),
                _ => throw new InvalidOperationException("nobody is asked"),
                Names.OfThisMachine
            )
        ).Root;

    private static string NameOf((string Line, string Text) command) => command.Line.Split(' ')[0];

    private static string UsageOf((string Line, string Text) command) =>
        $"{Home.OfThisUser.Command} {command.Line}\n    {command.Text.Replace("\n", "\n  ")}";

    private static int Print(IEnumerable<string> lines)
    {
        Console.WriteLine(string.Join('\n', lines));
        return 0;
    }
}
