using Eos.Instance;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>Operations on the files of a data folder that run before its node starts.</summary>
internal static class FolderFiles
{
    /// <summary>The file that holds the node's process id, for <c>eos status</c> and <c>eos down</c>.</summary>
    public const string ProcessFile = "host.pid";

    /// <summary>Writes the process id file. Only warns on failure, so a full disk does not block startup.</summary>
    public static void WriteProcessId(DataFolder folder)
    {
        var file = Path.Combine(folder.Path, ProcessFile);
        var text = $"{Environment.ProcessId}\n";
        try
        {
            if (!File.Exists(file) || File.ReadAllText(file) != text)
                File.WriteAllText(file, text);
        }
        catch (IOException e)
        {
            Console.Error.WriteLine($"warning: {ErrorText.Of(e)}");
        }
    }

    /// <summary>Returns the remoting address from the node's last run, or null if it is unknown.</summary>
    public static string? ReadLastAddress(string data) =>
        StatusLine.Read(data)?["remoting"] is { } place and not "-" ? place : null;

    /// <summary>Moves the files of the node's Raft member aside, so that the member starts empty.</summary>
    /// <returns>The new folder of the files, or null if there were none.</returns>
    public static string? MoveMemberFilesAside(DataFolder folder)
    {
        if (!Directory.Exists(folder.Qdb))
            return null;
        var aside = $"{folder.Qdb}.until-{InstanceRows.Date(SystemClock.Instance.Now, "yyyyMMdd'T'HHmmss.fff'Z'")}";
        Directory.Move(folder.Qdb, aside);
        StableStorage.FlushFolder(folder.Path);
        return aside;
    }
}
