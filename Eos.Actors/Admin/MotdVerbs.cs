using System.Text;
using Eos.Kernel;
using static Eos.Admin.AdminVerdict;

namespace Eos.Admin;

/// <summary>
/// Implements <c>motd</c>, the message of the day, which everybody can read and root can set. It is stored in the
/// configuration as Base64, to avoid line breaks.
/// </summary>
internal static class MotdVerbs
{
    private const string Section = "global",
        Key = "motd";
    private const int MaxLength = 16_384;

    public static readonly AdminVerb[] All =
    [
        new("motd", "", AdminRight.Everybody, f =>
            Say(Text(f.Instance[Section, Key]).Split('\n').Where(l => l.Length > 0))
        ),
        new("motd", "set", AdminRight.Root, Set),
    ];

    private static AdminVerdict Set(AdminFacts f)
    {
        var text = f.Word(0).Replace("\r", "", StringComparison.Ordinal).TrimEnd('\n');
        if (text.Length > MaxLength)
            return Refuse(Errno.TooBig, $"the message of the day can have at most {MaxLength} characters");
        var stored = Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
        return text.Length == 0
            ? Change(_ => Instance.Revision.Remove(Section, Key), "success: removed the message of the day")
            : Change(_ => Instance.Revision.Set(Section, Key, stored), "success: set the message of the day");
    }

    private static string Text(string? stored)
    {
        var bytes = new byte[MaxLength * 4];
        return stored is not null && Convert.TryFromBase64String(stored, bytes, out var length)
            ? Encoding.UTF8.GetString(bytes, 0, length)
            : "";
    }
}
