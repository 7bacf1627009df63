namespace Eos.Kernel;

/// <summary>Keeps other users of the machine out of a folder with keys, metadata or contents of files.</summary>
internal static class PrivateFolder
{
    private const UnixFileMode OfOthers = (UnixFileMode)0x3f; // 0077

    /// <summary>Takes all rights from group and others. False: the folder is another user's, or read-only.</summary>
    public static bool TryClose(string path)
    {
        if (OperatingSystem.IsWindows())
            return true;
        try
        {
            var mode = File.GetUnixFileMode(path);
            if ((mode & OfOthers) != 0)
                File.SetUnixFileMode(path, mode & ~OfOthers);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
