using System.ComponentModel;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>The size and checksums that a client announces for an upload, to verify the received data.</summary>
/// <param name="Size">The expected size in bytes, or null if none was announced.</param>
/// <param name="Sums">The expected checksums.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UploadChecks(ulong? Size, IReadOnlyList<Checksum> Sums)
{
    /// <summary>The EOS and XRootD options that are forwarded from the namespace to the data port.</summary>
    public static readonly string[] OptionKeys =
    [
        "eos.checksum",
        "eos.checksumtype",
        "cks.value",
        "cks.type",
        "eos.targetsize",
    ];

    /// <summary>
    /// Combines the expected values from the capability, the protocol, and the options <c>eos.targetsize</c>,
    /// <c>eos.checksum</c> and <c>cks.value</c>.
    /// </summary>
    /// <param name="option">Returns the value of a request option, or an empty string if it is not set.</param>
    /// <param name="sums">The checksums supplied by the protocol.</param>
    /// <param name="length">The size supplied by the protocol, or null.</param>
    /// <exception cref="EosException">
    /// EINVAL for invalid values, conflicting sizes, or a checksum option of another type than the layout's.
    /// </exception>
    public static UploadChecks Read(
        Capability capability,
        Func<string, string> option,
        IEnumerable<Checksum> sums,
        ulong? length
    )
    {
        var all = sums.ToList();
        var layout = capability.Content.Checksum.Type;
        if (SumOf(option("eos.checksum"), option("eos.checksumtype"), layout) is { } eos)
            all.Add(eos);
        if (SumOf(option("cks.value"), option("cks.type"), layout) is { } xrootd)
            all.Add(xrootd);
        if (ExpectedChecksum(capability.Content.Checksum) is { } promised)
            all.Add(promised);

        return new UploadChecks(
            Agree(Agree(capability.Content.Size, TargetSize(option("eos.targetsize"))), length),
            all
        );
    }

    /// <summary>Returns the size that is known, if any. Throws EINVAL if both are known and differ.</summary>
    internal static ulong? Agree(ulong? one, ulong? other) =>
        one is null || other is null || one == other
            ? one ?? other
            : throw Invalid($"conflicting sizes: both {one} and {other} bytes were announced");

    /// <summary>Throws EINVAL if the size or a checksum is not as announced, or the file is too small.</summary>
    internal void Compare(ulong size, Func<ChecksumType, Checksum> computed, ulong minSize)
    {
        if (Size is { } announced && announced != size)
            throw Invalid($"{announced} bytes were announced, but {size} were received");
        if (size < minSize)
            throw Invalid($"{size} bytes were received, but the min file size is {minSize} bytes");
        foreach (var sum in Sums)
        {
            var real = computed(sum.Type);
            if (real.Hex == sum.Hex)
                continue;
            var name = DigestHeader.Name(sum.Type);
            var text = $"checksum mismatch: {name} {sum.Hex} was announced, but the received data has {real.Hex}";
            var reason = sum.Type == ChecksumType.Adler32 ? ErrorReason.Adler32Mismatch : ErrorReason.None;
            throw new EosException(Errno.Invalid, text) { Reason = reason };
        }
    }

    private static ulong? TargetSize(string text)
    {
        if (text.Length == 0)
            return null;
        return Digits.TryParse(text, out ulong size) ? size : throw Invalid($"malformed eos.targetsize '{text}'");
    }

    private static Checksum? SumOf(string value, string name, ChecksumType layout)
    {
        var type = layout;
        if (name.Length > 0 && (!ChecksumNames.TryParse(name, out type) || type != layout))
            throw Invalid($"checksum type '{name}' does not match the file's checksum type, {layout.Name()}");
        if (value.Length == 0)
            return null;
        if (layout == ChecksumType.None)
            throw Invalid("the file's layout has no checksum");
        return Sum(type, value);
    }

    private static Checksum? ExpectedChecksum(Checksum sum) => sum.Hex.Length == 0 ? null : Sum(sum.Type, sum.Hex);

    private static Checksum Sum(ChecksumType type, string value) =>
        new(type, DigestHeader.Value(type, value) ?? throw Invalid($"malformed {type.Name()} checksum '{value}'"));

    private static EosException Invalid(string text) => new(Errno.Invalid, text);
}
