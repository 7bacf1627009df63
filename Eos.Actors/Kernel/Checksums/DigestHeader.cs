using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;

namespace Eos.Kernel;

/// <summary>
/// Reads and writes checksums in HTTP headers: <c>Digest</c> (RFC 3230, <c>adler32=1a2b3c4d,md5=…</c>), and
/// <c>Repr-Digest</c> and <c>Content-Digest</c> (RFC 9530, <c>adler=:Gis8TQ==:</c>). <c>Digest</c> uses base64 for MD5
/// and SHA, and hexadecimal for short checksums. Parsing accepts both encodings.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DigestHeader
{
    /// <summary>Formats a <c>Digest</c> value. Returns an empty string if there is no checksum.</summary>
    public static string Write(Checksum checksum) =>
        checksum.Type switch
        {
            _ when checksum.Hex.Length == 0 => "",
            ChecksumType.Md5 or ChecksumType.Sha1 or ChecksumType.Sha256 or ChecksumStream.Sha512 =>
                $"{Name(checksum.Type)}={Base64(checksum)}",
            _ => $"{Name(checksum.Type)}={checksum.Hex}",
        };

    /// <summary>Formats a <c>Repr-Digest</c> or <c>Content-Digest</c> member; empty for no checksum.</summary>
    /// <param name="name">The client's name for the algorithm, or null for the registered name.</param>
    public static string WriteField(Checksum checksum, string? name = null)
    {
        if (checksum.Hex.Length == 0)
            return "";
        name ??= checksum.Type == ChecksumType.Adler32 ? "adler" : Name(checksum.Type);
        return $"{name}=:{Base64(checksum)}:";
    }

    /// <summary>Returns the header's checksums with a known algorithm, or null if one of them is malformed.</summary>
    public static IReadOnlyList<Checksum>? Read(string header)
    {
        var found = new List<Checksum>();
        foreach (var part in header.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var equals = part.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0)
                return null;
            if (!TryParseName(part[..equals], out var type))
                continue;
            if (Value(type, part[(equals + 1)..].Split(';')[0].Trim(':')) is not { } hex)
                return null;
            found.Add(new Checksum(type, hex));
        }

        return found;
    }

    /// <summary>
    /// Returns the known algorithms requested by <c>Want-Digest</c> (<c>md5;q=0.5</c>) or <c>Want-Repr-Digest</c>
    /// (<c>md5=5</c>), keyed by the client's spelling. Algorithms with weight 0 are skipped.
    /// </summary>
    public static ImmutableDictionary<string, ChecksumType> ReadWanted(string header)
    {
        if (header.Length == 0)
            return ImmutableDictionary<string, ChecksumType>.Empty;

        var wanted = ImmutableDictionary.CreateBuilder<string, ChecksumType>(StringComparer.Ordinal);
        foreach (var part in header.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var name = part.Split(';', '=')[0].Trim();
            var weight = part[(part.LastIndexOf('=') + 1)..];
            const NumberStyles style = NumberStyles.AllowDecimalPoint;
            if (double.TryParse(weight, style, CultureInfo.InvariantCulture, out var number) && number == 0)
                continue;
            if (TryParseName(name, out var type))
                wanted[name] = type;
        }

        return wanted.ToImmutable();
    }

    /// <summary>
    /// Converts a hexadecimal or base64 checksum to padded lowercase hexadecimal, or null if invalid.
    /// </summary>
    public static string? Value(ChecksumType type, string text)
    {
        var size = ChecksumStream.SizeOf(type);
        if (text.Length <= 2 * size && text.Length > 2 * size - 8 && text.Length > 0 && text.All(char.IsAsciiHexDigit))
            return text.ToLowerInvariant().PadLeft(2 * size, '0');
        var bytes = new byte[size];
        return Convert.TryFromBase64String(text, bytes, out var written) && written == size
            ? Convert.ToHexStringLower(bytes)
            : null;
    }

    /// <summary>Returns the algorithm's name in the <c>Digest</c> header.</summary>
    public static string Name(ChecksumType type) =>
        type switch
        {
            ChecksumType.Adler32 => "adler32",
            ChecksumType.Sha256 => "sha-256",
            ChecksumStream.Sha512 => "sha-512",
            _ => type.Name(),
        };

    private static string Base64(Checksum checksum) => Convert.ToBase64String(Convert.FromHexString(checksum.Hex));

    private static bool TryParseName(string name, out ChecksumType type)
    {
        type = ChecksumStream.Sha512;
        var plain = name.ToLowerInvariant();
        if (plain == "sha-512")
            return true;
        if (!ChecksumNames.TryParse(plain == "sha-256" ? "sha256" : plain, out type))
            return false;
        return ChecksumStream.Knows(type) && type != ChecksumType.None;
    }
}
