using System.CommandLine;
using Eos.Cli;
using Eos.Cli.Shell;
using Eos.Host;
using Eos.Kernel;

namespace Eos.Program;

/// <summary>Dispatches the non-client commands, which run nodes and mounts or generate files for packages.</summary>
internal static class LocalCommands
{
    private static readonly (string Line, string Text)[] HelpTexts =
    [
        (
            "server --data DIR [options]",
            "Run a node until SIGTERM or Ctrl-C. --data defaults to EOS_DATA, or /var/lib/eos for the user eos.\n"
                + HostOptions.Explained
                + "\n  --service         once the data folder has been set up, wait while it is empty or locked"
                + "\nWith - as TOKEN, the token is read from standard input. --init also saves each --set."
        ),
        (
            "up [--nodes N] [--fs N] [--data DIR] [--listen | --anonymous]",
            """
            Start a local instance, or restart its stopped nodes, and wait until it is ready.
              --nodes N    number of nodes; missing nodes are added (default: the current number, or 1)
              --fs N       number of filesystems per node
              --data DIR   data directory (default: EOS_DATA, else ~/.local/state/eos/data; .eos/data in a checkout)
              --listen     accept remote connections on the HTTP, data and Redis ports
              --anonymous  serve local clients without credentials, and let them write in a new instance
            """
        ),
        ("status [--data DIR]", "Show the status and ports of each local node."),
        ("down [--data DIR]", "Stop the local instance. Its data is kept."),
        (
            "mount DIR [options]",
            """
            Mount the instance on DIR with FUSE and wait until it is ready. Send SIGHUP to upgrade a running mount.
              --my             mount your top folder: your home, your teams and what is shared with you
              --path PATH      Eos directory to mount (default: /eos)
              --allow-other    give all local users access under their own identities (Eos root and sudoers only)
              --own-logins     use each process's own token, key, Kerberos ticket or proxy; needs --mgm https://…
              --grid-logins    with --own-logins, prefer a process's WLCG token or proxy to Kerberos and its uid
              --check-modes    also enforce the mode bits of files
              --read-only      mount read-only
              --noexec         do not run programs from the mount
              --cache SECONDS  cache lifetime for names and attributes (default: 1)
              --spool DIR      local directory for data awaiting upload (default: /var/tmp)
              --wait           mount even if no node responds yet; calls on the mount wait until one does
              --foreground     run in the foreground until DIR is unmounted, or until SIGTERM or Ctrl-C
              --mgm, --socket, --key, --timeout    connection options, as for other commands
            """
        ),
        (
            "umount DIR [--lazy]",
            "Unmount DIR. With --lazy, detach a busy mount, which exits when its last open file is closed."
        ),
        (
            "demo",
            "Start three nodes, write files, simulate a node and a disk failure, verify every file, and clean up."
        ),
        (
            "restore FROM --cluster ID [--data DIR] [--host NAME]",
            "Restore the metadata of a stopped instance or node under a new cluster id.\n"
                + "  FROM is a backup, a data disk or the directory of a metadata store member.\n"
                + "  --host gives the node a new host name, for example after a trial on localhost."
        ),
    ];

    /// <summary>The usage lines that <c>eos --help</c> prints after the client commands.</summary>
    public static string Usage =>
        string.Concat(HelpTexts.Select(command => $"{Home.ForCurrentUser.Command} {command.Line}\n"));

    public static bool Has(string arg) =>
        arg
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

    /// <returns>The exit code, which is an errno.</returns>
    public static Task<int> RunAsync(string command, string[] args)
    {
        // A node or mount goes on serving when nobody reads its log.
        if (command is "server" or "mount" && !args.Any(arg => arg is "--help" or "-h" or "--check" or "--init"))
            return DispatchAsync(command, args);

        var output = StandardOutput.ForCurrentProcess();
        output.Text.AutoFlush = command == "demo" || !Console.IsOutputRedirected;
        Console.SetOut(output.Text);
        return output.RunAsync(() => DispatchAsync(command, args), Console.Error);
    }

    private static async Task<int> DispatchAsync(string command, string[] args)
    {
        var home = Home.ForCurrentUser;
        var own = Array.Find(HelpTexts, explained => NameOf(explained) == command);
        if (own != default && args.Any(arg => arg is "--help" or "-h"))
            return Print([UsageOf(own)]);
        var instances = new InstanceCommands(home, Console.Out);
        try
        {
            return command switch
            {
                "server" => await ServeAsync(home, args),
                "up" => await instances.UpAsync(args),
                "status" => await instances.StatusAsync(args),
                "down" => await instances.DownAsync(args),
                "restore" => await instances.RestoreAsync(args),
                "mount" => await MountCommands.MountAsync(home, args),
                "umount" => await MountCommands.UnmountAsync(home, args),
                "demo" => await Demo.RunAsync(home, args),
                "--complete" => Print(Completion.Of(args.FirstOrDefault() ?? "", ClientCommands(), Options())),
                _ => Print(ManPage.Write(HelpTexts, ClientCommands())),
            };
        }
        catch (Exception e) when (e is EosException or IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"eos: {ErrorText.Of(e)}");
            return (int)((e as EosException)?.Why ?? (e is IOException ? Errno.InputOutput : Errno.AccessDenied));
        }
    }

    /// <summary>Runs a node. A manually started node becomes the default for the user's later commands.</summary>
    private static Task<int> ServeAsync(Home home, string[] args)
    {
        ServerCollector.Select();
        return ServerCommand.RunAsync(
            home.ServerData is { } data ? ["--data", data, .. args] : args,
            $"see {home.Command} server --help",
            options =>
            {
                if (!args.Contains("--no-token") && Home.Variable("EOS_QUIET") is null)
                    home.MakeCurrent(options.Data);
            }
        );
    }

    private static Dictionary<string, string[]> Options() =>
        HelpTexts.ToDictionary(NameOf, command =>
            $"{command.Line} {command.Text}"
                .Split(' ', '[', ']', ',')
                .Where(arg =>
                    arg.StartsWith("--", StringComparison.Ordinal) && arg.Skip(2).All(c => char.IsLetter(c) || c == '-')
                )
                .Distinct()
                .ToArray()
        );

    private static Command ClientCommands() =>
        new CommandLine(
            new Session(
                Terminal.ForCurrentProcess(StandardOutput.ForCurrentProcess()),
                _ =>
                    throw new InvalidOperationException("this command tree only describes commands and cannot connect"),
                Names.Local
            )
        ).Root;

    private static string NameOf((string Line, string Text) command) => command.Line.Split(' ')[0];

    private static string UsageOf((string Line, string Text) command) =>
        $"{Home.ForCurrentUser.Command} {command.Line}\n    {command.Text.Replace("\n", "\n  ")}";

    private static int Print(IEnumerable<string> lines)
    {
        Console.WriteLine(string.Join('\n', lines));
        return 0;
    }
}
