using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using System.Text;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>
/// Parses and formats <c>sys.acl</c> and <c>user.acl</c>: comma-separated rules <c>u:id:flags</c>, <c>g:id:flags</c>,
/// <c>egroup:name:flags</c>, <c>k:key:flags</c> and <c>z:flags</c>. <c>!</c> denies a flag; <c>+d</c> and <c>+u</c>
/// override other rules' denials.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AclText
{
    private static readonly (string Letter, AclFlags Flag)[] Letters =
    [
        ("r", AclFlags.Read),
        ("w", AclFlags.Write),
        ("wo", AclFlags.WriteOnce),
        ("x", AclFlags.Browse),
        ("m", AclFlags.ChangeMode),
        ("i", AclFlags.Immutable),
        ("q", AclFlags.SetQuota),
        ("c", AclFlags.ChangeOwner),
        ("a", AclFlags.Archive),
        ("A", AclFlags.SysAcl),
        ("X", AclFlags.SysAttributes),
        ("p", AclFlags.Prepare),
        ("t", AclFlags.IssueTokens),
        ("d", AclFlags.Delete),
        ("u", AclFlags.Update),
    ];

    /// <summary>The flags in the order in which EOS writes them, followed by those that EOS omits.</summary>
    private static readonly string[] WriteOrder =
    [
        "r",
        "w",
        "wo",
        "x",
        "A",
        "X",
        "t",
        "m",
        "!m",
        "!d",
        "+d",
        "!u",
        "+u",
        "q",
        "c",
        "a",
        "!r",
        "!w",
        "!x",
        "i",
        "p",
        "!i",
        "!q",
        "!c",
        "!a",
        "!A",
        "!X",
        "!p",
        "!t",
    ];

    private const AclFlags SysAclOnlyFlags = AclFlags.Prepare | AclFlags.IssueTokens;
    private const AclFlags NeverGranted = AclFlags.Delete | AclFlags.Update;

    /// <summary>Parses an ACL with numeric ids. Returns EINVAL if a rule is malformed.</summary>
    public static (ImmutableArray<AclRule> Rules, Refusal? Bad) Parse(string text, bool isUser)
    {
        if (text.Length == 0)
            return ([], null);
        var rules = ImmutableArray.CreateBuilder<AclRule>();
        foreach (var part in text.Split(','))
        {
            if (ParseRule(part, isUser) is not { } rule)
                return ([], InvalidRuleError(part));
            rules.Add(rule);
        }
        return (rules.ToImmutable(), null);
    }

    /// <summary>
    /// Replaces the user and group names in an ACL with their ids. An unknown name is left in place, and is rejected
    /// later.
    /// </summary>
    public static string Numbered(string text, Func<string, uint?> user, Func<string, uint?> group) =>
        string.Join(
            ',',
            text.Split(',')
                .Select(part =>
                    SplitSubject(part) switch
                    {
                        { Subject: AclSubject.User } head when user(head.Name) is { } id =>
                            $"u:{id}{part[head.Length..]}",
                        { Subject: AclSubject.Group } head when group(head.Name) is { } id =>
                            $"g:{id}{part[head.Length..]}",
                        _ => part,
                    }
                )
        );

    public static string Write(IEnumerable<AclRule> rules) => string.Join(',', rules);

    /// <param name="name">Returns the name of the rule's user or group. If null, the id is written.</param>
    public static string Write(AclRule rule, Func<AclRule, string>? name)
    {
        var text = new StringBuilder(
            rule.Subject switch
            {
                AclSubject.User => "u:",
                AclSubject.Group => "g:",
                AclSubject.EGroup => "egroup:",
                AclSubject.Key => "k:",
                _ => "z:",
            }
        );
        if (rule.Subject is AclSubject.User or AclSubject.Group)
            text.Append(name?.Invoke(rule) ?? rule.Id.ToString(CultureInfo.InvariantCulture)).Append(':');
        else if (rule.Subject != AclSubject.Everybody)
            text.Append(rule.Name).Append(':');
        foreach (var part in WriteOrder)
            if (ContainsFlag(rule, part))
                text.Append(part);
        return text.ToString();
    }

    /// <summary>Checks whether a rule has a flag, given with an optional <c>!</c> or <c>+</c> prefix.</summary>
    private static bool ContainsFlag(AclRule rule, string text) =>
        text[0] switch
        {
            '!' => rule.Denials.HasFlag(FlagAt(text, 1)!.Value.Flag),
            '+' => rule.Reallows.HasFlag(FlagAt(text, 1)!.Value.Flag),
            _ => rule.Grants.HasFlag(FlagAt(text, 0)!.Value.Flag),
        };

    /// <summary>Parses flags into a rule that applies to everybody. Returns null if they are invalid.</summary>
    public static AclRule? ParseFlags(string flags, bool isUser) =>
        ParseFlags(new AclRule(AclSubject.Everybody, 0, "", 0, 0, 0), flags, isUser);

    /// <summary>Parses a rule's subject, and returns it with its length, or null if it is invalid.</summary>
    public static (AclRule Rule, int Length)? ParseSubject(string text)
    {
        if (SplitSubject(text) is not { } head)
            return null;
        if (head.Subject is not (AclSubject.User or AclSubject.Group))
            return (new AclRule(head.Subject, 0, head.Name, 0, 0, 0), head.Length);
        return Digits.TryParse(head.Name, out uint id)
            ? (new AclRule(head.Subject, id, "", 0, 0, 0), head.Length)
            : null;
    }

    /// <summary>Returns the flag at an offset and its length, or null if there is none.</summary>
    internal static (AclFlags Flag, int Length)? FlagAt(string text, int at)
    {
        if (at + 1 < text.Length && text[at] == 'w' && text[at + 1] == 'o')
            return (AclFlags.WriteOnce, 2);
        foreach (var (letter, flag) in Letters)
            if (letter.Length == 1 && at < text.Length && text[at] == letter[0])
                return (flag, 1);
        return null;
    }

    internal static bool IsAllowed(AclFlags flag, bool isUser) => !isUser || (flag & SysAclOnlyFlags) == 0;

    internal static Refusal InvalidRuleError(string part) =>
        new(
            Errno.Invalid,
            $"'{part}' is not a valid ACL rule: use u:<id>:<flags>, g:, egroup:, k: or z:<flags>, with the flags rwxmiqcaAXpt, wo, !<flag>, +d and +u; a user or group name must exist"
        );

    private static AclRule? ParseRule(string text, bool isUser) =>
        ParseSubject(text) is { } subject && subject.Length < text.Length && text[subject.Length] == ':'
            ? ParseFlags(subject.Rule, text[(subject.Length + 1)..], isUser)
            : null;

    private static AclRule? ParseFlags(AclRule rule, string flags, bool isUser)
    {
        for (var at = 0; at < flags.Length; )
        {
            var sign = flags[at] is '!' or '+' ? flags[at++] : ' ';
            if (FlagAt(flags, at) is not { } found || !IsAllowed(found.Flag, isUser))
                return null;
            at += found.Length;
            switch (sign)
            {
                case '!' when found.Flag != AclFlags.WriteOnce:
                    rule = rule with { Denials = rule.Denials | found.Flag };
                    break;
                case '+' when (found.Flag & NeverGranted) != 0:
                    rule = rule with { Reallows = rule.Reallows | found.Flag };
                    break;
                case ' ' when (found.Flag & NeverGranted) == 0:
                    rule = rule with { Grants = rule.Grants | found.Flag };
                    break;
                default:
                    return null;
            }
        }
        return rule.SaysNothing ? null : rule;
    }

    /// <summary>Splits off the subject of a rule, which ends at the <c>:</c> or <c>=</c> before the flags.</summary>
    private static (AclSubject Subject, string Name, int Length)? SplitSubject(string text)
    {
        if (text.Length > 1 && text[0] == 'z' && text[1] is ':' or '=')
            return (AclSubject.Everybody, "", 1);
        var colon = text.IndexOf(':');
        AclSubject? subject = (colon < 0 ? "" : text[..colon]) switch
        {
            "u" => AclSubject.User,
            "g" => AclSubject.Group,
            "egroup" => AclSubject.EGroup,
            "k" => AclSubject.Key,
            _ => null,
        };
        if (subject is null)
            return null;
        var end = text.AsSpan(colon + 1).IndexOfAny(':', '=');
        return end > 0 && !text.AsSpan(colon + 1, end).ContainsAny(' ', '"', '\t')
            ? (subject.Value, text.Substring(colon + 1, end), colon + 1 + end)
            : null;
    }
}
