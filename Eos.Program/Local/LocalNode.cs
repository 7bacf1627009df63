using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Eos.Host;

namespace Eos.Program;

/// <summary>Represents the data directory and the process of a node on this machine.</summary>
internal sealed partial record LocalNode(string Folder)
{
    private const int Terminate = 15,
        Kill = 9;

    public string Name => Path.GetFileName(Folder);

    public StatusLine? Status => StatusLine.Read(Folder);

    public string Log => PathOf("host.log");

    /// <summary>The remoting address that <c>eos up</c> chose for the node.</summary>
    public string RemotingAddress => $"127.0.0.1:{TextFile.Read(PathOf("remoting.port"))}";

    /// <summary>The process id, or null if the process has exited or is no longer this node.</summary>
    public int? Pid =>
        int.TryParse(TextFile.Read(PathOf(FolderFiles.ProcessFile)), CultureInfo.InvariantCulture, out var pid)
        && pid > 1
        && Signal(pid, 0) == 0
        && (!OperatingSystem.IsLinux() || IsNode(pid))
            ? pid
            : null;

    /// <summary>Returns an instance's nodes in numeric order, or the one node that owns the directory.</summary>
    public static IReadOnlyList<LocalNode> FindAll(string data)
    {
        if (File.Exists(Path.Combine(data, StatusLine.FileName)))
            return [new LocalNode(data)];
        try
        {
            var folders = Directory.Exists(data) ? Directory.GetDirectories(data, "node*") : [];
            var nodes = Array.FindAll(folders, folder =>
                Path.GetFileName(folder) is [_, _, _, _, >= '0' and <= '9', ..]
            );
            Array.Sort(nodes, (one, other) =>
                one.Length != other.Length ? one.Length - other.Length : string.CompareOrdinal(one, other)
            );
            return Array.ConvertAll(nodes, folder => new LocalNode(folder));
        }
        catch (UnauthorizedAccessException)
        {
            return [];
        }
    }

    public string PathOf(string file) => Path.Combine(Folder, file);

    /// <summary>Returns the node's line in the output of <c>eos status</c>.</summary>
    public string Describe()
    {
        var text = Status?.Text;
        var args = text?.IndexOf("roles=", StringComparison.Ordinal) is > 0 and var at ? text[at..] : text;
        return Pid is { } pid
            ? $"{Name} pid={pid} {args ?? "state=starting"}"
            : $"{Name} pid=- {AsDown(args ?? "state=")}";
    }

    public void RequestStop() => Send(Terminate);

    public void KillNow() => Send(Kill);

    /// <summary>Records that the node's process has exited.</summary>
    public void MarkStopped()
    {
        File.Delete(PathOf(FolderFiles.ProcessFile));
        if (Status is { } status && status["state"] != "down")
            File.WriteAllText(PathOf(StatusLine.FileName), AsDown(status.Text) + "\n");
    }

    private void Send(int signal)
    {
        if (Pid is { } pid)
            _ = Signal(pid, signal);
    }

    /// <summary>
    /// Checks by <c>--data</c> or the lock file that a process is this node, since its id may have been reused.
    /// </summary>
    private bool IsNode(int pid)
    {
        var args = ProcessArguments.Of(pid);
        if (Array.LastIndexOf(args, "--data") is not (>= 0 and var at) || at + 1 == args.Length)
            return args.Contains("server") && File.Exists(PathOf("lock")) && HasFileOpen(pid, PathOf("lock"));
        var from = Path.IsPathRooted(args[at + 1]) ? "/" : new FileInfo($"/proc/{pid}/cwd").LinkTarget ?? "/";
        return Path.TrimEndingDirectorySeparator(Path.GetFullPath(args[at + 1], from)) == Folder;
    }

    private static bool HasFileOpen(int pid, string file)
    {
        try
        {
            return Directory.EnumerateFiles($"/proc/{pid}/fd").Any(open => new FileInfo(open).LinkTarget == file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static string AsDown(string text) => State().Replace(text, "state=down");

    [GeneratedRegex("state=[^ ]*")]
    private static partial Regex State();

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Signal(int pid, int signal);
}
