using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>
/// Reads users from <c>/etc/passwd</c> and <c>/etc/group</c>. An unreadable file is treated as empty.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class UserFiles
{
    public static Task<UserBook> ReadAsync() =>
        Ambient.RunBlockingAsync(() => UserBook.Parse(ReadText("/etc/passwd"), ReadText("/etc/group")));

    private static string ReadText(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
