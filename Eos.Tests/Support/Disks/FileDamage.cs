using System.Text;

namespace Eos.Tests.Support;

/// <summary>Flips bits in a file in place, also while another process has it open.</summary>
internal static class FileDamage
{
    public static void FlipBit(string path, long offset, int bit = 0)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        Span<byte> one = stackalloc byte[1];
        RandomAccess.Read(file, one, offset);
        one[0] ^= (byte)(1 << bit);
        RandomAccess.Write(file, one, offset);
    }

    /// <summary>Flips a bit in each occurrence of a text, and returns the number of occurrences.</summary>
    /// <param name="back">The byte to change, counted from the end of the text.</param>
    public static int FlipText(string path, string text, int back = 1)
    {
        var bytes = File.Exists(path) ? File.ReadAllBytes(path) : [];
        var wanted = Encoding.UTF8.GetBytes(text);
        var count = 0;
        for (var end = 0; bytes.AsSpan(end).IndexOf(wanted) is >= 0 and var at; count++)
        {
            end += at + wanted.Length;
            FlipBit(path, end - back);
        }
        return count;
    }
}
