using System.ComponentModel;

namespace Eos.Identity;

/// <summary>
/// Reads users from <c>/etc/passwd</c> and <c>/etc/group</c>. An unreadable file is treated as empty.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class UserFiles
{
    public static async Task<UserBook> ReadAsync() =>
        UserBook.Parse(
            await TextAsync("/etc/passwd").ConfigureAwait(false),
            await TextAsync("/etc/group").ConfigureAwait(false)
        );

    private static async Task<string> TextAsync(string path)
    {
        try
        {
            return await File.ReadAllTextAsync(path).ConfigureAwait(false);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
