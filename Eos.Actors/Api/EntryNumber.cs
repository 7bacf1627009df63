using System.ComponentModel;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// Identifies a file or directory by id instead of by path. Files use <c>fid:</c> or <c>fxid:</c>; directories use
/// <c>cid:</c>, <c>cxid:</c>, <c>pid:</c> or <c>pxid:</c> (x means hex). <c>inode:</c> takes the decimal inode of
/// either, as <c>fileinfo</c> shows it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct EntryNumber(FileId? File, DirectoryId? Directory)
{
    /// <summary>The left shift from a file id to its EOS inode. A directory's inode equals its id.</summary>
    private const int InodeShift = 28;

    /// <summary>The bit that EOS's alternative inode encoding sets in a file id.</summary>
    private const ulong InodeBit = 1UL << 63;

    private static readonly string[] Prefixes = ["fid:", "fxid:", "cid:", "cxid:", "pid:", "pxid:", "inode:"];

    /// <summary>Checks whether the text starts with an id prefix, without validating the id.</summary>
    public static bool IsOne(string text) => Prefixes.Any(p => text.StartsWith(p, StringComparison.Ordinal));

    /// <summary>Parses a prefixed id. Returns EINVAL if the id is not a positive number.</summary>
    public static (EntryNumber Number, Refusal? Refusal) Parse(string text)
    {
        var colon = text.IndexOf(':');
        var kind = text[..colon];
        var digits = text[(colon + 1)..];
        var style = kind.Contains('x') ? NumberStyles.AllowHexSpecifier : NumberStyles.None;
        if (!ulong.TryParse(digits, style, CultureInfo.InvariantCulture, out var number) || number == 0)
            return (default, new Refusal(Errno.Invalid, $"'{text}' is not a valid file or directory id"));
        return (
            kind[0] switch
            {
                'f' => new EntryNumber(new FileId(number), null),
                'i' when number >= InodeBit => new EntryNumber(new FileId(number & ~InodeBit), null),
                'i' when number % (1UL << InodeShift) == 0 => new EntryNumber(new FileId(number >> InodeShift), null),
                _ => new EntryNumber(null, new DirectoryId(number)),
            },
            null
        );
    }
}
