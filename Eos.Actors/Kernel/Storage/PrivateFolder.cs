namespace Eos.Kernel;

/// <summary>Restricts a folder that holds keys, metadata or file contents to its owner.</summary>
internal static class PrivateFolder
{
    private const UnixFileMode GroupAndOtherBits = (UnixFileMode)Modes.GroupAndOthers;

    /// <summary>Removes all permissions from group and others.</summary>
    /// <returns>False if the folder belongs to another user, is read-only, or is shared like <c>/tmp</c>.</returns>
    public static bool TryRestrict(string path)
    {
        if (OperatingSystem.IsWindows())
            return true;
        try
        {
            var mode = File.GetUnixFileMode(path);
            if ((mode & GroupAndOtherBits) == 0)
                return true;
            if (mode.HasFlag(UnixFileMode.StickyBit))
                return false;
            File.SetUnixFileMode(path, mode & ~GroupAndOtherBits);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
