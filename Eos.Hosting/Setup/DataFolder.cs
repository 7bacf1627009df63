using System.ComponentModel;
using System.Text;
using Akka.Configuration;
using Eos.Kernel;
using Eos.Roster;

namespace Eos.Host;

/// <summary>The folder that holds everything that a node owns; one process at a time.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DataFolder : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly FileStream _lock;

    private DataFolder(string path, FileStream held)
    {
        Path = path;
        _lock = held;
    }

    public string Path { get; }

    /// <summary>Other users of the machine can't enter it.</summary>
    internal bool IsPrivate { get; private init; }

    public string Keytab => System.IO.Path.Combine(Path, "keytab");

    /// <summary>The instance's own certificate authority, if it has one.</summary>
    internal string Authority => System.IO.Path.Combine(Path, Authentication.InstanceAuthority.FileName);

    /// <summary>Journal of the node's own persistent actors: its filesystems.</summary>
    public string Journal => JournalOf(Path);

    /// <summary>Files of the node's members of groups.</summary>
    public string Qdb => System.IO.Path.Combine(Path, "qdb");

    /// <summary>The Unix socket for people on this machine, unless the settings name another place.</summary>
    public string Socket => System.IO.Path.Combine(Path, "socket");

    /// <summary>The folder of a filesystem.</summary>
    public string Filesystem(uint id) => System.IO.Path.Combine(Path, "fst", id.ToString());

    private string PortFile => System.IO.Path.Combine(Path, "node.port");

    private string StatusFile => StatusOf(Path);

    /// <summary>Takes the folder, made if it is not there, and closes it to other users.</summary>
    /// <exception cref="EosException">ENOTSUP: it has a format that this version does not know.</exception>
    /// <exception cref="ConfigurationException">Another process has it, or it can't be written.</exception>
    public static DataFolder Take(string path)
    {
        var file = LockOf(path);
        try
        {
            StableStorage.CreateFolder(path);
            new FormatFile(path).Check();
            var isPrivate = PrivateFolder.TryClose(path);
            var held = new FileStream(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            StableStorage.FlushFolder(path); // keys and port may be of a life that ended before it had done so
            return new DataFolder(path, held) { IsPrivate = isPrivate };
        }
        catch (UnauthorizedAccessException e)
        {
            throw new ConfigurationException($"the data folder {path} can't be used: {e.Message}", e);
        }
        catch (IOException e)
        {
            throw new ConfigurationException(
                $"the data folder {path} is in use by another process, or can't be written: {e.Message}",
                e
            );
        }
    }

    /// <summary>
    /// Takes the folder. A process that still has it although its node has ended writes what it had in memory, and is
    /// waited for.
    /// </summary>
    /// <exception cref="ConfigurationException">As with <see cref="Take"/>.</exception>
    public static async Task<DataFolder> TakeAsync(string path)
    {
        using var timer = new PeriodicTimer(Pause);
        while (true)
        {
            try
            {
                return Take(path);
            }
            catch (ConfigurationException e)
                when (e.InnerException is IOException { HResult: (int)Errno.TryAgain } && HasEnded(path))
            {
                await timer.WaitForNextTickAsync();
            }
        }
    }

    /// <summary>Whether a node has run on it.</summary>
    public static bool IsOne(string path) => File.Exists(LockOf(path));

    /// <summary>
    /// The port of remoting that this node has had from its first start on, when it was free to choose; null before
    /// that.
    /// </summary>
    public int? RemotingPort() =>
        File.Exists(PortFile) && int.TryParse(File.ReadAllText(PortFile), out var port) ? port : null;

    public void KeepRemotingPort(int port) => StableStorage.WriteFile(PortFile, Encoding.ASCII.GetBytes($"{port}\n"));

    /// <summary>
    /// One line of key=value for scripts and people. It is of this life only, and is also said when the disk syncs
    /// nothing: so it is not synced.
    /// </summary>
    public void WriteStatus(string line)
    {
        var part = StatusFile + ".part";
        File.WriteAllText(part, line + "\n");
        File.Move(part, StatusFile, overwrite: true);
    }

    /// <summary>Whether the last that a node on it said is that it is down.</summary>
    private static bool HasEnded(string path) =>
        File.Exists(StatusOf(path))
        && File.ReadAllText(StatusOf(path)).Contains(" state=down ", StringComparison.Ordinal);

    private static string StatusOf(string path) => System.IO.Path.Combine(path, "node.status");

    internal static string JournalOf(string path) => System.IO.Path.Combine(path, "journal.db");

    private static string LockOf(string path) => System.IO.Path.Combine(path, "lock");

    public void Dispose() => _lock.Dispose();
}
