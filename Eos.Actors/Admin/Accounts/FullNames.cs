using System.Text;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Handles the full names of users, which are only shown and never identify anybody.</summary>
internal static class FullNames
{
    /// <summary>The name of the option, and of the field in records.</summary>
    public const string Key = "full-name";

    private const int MaxLength = 100;

    /// <summary>Returns the full name that a command gives, or null.</summary>
    public static string? Of(AdminFacts f) => f.Option(Key).Trim() is { Length: > 0 } name ? name : null;

    /// <summary>Shortens the name that an identity provider has sent to one that can be stored, or to null.</summary>
    public static string? OfClaim(string claim)
    {
        var name = "";
        foreach (var rune in claim.Trim().EnumerateRunes().Where(one => !Rune.IsControl(one)))
        {
            if (name.Length + rune.Utf16SequenceLength > MaxLength)
                break;
            name += rune.ToString();
        }

        return name.Length > 0 ? name : null;
    }

    /// <summary>Returns the verdict, or an error if the command has a full name that cannot be stored.</summary>
    public static AdminVerdict Admit(AdminFacts f, AdminVerdict verdict)
    {
        if (Of(f) is not { } name)
            return verdict;
        if (name.Length > MaxLength || name.Any(char.IsControl))
            return Refuse(Errno.Invalid, $"--{Key} takes one line of at most {MaxLength} characters");
        return verdict;
    }

    public static AdminRecord AddIfRequested(AdminFacts f, AdminRecord record, Account user) =>
        f.Has("full-names") ? record.Add(Key, user.FullName ?? "") : record;
}
