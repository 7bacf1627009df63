using System.Security.Cryptography;
using System.Text;

namespace Eos.Api;

/// <summary>
/// Computes the keys that identify an entry at both sites of a mirror. A file's key is derived from the upload that
/// wrote it, and a directory's from where it was created. A copy stores the key of its original; for a file, that key
/// is valid only until the next write.
/// </summary>
internal static class MirrorKeys
{
    public static string Of(FileRecord file) =>
        file.Mirrored.Split(' ') is [var original, var own] && own == OwnKey(file) ? original : OwnKey(file);

    /// <param name="store">The id of the instance's metadata store.</param>
    public static string Of(DirectoryRecord directory, string store) =>
        directory.Mirrored.Length > 0 ? directory.Mirrored : Digest($"{store} {directory.Id}");

    /// <summary>Checks whether the file was written at this site rather than copied by a mirror.</summary>
    public static bool IsOriginal(FileRecord file) => Of(file) == OwnKey(file);

    public static FileRecord AsCopyOf(this FileRecord file, string key) =>
        file with
        {
            Mirrored = $"{key} {OwnKey(file)}",
        };

    private static string OwnKey(FileRecord file) =>
        Digest($"{file.Inode} {file.Open} {file.Content.Generation} {file.Content.Size}");

    public static string Digest(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 12));
}
