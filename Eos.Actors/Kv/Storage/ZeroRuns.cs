namespace Eos.Kv;

/// <summary>
/// Keys with two bytes for each run of zeros, which keep their order and say where they end. A run is 0 and a code:
/// <code>
///   0 .. 126     so many zeros, and the key ends
///   127          127 zeros, and anything follows
///   255 - n      n zeros, and another byte follows
/// </code>
/// </summary>
internal static class ZeroRuns
{
    /// <summary>The length of the terminator of a key that does not end in zeros, in bytes.</summary>
    public const int EndLength = 2;

    private const int LongRun = 127;

    public static byte[] Encode(ReadOnlySpan<byte> key)
    {
        var bytes = new List<byte>(key.Length + EndLength);
        var zeros = 0;
        foreach (var b in key)
        {
            if (b != 0)
            {
                if (zeros > 0)
                    bytes.AddRange([0, (byte)(byte.MaxValue - zeros)]);
                bytes.Add(b);
                zeros = 0;
            }
            else if (++zeros == LongRun)
            {
                bytes.AddRange([0, (byte)LongRun]);
                zeros = 0;
            }
        }
        return [.. bytes, 0, (byte)zeros];
    }

    /// <param name="length">The number of encoded bytes that were consumed.</param>
    public static byte[] Decode(ReadOnlySpan<byte> bytes, out int length)
    {
        var key = new List<byte>(bytes.Length);
        length = 0;
        while (true)
        {
            if (bytes[length++] is not 0 and var b)
            {
                key.Add(b);
                continue;
            }
            var code = bytes[length++];
            for (var zeros = code <= LongRun ? code : byte.MaxValue - code; zeros > 0; zeros--)
                key.Add(0);
            if (code < LongRun)
                return [.. key];
        }
    }
}
