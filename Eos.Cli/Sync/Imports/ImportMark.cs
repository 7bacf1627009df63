using System.Security.Cryptography;
using System.Text;
using Eos.Api;
using Eos.Cli.Copying;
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

    /// <summary>The attribute of a directory. It holds the directory's path in the source.</summary>
    public const string SourceKey = "sys.import.source";

    /// <summary>The attribute of a tree's top directory. It holds the address of the source.</summary>
    public const string ServerKey = "sys.import.server";

    /// <summary>The attribute of an S3 version, which is stored together with its data.</summary>
    public const string ObjectKey = ObjectAttributes.System + "import-mark";

    /// <param name="name">The object's bucket and key, or the file's path, in its source.</param>
    public static string ValueOf(string name, ulong size, Instant modified) =>
        Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes($"{size} {modified.Nanoseconds} {name}")),
            0,
            8
        );

    /// <summary>Returns the time for a symbolic link. It has no attributes, so its nanoseconds are the mark.</summary>
    public static Instant TimeOfLink(string source, SyncEntry link)
    {
        const long second = 1_000_000_000;
        var whole = new Instant(link.Modified.Seconds * second);
        var digest = Convert.ToUInt64(ValueOf($"{source}\0{link.Target}", 0, whole), 16);
        return new(whole.Nanoseconds + (long)(digest % second));
    }

    /// <summary>Checks whether an entry of a tree is the unchanged copy of a path in the source.</summary>
    public static bool Fits(SyncEntry copy, string source) =>
        copy.Kind switch
        {
            LocalKind.Directory => copy.Attributes.GetValueOrDefault(SourceKey) == source,
            LocalKind.Link => copy.Modified == TimeOfLink(source, copy),
            _ => copy.Attributes.GetValueOrDefault(Key) == ValueOf(source, copy.Size, copy.Modified),
        };
}
