using System.Security.Cryptography;
using System.Text;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>
/// The attribute that shows that an import has written an entry. Its value depends on the entry's name, size and
/// modification time, so it no longer fits once a user has changed, moved or copied the entry.
/// </summary>
internal static class ImportMark
{
    /// <summary>The attribute of a file in a tree.</summary>
    public const string Key = "sys.import.mark";

    /// <summary>The attribute of an S3 version, which is stored together with its data.</summary>
    public const string ObjectKey = ObjectAttributes.System + "import-mark";

    /// <param name="name">The object's bucket and key, or the file's path, in its source.</param>
    public static string ValueOf(string name, ulong size, Instant modified) =>
        Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes($"{size} {modified.Nanoseconds} {name}")),
            0,
            8
        );
}
