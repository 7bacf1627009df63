using System.Security.Cryptography;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Computes the MD5 of an object, and the ETag that it has if it was uploaded in the given parts.</summary>
/// <param name="parts">The sizes of the parts, or none for a single upload.</param>
internal sealed class ObjectDigest(IReadOnlyList<long> parts) : IDisposable
{
    private const int Md5Digits = 32,
        MaxParts = 10_000;

    private readonly IncrementalHash _whole = IncrementalHash.CreateHash(HashAlgorithmName.MD5);
    private readonly IncrementalHash _part = IncrementalHash.CreateHash(HashAlgorithmName.MD5);
    private readonly IncrementalHash _ofParts = IncrementalHash.CreateHash(HashAlgorithmName.MD5);
    private int _index;
    private long _partLength;

    public string Md5 => Convert.ToHexStringLower(_whole.GetCurrentHash());

    public string ETag =>
        parts.Count == 0 ? Md5 : $"{Convert.ToHexStringLower(_ofParts.GetCurrentHash())}-{parts.Count}";

    /// <summary>
    /// Returns the number of parts that an ETag names: 0 for a plain MD5, or null for any other text.
    /// </summary>
    public static int? CountParts(string etag) =>
        etag.Split('-') switch
        {
            [var hash, ..] when hash.Length != Md5Digits || !hash.All(char.IsAsciiHexDigit) => null,
            [_] => 0,
            [_, var text] when Digits.TryParse(text, out int count) && count is > 0 and <= MaxParts => count,
            _ => null,
        };

    /// <summary>Returns the sizes that an uploader most likely chose: equal parts of whole MiB.</summary>
    public static long[] GuessParts(long size, int count)
    {
        const long unit = 1 << 20;
        var each = (((size + count - 1) / count) + unit - 1) / unit * unit;
        return [.. Enumerable.Range(0, count).Select(index => Math.Clamp(size - (index * each), 0, each))];
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        _whole.AppendData(bytes);
        while (_index < parts.Count)
        {
            var count = (int)Math.Min(bytes.Length, parts[_index] - _partLength);
            _part.AppendData(bytes[..count]);
            bytes = bytes[count..];
            if ((_partLength += count) < parts[_index])
                return;

            _ofParts.AppendData(_part.GetHashAndReset());
            (_index, _partLength) = (_index + 1, 0);
        }
    }

    public void Dispose()
    {
        _whole.Dispose();
        _part.Dispose();
        _ofParts.Dispose();
    }
}
