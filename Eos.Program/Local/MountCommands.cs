using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Eos.Cli;
using Eos.Cli.Shell;
using Eos.Kernel;
using Eos.Mount;

namespace Eos.Program;

/// <summary>`mount` and `umount`.</summary>
internal static class MountCommands
{
    /// <summary>Tells a process that it serves in the background, and that its parent waits.</summary>
    private const string Background = "EOS_MOUNT_IN_BACKGROUND";

    private const string Mounted = "mounted";

    private static readonly string[] OfConnection = ["--mgm", "--socket", "--key", "--timeout"];

    public static async Task<int> MountAsync(Home home, string[] words)
    {
        var given = new OwnOptions(
            home,
            "mount",
            words,
            1,
            [
                "--path=",
                "--cache=",
                "--spool=",
                "--allow-other",
                "--own-logins",
                "--check-modes",
                "--read-only",
                "--foreground",
                .. OfConnection.Select(option => $"{option}="),
            ]
        );
        var options = new MountOptions(FolderOf(given))
        {
            AllowsOthers = given["--allow-other"] is not null,
            ChecksModes = given["--check-modes"] is not null,
            IsReadOnly = given["--read-only"] is not null,
        };
        options = options with
        {
            Path = given["--path"] ?? options.Path,
            Cache = CacheOf(given) ?? options.Cache,
            Spool = Path.GetFullPath(given["--spool"] ?? options.Spool),
        };
        if (!options.Path.StartsWith('/'))
            throw given.Invalid($"--path begins with a slash, '{options.Path}' does not");

        var isInBackground = Home.Variable(Background) is not null;
        if (given["--foreground"] is null && !isInBackground)
            return await StartAsync(words);

        var connection = ConnectionOf(home, given);
        await ServeAsync(options, connection, LoginsOf(given, connection), isInBackground);
        return 0;
    }

    public static async Task<int> UnmountAsync(Home home, string[] words)
    {
        var given = new OwnOptions(home, "umount", words, 1, "--lazy");
        await Fusermount.UnmountAsync(FolderOf(given), given["--lazy"] is not null);
        return 0;
    }

    private static string FolderOf(OwnOptions given)
    {
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess)
            throw new EosException(Errno.NotSupported, "mounts need Linux on a machine of 64 bits");
        return given.Plain is [{ Length: > 0 } folder]
            ? Fusermount.RealPathOf(folder)
            : throw given.Invalid("name the folder");
    }

    private static TimeSpan? CacheOf(OwnOptions given)
    {
        if (given["--cache"] is not { } text)
            return null;
        return
            double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds)
            && seconds <= 3600
            ? TimeSpan.FromSeconds(seconds)
            : throw given.Invalid($"--cache is 0 to 3600 seconds, not '{text}'");
    }

    private static OwnLogins? LoginsOf(OwnOptions given, GlobalOptions connection)
    {
        if (given["--own-logins"] is null)
            return null;
        return connection.Urls.Count > 0
            ? new OwnLogins(connection.Urls, connection.Claim.App, connection.Timeout)
            : throw given.Invalid("--own-logins needs --mgm with addresses as https://host");
    }

    /// <summary>As of any command. Files are named from the root: the mount leaves its working directory.</summary>
    private static GlobalOptions ConnectionOf(Home home, OwnOptions given)
    {
        ClientPointer.Point(home);
        var arguments = new GlobalArguments();
        var root = new RootCommand();
        arguments.AddTo(root);
        var words = OfConnection
            .Where(option => given[option] is not null)
            .Select(option => $"{option}={given[option]}");
        var options = arguments.Read(root.Parse([.. words]), new GlobalOptions(), inShell: false, Names.OfThisMachine);
        return options with
        {
            Claim = options.Claim with { App = options.Claim.App.Length > 0 ? options.Claim.App : "fuse" },
            Sockets = [.. options.Sockets.Select(Path.GetFullPath)],
            KeyFile = options.KeyFile is { } key ? Path.GetFullPath(key) : null,
        };
    }

    /// <summary>Starts the process that serves, and returns when it does or has failed.</summary>
    private static async Task<int> StartAsync(string[] words)
    {
        var start = new ProcessStartInfo(ThisProgram.Words[0], [.. ThisProgram.Words.Skip(1), "mount", .. words])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true, // or it would keep the pipe of our caller open
        };
        start.Environment[Background] = "1";
        using var server = Process.Start(start)!;
        var relaying = server.StandardError.BaseStream.CopyToAsync(Console.OpenStandardError());
        if (await server.StandardOutput.ReadLineAsync() == Mounted)
            return 0;

        await relaying;
        await server.WaitForExitAsync();
        return server.ExitCode;
    }

    private static async Task ServeAsync(
        MountOptions options,
        GlobalOptions connection,
        OwnLogins? logins,
        bool isInBackground
    )
    {
        using var stopping = new CancellationTokenSource();
        using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        using var interrupted = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        var isDetached = false;
        Connection.RequireInstance(connection);
        var client = Connection.Open(connection, Log);
        try
        {
            await MountSession.RunAsync(options, client, logins, Announce, Log, stopping.Token);
        }
        catch (OperationCanceledException)
        {
            throw new EosException(Errno.Interrupted, "mount: interrupted");
        }
        catch (EosException failure) when (isDetached)
        {
            Log(failure.Message);
            throw;
        }

        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stopping.Cancel();
        }

        void Announce()
        {
            Environment.CurrentDirectory = "/";
            if (!isInBackground)
                return;

            Console.WriteLine(Mounted);
            Libc.Detach();
            isDetached = true;
        }

        void Log(string text)
        {
            var line = $"eos mount {options.Folder}: {text}";
            if (isDetached)
                Libc.Log(line);
            else
                Console.Error.WriteLine(line);
        }
    }
}
