using Eos.Kv;

namespace Eos.Host.Resp;

/// <summary>Computes Redis hash slots, which cluster clients use to pick a node. The leader owns all slots.</summary>
internal static class KeySlots
{
    public const int Count = 16_384;

    private const int Polynomial = 0x1021;

    /// <summary>Returns the slot of a key, or of its hash tag (the part in the first braces) if it has one.</summary>
    public static int ComputeSlot(ReadOnlySpan<byte> key)
    {
        var open = key.IndexOf((byte)'{');
        if (open >= 0 && key[(open + 1)..].IndexOf((byte)'}') is > 0 and var length)
            key = key.Slice(open + 1, length);
        return Crc16(key) % Count;
    }

    /// <summary>Returns the slot of a command's first key, or 0 if the command has no keys.</summary>
    public static int ComputeSlot(Request request)
    {
        var first = EndpointCommands.Find(request)?.Keys.First ?? 0;
        return first > 0 && first < request.Count ? ComputeSlot(request[first]) : 0;
    }

    /// <summary>Computes CRC-16/XMODEM, as the Redis cluster specification requires.</summary>
    private static int Crc16(ReadOnlySpan<byte> bytes)
    {
        var sum = 0;
        foreach (var b in bytes)
        {
            sum ^= b << 8;
            for (var bit = 0; bit < 8; bit++)
                sum = (sum & 0x8000) != 0 ? (sum << 1) ^ Polynomial : sum << 1;
            sum &= 0xffff;
        }
        return sum;
    }
}
