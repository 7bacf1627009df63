using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>How large the files of a directory are: `sys.forced.minsize` and `maxsize`, in bytes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SizeRules
{
    private const string MinSizeKey = "sys.forced.minsize";
    private const string MaxSizeKey = "sys.forced.maxsize";

    /// <summary>What is against a file of this size; null: nothing.</summary>
    public static Refusal? Against(IReadOnlyDictionary<string, string> attributes, ulong size) =>
        size > Largest(attributes)
            ? new Refusal(
                Errno.FileTooLarge,
                $"{size} bytes: the directory takes files of {Largest(attributes)} bytes at most"
            )
        : Number(attributes, MinSizeKey) is { } least && size < least
            ? new Refusal(Errno.Invalid, $"{size} bytes: the directory takes files of {least} bytes at least")
        : null;

    public static ulong Largest(IReadOnlyDictionary<string, string> attributes) =>
        Number(attributes, MaxSizeKey) ?? ulong.MaxValue;

    internal static ulong Smallest(IReadOnlyDictionary<string, string> attributes) =>
        Number(attributes, MinSizeKey) ?? 0;

    /// <summary>The attributes of a directory of parts. Only the finished file must have the minimum size.</summary>
    internal static ImmutableSortedDictionary<string, string> ForParts(
        ImmutableSortedDictionary<string, string> attributes
    ) =>
        attributes.ContainsKey(AttributeRules.LinkKey)
            ? attributes.SetItem(MinSizeKey, "0")
            : attributes.Remove(MinSizeKey);

    /// <summary>Why a directory may not have this attribute; null: it may.</summary>
    public static Refusal? Check(string key, string value) =>
        key is MinSizeKey or MaxSizeKey
        && !ulong.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out _)
            ? new Refusal(Errno.Invalid, $"'{value}' is not a number of bytes")
            : null;

    private static ulong? Number(IReadOnlyDictionary<string, string> attributes, string key) =>
        attributes.TryGetValue(key, out var value)
        && ulong.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;
}
