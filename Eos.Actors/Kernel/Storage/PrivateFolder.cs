namespace Eos.Kernel;

/// <summary>Keeps other users of the machine out of a folder with keys, metadata or contents of files.</summary>
internal static class PrivateFolder
{
    private const UnixFileMode OfOthers = (UnixFileMode)0x3f; // 0077

    /// <summary>Takes all rights from group and others.</summary>
    /// <returns>False: the folder is another user's, read-only, or everybody's, as `/tmp` is.</returns>
    public static bool TryClose(string path)
    {
        if (OperatingSystem.IsWindows())
            return true;
        try
        {
            var mode = File.GetUnixFileMode(path);
            if ((mode & OfOthers) == 0)
                return true;
            if (mode.HasFlag(UnixFileMode.StickyBit))
                return false;
            File.SetUnixFileMode(path, mode & ~OfOthers);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
