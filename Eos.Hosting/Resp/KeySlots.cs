using Eos.Kv;

namespace Eos.Host.Resp;

/// <summary>Redis' hash slots, by which clients in cluster mode choose a node. Here the leader has them all.</summary>
internal static class KeySlots
{
    public const int Count = 16_384;

    private const int Polynomial = 0x1021;

    /// <summary>The slot of a key, or of the part of it between the first braces, if there is one.</summary>
    public static int ComputeSlot(ReadOnlySpan<byte> key)
    {
        var open = key.IndexOf((byte)'{');
        if (open >= 0 && key[(open + 1)..].IndexOf((byte)'}') is > 0 and var length)
            key = key.Slice(open + 1, length);
        return Crc16(key) % Count;
    }

    /// <summary>The slot of a command's first key; 0 for one without keys.</summary>
    public static int ComputeSlot(Request request)
    {
        var first = EndpointCommands.Find(request)?.Keys.First ?? 0;
        return first > 0 && first < request.Count ? ComputeSlot(request[first]) : 0;
    }

    /// <summary>CRC-16/XMODEM, as Redis' cluster specification has it.</summary>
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
