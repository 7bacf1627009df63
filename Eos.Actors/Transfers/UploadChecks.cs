using System.ComponentModel;
using System.Globalization;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>What a client says of the bytes that it uploads, to be compared with what arrives.</summary>
/// <param name="Size">Bytes that must come; null if nobody said.</param>
/// <param name="Sums">Checksums that the bytes must have.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UploadChecks(ulong? Size, IReadOnlyList<Checksum> Sums)
{
    /// <summary>How the refusal of bytes with another checksum begins.</summary>
    internal const string Mismatch = "checksum mismatch";

    /// <summary>Options of EOS and XRootD that travel from the namespace to the data port.</summary>
    public static readonly string[] OptionKeys =
    [
        "eos.checksum",
        "eos.checksumtype",
        "cks.value",
        "cks.type",
        "eos.targetsize",
    ];

    /// <summary>
    /// Puts together what the capability, the protocol, and the options <c>eos.targetsize</c>, <c>eos.checksum</c> and
    /// <c>cks.value</c> say.
    /// </summary>
    /// <param name="option">The value of an option of the request; empty: it has none.</param>
    /// <param name="sums">Checksums that the protocol itself brings.</param>
    /// <param name="length">The same for the size; null: it does not say.</param>
    /// <exception cref="EosException">EINVAL: malformed values, sizes that differ, and among the options a checksum
    ///     type other than the file's layout has.</exception>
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
        if (Promised(capability.Content.Checksum) is { } promised)
            all.Add(promised);

        var size = capability.Content.Size;
        foreach (var announced in new[] { TargetSize(option("eos.targetsize")), length })
        {
            if (announced is null)
                continue;
            if (size is not null && size != announced)
                throw Invalid($"sizes differ: {size} bytes were announced, now {announced}");
            size = announced;
        }

        return new UploadChecks(size, all);
    }

    /// <summary>
    /// Refused with EINVAL when size or a checksum is not what was announced, or the size is outside the capability's
    /// limits.
    /// </summary>
    internal void Compare(ulong size, Func<ChecksumType, Checksum> computed, Capability capability)
    {
        if (Size is { } announced && announced != size)
            throw Invalid($"{announced} bytes were announced, {size} came");
        if (size < capability.Content.MinSize)
            throw Invalid($"{size} bytes came, at least {capability.Content.MinSize} are needed here");
        foreach (var sum in Sums)
        {
            var real = computed(sum.Type);
            if (real.Hex == sum.Hex)
                continue;
            var name = DigestHeader.Name(sum.Type);
            throw Invalid($"{Mismatch}: {name} {sum.Hex} was announced, the bytes have {real.Hex}");
        }
    }

    private static ulong? TargetSize(string text)
    {
        if (text.Length == 0)
            return null;
        return ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var size)
            ? size
            : throw Invalid($"malformed eos.targetsize '{text}'");
    }

    private static Checksum? SumOf(string value, string name, ChecksumType layout)
    {
        var type = layout;
        if (name.Length > 0 && (!ChecksumNames.TryParse(name, out type) || type != layout))
            throw Invalid($"checksum type '{name}' is not the file's, which is {layout.Name()}");
        if (value.Length == 0)
            return null;
        if (layout == ChecksumType.None)
            throw Invalid("the file's layout has no checksum");
        return Sum(type, value);
    }

    private static Checksum? Promised(Checksum sum) => sum.Hex.Length == 0 ? null : Sum(sum.Type, sum.Hex);

    private static Checksum Sum(ChecksumType type, string value) =>
        new(type, DigestHeader.Value(type, value) ?? throw Invalid($"malformed {type.Name()} checksum '{value}'"));

    private static EosException Invalid(string text) => new(Errno.Invalid, text);
}
