using System.ComponentModel;
using System.Globalization;
using System.Security.Cryptography;

namespace Eos.Fst;

/// <summary>
/// Formats and parses the stored capability keys: at most two lines of <c>id secret</c> in hexadecimal, with the
/// current key first.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CapabilityKeyText
{
    private const int SecretBytes = 32;

    public static string Write(CapabilityKeys keys) =>
        string.Concat(
            new[] { keys.Current, keys.Previous }
                .OfType<CapabilityKey>()
                .Select(key => $"{key.Id:x} {Convert.ToHexStringLower(key.Secret.AsSpan())}\n")
        );

    /// <summary>Returns null if the text is malformed. Silently creating new keys would hide the damage.</summary>
    public static CapabilityKeys? Read(string text) =>
        text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(Parse).ToArray() switch
        {
            [{ } current] => new CapabilityKeys(current, null),
            [{ } current, { } previous] => new CapabilityKeys(current, previous),
            _ => null,
        };

    /// <summary>Rotates the keys: creates a new current key, and keeps the old one as the previous key.</summary>
    public static CapabilityKeys Next(CapabilityKeys? keys) =>
        new(Fresh(keys is null ? 1 : keys.Current.Id + 1), keys?.Current);

    private static CapabilityKey? Parse(string line)
    {
        if (line.Split(' ') is not [var id, { Length: 2 * SecretBytes } secret] || !secret.All(char.IsAsciiHexDigit))
            return null;
        return uint.TryParse(id, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number)
            ? new CapabilityKey(number, [.. Convert.FromHexString(secret)])
            : null;
    }

    private static CapabilityKey Fresh(uint id) => new(id, [.. RandomNumberGenerator.GetBytes(SecretBytes)]);
}
