using System.Buffers.Text;
using System.Text;
using System.Text.Unicode;
using Eos.Api;

namespace Eos.Client;

/// <summary>Converts between binary extended attribute values and their stored text form.</summary>
internal static class AttributeBytes
{
    public static string Encode(ReadOnlySpan<byte> value) =>
        Utf8.IsValid(value)
        && !value.Contains((byte)0)
        && !value.StartsWith(Encoding.UTF8.GetBytes(AttributeKeys.BinaryPrefix))
            ? Encoding.UTF8.GetString(value)
            : AttributeKeys.BinaryPrefix + Convert.ToBase64String(value);

    public static byte[] Decode(string value) =>
        value.StartsWith(AttributeKeys.BinaryPrefix, StringComparison.Ordinal)
        && Base64.IsValid(value.AsSpan(AttributeKeys.BinaryPrefix.Length))
            ? Convert.FromBase64String(value[AttributeKeys.BinaryPrefix.Length..])
            : Encoding.UTF8.GetBytes(value);
}
