using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Eos.Cli;
using Eos.Cli.Shell;
using Eos.Client;
using Eos.Kernel;
using Eos.Mount;

namespace Eos.Program;

/// <summary>Implements the <c>mount</c> and <c>umount</c> commands.</summary>
internal static class MountCommands
{
    /// <summary>The environment variable that marks a background process whose parent is waiting for it.</summary>
    private const string BackgroundVariable = "EOS_MOUNT_IN_BACKGROUND";

    /// <summary>The environment variable that marks a worker process. Its value is <c>SOCKET:FOLDER</c>.</summary>
    private const string WorkerVariable = "EOS_MOUNT_WORKER";

    /// <summary>The environment variable that <c>mount.fuse.eos</c> sets.</summary>
    private const string HelperVariable = "EOS_MOUNT_HELPER";

    private const string Mounted = "mounted";

    public static async Task<int> MountAsync(Home home, string[] args)
    {
        var given = new LocalCommandOptions(
            home,
            "mount",
            args,
            1,
            [
                "--path=",
                "--my",
                "--cache=",
                "--spool=",
                "--allow-other",
                "--own-logins",
                "--grid-logins",
                "--check-modes",
                "--read-only",
                "--noexec",
                "--foreground",
                "--wait",
                .. MountArguments.ConnectionOptions.Select(option => $"{option}="),
            ]
        );
        var ofWorker = Home.Variable(WorkerVariable)?.Split(':', 2);
        var options = new MountOptions(ofWorker?[1] ?? FolderOf(given))
        {
            AllowsOthers = given["--allow-other"] is not null,
            ChecksModes = given["--check-modes"] is not null,
            IsReadOnly = given["--read-only"] is not null,
            NoExec = given["--noexec"] is not null,
            WaitsForNodes = given["--wait"] is not null,
        };
        options = options with
        {
            Path = given["--path"] ?? options.Path,
            Cache = CacheOf(given) ?? options.Cache,
            Spool = Path.GetFullPath(given["--spool"] ?? options.Spool),
        };
        if (!options.Path.StartsWith('/'))
            throw given.Invalid($"--path must begin with a slash, but is '{options.Path}'");
        if (given["--my"] is not null)
            options = options with { Path = MountOptions.TopFolderPath };
        if (options.IsTopFolder && (given["--path"] ?? given["--allow-other"] ?? given["--own-logins"]) is not null)
            throw given.Invalid("--my cannot be combined with --path, --allow-other or --own-logins");
        if (given["--grid-logins"] is not null && given["--own-logins"] is null)
            throw given.Invalid("--grid-logins requires --own-logins");

        if (ofWorker is null)
            Encryption.RequireNoSecret();

        var messages = new MountLog(options.Folder);
        if (given["--foreground"] is null && !messages.IsInBackground)
            return await StartAsync(args);

        try
        {
            if (ofWorker is not null)
                return await RunWorkerAsync(
                    options,
                    given,
                    int.Parse(ofWorker[0], CultureInfo.InvariantCulture),
                    messages
                );

            // All workers inherit the instance that is selected now, or the first one that responds.
            LocalInstanceDiscovery.ConfigureClient(home);
            // At boot, the mount may come before the service, and so before the directory of its socket.
            if (options.WaitsForNodes && Connection.NamesNoInstance(ConnectionOf(given)))
                Environment.SetEnvironmentVariable("EOS_SOCKET", GlobalOptions.DefaultSocket);
            Connection.RequireInstance(ConnectionOf(given));
            if (Connection.FindAwaitedSockets(ConnectionOf(given)) is [_, ..] awaited)
                _ = LocalInstanceDiscovery.KeepFirstSocketAsync(awaited);
            return await SuperviseAsync(options.Folder, args, messages);
        }
        catch (EosException failure) when (messages.IsDetached)
        {
            messages.Log(failure.Message);
            throw;
        }
    }

    public static async Task<int> UnmountAsync(Home home, string[] args)
    {
        var given = new LocalCommandOptions(home, "umount", args, 1, "--lazy");
        await Fusermount.UnmountAsync(FolderOf(given), given["--lazy"] is not null);
        return 0;
    }

    private static string FolderOf(LocalCommandOptions given)
    {
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess)
            throw new EosException(Errno.NotSupported, "mounting requires 64-bit Linux");
        return given.Operands is [{ Length: > 0 } folder]
            ? Fusermount.RealPathOf(folder)
            : throw given.Invalid("specify the mount point");
    }

    private static TimeSpan? CacheOf(LocalCommandOptions given)
    {
        if (given["--cache"] is not { } text)
            return null;
        return
            double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds)
            && seconds <= 3600
            ? TimeSpan.FromSeconds(seconds)
            : throw given.Invalid($"--cache must be 0 to 3600 seconds, but is '{text}'");
    }

    private static ProcessLoginClients? LoginsOf(
        LocalCommandOptions given,
        GlobalOptions connection,
        Action<string> log
    )
    {
        if (given["--own-logins"] is null)
            return null;
        var nodes = connection.Urls;
        if (nodes.Count == 0)
            throw given.Invalid("--own-logins requires --mgm with addresses of the form https://host");
        var prefersGrid = given["--grid-logins"] is not null;
        if (prefersGrid && !nodes.Any(GridLink.UsesTls))
            throw given.Invalid("--grid-logins requires --mgm with addresses of the form https://host");

        var authority = connection.Login?.ReadAuthority();
        var grid = new GridLoginClients(nodes, authority, connection.Claim.App, connection.Timeout, prefersGrid, log);
        return new ProcessLoginClients(nodes, authority, connection.Claim.App, connection.Timeout, grid);
    }

    /// <summary>Parses connection options. Paths are made absolute, since the mount changes directory.</summary>
    private static GlobalOptions ConnectionOf(LocalCommandOptions given)
    {
        var arguments = new GlobalArguments();
        var root = new RootCommand();
        arguments.AddTo(root);
        var args = MountArguments
            .ConnectionOptions.Where(option => given[option] is not null)
            .Select(option => $"{option}={given[option]}");
        var parsed = root.Parse([.. args]);
        var options = arguments.Read(parsed, new GlobalOptions(), inShell: false);
        options = arguments.WithRole(parsed, options, inShell: false, Names.Local);

        // A credential that merely lies around must not become the identity of other processes.
        var isShared = (given["--allow-other"] ?? given["--own-logins"]) is not null;
        return options with
        {
            GridLogin = isShared && options.GridLogin == GridLoginUse.Fallback ? GridLoginUse.Never : options.GridLogin,
            Claim = options.Claim with { App = options.Claim.App.Length > 0 ? options.Claim.App : "fuse" },
            Sockets = [.. options.Sockets.Select(Path.GetFullPath)],
            KeyFile = options.KeyFile is { } key ? Path.GetFullPath(key) : null,
        };
    }

    /// <summary>Starts the background process and waits until it is serving or has failed.</summary>
    private static async Task<int> StartAsync(string[] args)
    {
        var scope = await Systemd.ScopePrefixAsync(Home.Variable(HelperVariable) is not null);
        string[] command = [.. scope, .. ThisProgram.Arguments, "mount", .. args];
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true, // Otherwise the child would keep the caller's pipe open.
        };
        start.Environment[BackgroundVariable] = "1";
        using var server = Process.Start(start)!;
        var relaying = server.StandardError.BaseStream.CopyToAsync(Console.OpenStandardError());
        if (await server.StandardOutput.ReadLineAsync() == Mounted)
            return 0;

        await relaying;
        await server.WaitForExitAsync();
        return server.ExitCode;
    }

    /// <summary>Runs the supervisor. SIGHUP replaces the worker with a newly started one.</summary>
    private static async Task<int> SuperviseAsync(string folder, string[] args, MountLog messages)
    {
        var program = ThisProgram.Arguments;
        var began = Environment.CurrentDirectory;
        var supervisor = new Supervisor(folder, DescribeWorker, Announce, messages.Log);
        using var terminated = On(PosixSignal.SIGTERM, supervisor.Stop);
        using var interrupted = On(PosixSignal.SIGINT, supervisor.Stop);
        using var hungUp = On(PosixSignal.SIGHUP, supervisor.Upgrade);
        return await supervisor.RunAsync();

        void Announce()
        {
            // A worker whose working directory is in its own mount would deadlock.
            if ($"{began}/".StartsWith($"{folder}/", StringComparison.Ordinal))
                began = "/";
            if (messages.IsInBackground)
                Console.WriteLine(Mounted);
            messages.Detach();
        }

        ProcessStartInfo DescribeWorker(nint socket) =>
            new(program[0], [.. program.Skip(1), "mount", .. args])
            {
                WorkingDirectory = Directory.Exists(began) ? began : "/",
                Environment = { [WorkerVariable] = $"{socket}:{folder}" },
            };
    }

    private static async Task<int> RunWorkerAsync(
        MountOptions options,
        LocalCommandOptions given,
        int socket,
        MountLog messages
    )
    {
        var connection = ConnectionOf(given);
        var client = Connection.Open(connection, messages.Log);
        var link = SupervisorLink.Inherit(socket);
        var session = new MountSession(options, client, LoginsOf(given, connection, messages.Log), link, messages.Log);
        using var terminated = On(PosixSignal.SIGTERM, session.Stop);
        using var interrupted = On(PosixSignal.SIGINT, session.Stop);
        using var hungUp = On(PosixSignal.SIGHUP, () => { });
        await session.RunAsync(messages.Detach);
        return 0;
    }

    private static PosixSignalRegistration On(PosixSignal signal, Action act) =>
        PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            act();
        });

    /// <summary>Logs errors to standard error, or to the system log once the process has detached.</summary>
    private sealed class MountLog(string folder)
    {
        /// <summary>The variable value that indicates to later workers that the supervisor has detached.</summary>
        private const string Detached = "detached";

        public bool IsInBackground { get; } = Home.Variable(BackgroundVariable) is not null;

        public bool IsDetached { get; private set; } = Home.Variable(BackgroundVariable) == Detached;

        /// <summary>Changes to the root directory, and detaches a background process from its terminal.</summary>
        public void Detach()
        {
            Environment.CurrentDirectory = "/";
            if (!IsInBackground)
                return;

            Libc.Detach();
            Environment.SetEnvironmentVariable(BackgroundVariable, Detached);
            IsDetached = true;
        }

        public void Log(string text)
        {
            var line = $"eos mount {folder}: {text}";
            if (IsDetached)
                Libc.Log(line);
            else
                Console.Error.WriteLine(line);
        }
    }
}
