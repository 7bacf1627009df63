using Eos.Instance;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>What is done with the files of a data folder before its node starts.</summary>
internal static class FolderFiles
{
    /// <summary>Has the id of the node's process, for `eos status` and `eos down`.</summary>
    public const string ProcessFile = "host.pid";

    /// <summary>A full disk does not keep a node from starting.</summary>
    public static void NoteProcess(DataFolder folder)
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
            Console.Error.WriteLine($"warning: {e.Message}");
        }
    }

    /// <summary>The remoting address that the node had when it last ran; null: not known.</summary>
    public static string? LastPlace(string data) =>
        StatusLine.Read(data)?["remoting"] is { } place and not "-" ? place : null;

    /// <summary>Renames the files of the node's member, so that it begins without any.</summary>
    /// <returns>Their new folder; null: there were none.</returns>
    public static string? PutMemberAside(DataFolder folder)
    {
        if (!Directory.Exists(folder.Qdb))
            return null;
        var aside = $"{folder.Qdb}.until-{InstanceRows.Date(SystemClock.Instance.Now, "yyyyMMdd'T'HHmmss.fff'Z'")}";
        Directory.Move(folder.Qdb, aside);
        StableStorage.FlushFolder(folder.Path);
        return aside;
    }
}
