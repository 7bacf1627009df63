using System.Globalization;
using Eos.Kernel;

namespace Eos.Host.Authentication;

/// <summary>One key of `sss`: whoever has it is its user.</summary>
/// <param name="User">`anybody` or `allusers`: the client says who it is.</param>
/// <param name="Expires">Seconds since 1970; 0: never.</param>
internal sealed record SssKey(long Number, string Name, string User, ReadOnlyMemory<byte> Secret, long Expires)
{
    public bool BelievesClient => User is "anybody" or "allusers";

    /// <summary>A credential counts only from the address that it names, so that nobody else can use it.</summary>
    public bool IsBoundToAddress => !Name.EndsWith('+');

    public bool IsExpired(Instant now) => Expires != 0 && Expires <= now.Seconds;
}

/// <summary>
/// The keytab of EOS and XRootD, as `xrdsssadmin` and editors write it: a key a line, as
/// `0 u:daemon g:daemon n:eos N:6927582626958016513 c:1700000000 e:0 f:0 k:00ff…`.
/// </summary>
internal static class SssKeytab
{
    private const string Fields = "ugnNcefk";
    private const int ShortestKey = 4,
        LongestKey = 56;

    /// <summary>Keys by their number, which two have that were made in the same second.</summary>
    /// <exception cref="InvalidDataException">
    /// Others may read the file, or a line is wrong. The text names the line, and nothing that stands in it.
    /// </exception>
    public static ILookup<long, SssKey> Read(string path)
    {
        CheckMode(path);
        var keys = new List<SssKey>();
        var lines = File.ReadAllLines(path);
        for (var i = 0; i < lines.Length; i++)
        {
            var line = lines[i].Trim();
            if (line.Length == 0 || line[0] == '#')
                continue;
            try
            {
                keys.Add(ParseLine(line));
            }
            catch (FormatException wrong)
            {
                throw new InvalidDataException($"{path}, line {i + 1}: {wrong.Message}");
            }
        }
        return keys.ToLookup(key => key.Number);
    }

    /// <summary>XRootD's rule: for the owner only; the group may read a file whose name says so.</summary>
    private static void CheckMode(string path)
    {
        if (OperatingSystem.IsWindows())
            return;
        var allowed = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        if (path.EndsWith(".grp", StringComparison.Ordinal))
            allowed |= UnixFileMode.GroupRead;
        if ((File.GetUnixFileMode(path) & ~allowed) != 0)
            throw new InvalidDataException($"{path} holds keys, and others may use it: chmod 600");
    }

    private static SssKey ParseLine(string line)
    {
        var parts = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (parts[0] is not ("0" or "1"))
            throw new FormatException("it does not begin with 0, the number of the format");
        var values = new Dictionary<char, string>();
        foreach (var text in parts.Skip(1))
        {
            if (text.Length < 3 || text[1] != ':' || !Fields.Contains(text[0], StringComparison.Ordinal))
                throw new FormatException("a word is no field: u:USER g:GROUP n:NAME N:NUMBER c:TIME e:TIME f:0 k:KEY");
            if (!values.TryAdd(text[0], text[2..]))
                throw new FormatException($"{text[0]}: stands there twice");
        }
        return new SssKey(
            ParseNumber(values, 'N') ?? throw new FormatException("N:, the number of the key, is missing"),
            values.GetValueOrDefault('n', "nowhere"),
            values.GetValueOrDefault('u', "nobody"),
            ParseSecret(values.GetValueOrDefault('k', "")),
            ParseNumber(values, 'e') ?? 0
        );
    }

    private static long? ParseNumber(Dictionary<char, string> values, char field)
    {
        if (!values.TryGetValue(field, out var text))
            return null;
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new FormatException($"{field}: is no number");
    }

    private static byte[] ParseSecret(string text)
    {
        if (text.Length % 2 != 0 || !text.All(char.IsAsciiHexDigit))
            throw new FormatException("k:, the key, is torn, or not hexadecimal");
        return text.Length / 2 is >= ShortestKey and <= LongestKey
            ? Convert.FromHexString(text)
            : throw new FormatException($"k:, the key, has {text.Length / 2} bytes: {ShortestKey} to {LongestKey}");
    }
}
