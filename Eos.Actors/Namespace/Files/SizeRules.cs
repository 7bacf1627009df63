using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Enforces a directory's <c>sys.forced.minsize</c> and <c>sys.forced.maxsize</c>, in bytes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SizeRules
{
    private const string MinSizeKey = "sys.forced.minsize";
    private const string MaxSizeKey = "sys.forced.maxsize";

    /// <summary>Returns an error if the size is outside the directory's limits, or null.</summary>
    public static Refusal? Against(IReadOnlyDictionary<string, string> attributes, ulong size) =>
        size > Largest(attributes)
            ? new Refusal(
                Errno.FileTooLarge,
                $"the file has {size} bytes, but the directory allows {Largest(attributes)} bytes at most"
            )
        : ReadLimit(attributes, MinSizeKey) is { } least && size < least
            ? new Refusal(
                Errno.Invalid,
                $"the file has {size} bytes, but the directory requires at least {least} bytes"
            )
        : null;

    /// <summary>Checks the size of the file with this name. A part need not have the minimum size.</summary>
    internal static Refusal? Validate(ImmutableSortedDictionary<string, string> attributes, string name, ulong size) =>
        Against(UploadNames.IsPart(name) ? ForParts(attributes) : attributes, size);

    public static ulong Largest(IReadOnlyDictionary<string, string> attributes) =>
        ReadLimit(attributes, MaxSizeKey) ?? ulong.MaxValue;

    internal static ulong Smallest(IReadOnlyDictionary<string, string> attributes) =>
        ReadLimit(attributes, MinSizeKey) ?? 0;

    /// <summary>Lifts the minimum size for multipart upload parts. Only the finished file must meet it.</summary>
    internal static ImmutableSortedDictionary<string, string> ForParts(
        ImmutableSortedDictionary<string, string> attributes
    ) =>
        attributes.ContainsKey(AttributeRules.LinkKey)
            ? attributes.SetItem(MinSizeKey, "0")
            : attributes.Remove(MinSizeKey);

    /// <summary>Returns an error if the attribute is a size limit with an invalid value, or null.</summary>
    public static Refusal? Check(string key, string value) =>
        key is MinSizeKey or MaxSizeKey && !Digits.TryParse(value, out ulong _)
            ? new Refusal(Errno.Invalid, $"'{value}' is not a number of bytes")
            : null;

    private static ulong? ReadLimit(IReadOnlyDictionary<string, string> attributes, string key) =>
        attributes.TryGetValue(key, out var value) && Digits.TryParse(value, out ulong number) ? number : null;
}
