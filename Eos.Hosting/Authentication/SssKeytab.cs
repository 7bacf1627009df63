using Eos.Kernel;

namespace Eos.Host.Authentication;

/// <summary>An <c>sss</c> key. Its holder authenticates as the key's user.</summary>
/// <param name="User">If <c>anybody</c> or <c>allusers</c>, the client chooses the user.</param>
/// <param name="Expires">Unix time in seconds, or 0 for never.</param>
internal sealed record SssKey(long Id, string Name, string User, ReadOnlyMemory<byte> Secret, long Expires)
{
    public bool TrustsClientName => User is "anybody" or "allusers";

    /// <summary>Whether credentials are valid only from the address they name, which prevents theft.</summary>
    public bool IsBoundToAddress => !Name.EndsWith('+');

    public bool IsExpired(Instant now) => Expires != 0 && Expires <= now.Seconds;
}

/// <summary>
/// Parses the EOS and XRootD keytab, as written by <c>xrdsssadmin</c> or by hand. Each line is one key: <c>0 u:daemon
/// g:daemon n:eos N:6927582626958016513 c:1700000000 e:0 f:0 k:00ff…</c>.
/// </summary>
internal static class SssKeytab
{
    private const string Fields = "ugnNcefk";
    private const int MinKeyLength = 4,
        MaxKeyLength = 56;

    /// <summary>Returns the keys by id. Keys created in the same second can share an id.</summary>
    /// <exception cref="InvalidDataException">
    /// The permissions are too broad, or a line is invalid. The message gives only the line's number, not its content.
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
                throw new InvalidDataException($"{path}, line {i + 1}: {ErrorText.Of(wrong)}");
            }
        }
        return keys.ToLookup(key => key.Id);
    }

    /// <summary>Applies XRootD's rule: only the owner has access, but the group may read a <c>.grp</c> file.</summary>
    private static void CheckMode(string path)
    {
        if (OperatingSystem.IsWindows())
            return;
        var allowed = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        if (path.EndsWith(".grp", StringComparison.Ordinal))
            allowed |= UnixFileMode.GroupRead;
        if ((File.GetUnixFileMode(path) & ~allowed) != 0)
            throw new InvalidDataException(
                $"the keytab {path} has too broad permissions; restrict them with chmod 600"
            );
    }

    private static SssKey ParseLine(string line)
    {
        var parts = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (parts[0] is not ("0" or "1"))
            throw new FormatException("the line must start with the format version, 0 or 1");
        var values = new Dictionary<char, string>();
        foreach (var text in parts.Skip(1))
        {
            if (text.Length < 3 || text[1] != ':' || !Fields.Contains(text[0], StringComparison.Ordinal))
                throw new FormatException(
                    "invalid field; expected u:USER g:GROUP n:NAME N:NUMBER c:TIME e:TIME f:0 k:KEY"
                );
            if (!values.TryAdd(text[0], text[2..]))
                throw new FormatException($"the field {text[0]}: appears twice");
        }
        return new SssKey(
            ParseNumber(values, 'N') ?? throw new FormatException("the field N: (key number) is missing"),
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
        return Digits.TryParse(text, out long number)
            ? number
            : throw new FormatException($"the field {field}: is not a number");
    }

    private static byte[] ParseSecret(string text)
    {
        if (text.Length % 2 != 0 || !text.All(char.IsAsciiHexDigit))
            throw new FormatException("the field k: (key) is truncated or not hexadecimal");
        return text.Length / 2 is >= MinKeyLength and <= MaxKeyLength
            ? Convert.FromHexString(text)
            : throw new FormatException(
                $"the field k: (key) has {text.Length / 2} bytes, but must have {MinKeyLength} to {MaxKeyLength}"
            );
    }
}
