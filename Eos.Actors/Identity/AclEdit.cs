using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>
/// An edit of one rule, in the syntax of the <c>acl</c> command: <c>u:7=rwx</c> sets, <c>u:7=</c> removes, and
/// <c>u:7:+w-x</c> adds and removes flags. <c>+!d</c> adds a denial, an added flag replaces its opposite, and <c>-d</c>
/// removes every form of <c>d</c>.
/// </summary>
/// <param name="Sets">Whether to replace the rule, instead of applying <c>Added</c> and <c>Removed</c>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AclEdit(AclRule About, bool Sets, AclRule Added, AclRule Removed)
{
    /// <summary>Parses an edit. Returns EINVAL if it is malformed, or has a name in place of an id.</summary>
    public static (AclEdit? Edit, Refusal? Bad) Parse(string text, bool isUser)
    {
        if (
            AclText.ParseSubject(text) is not { } subject
            || subject.Length == text.Length
            || text[subject.Length] is not (':' or '=')
        )
            return (null, AclText.InvalidRuleError(text));
        var about = subject.Rule;
        var flags = text[(subject.Length + 1)..];
        if (text[subject.Length] == '=' && flags.Length == 0)
            return (new AclEdit(about, true, about, about), null);
        if (text[subject.Length] == ':' && flags.StartsWith('+') || flags.StartsWith('-'))
            return ParseChanges(about, flags, isUser) is { } edit
                ? (edit, null)
                : (null, AclText.InvalidRuleError(text));
        return AclText.ParseFlags(flags, isUser) is { } rule
            ? (
                new AclEdit(
                    about,
                    true,
                    about with
                    {
                        Grants = rule.Grants,
                        Denials = rule.Denials,
                        Reallows = rule.Reallows,
                    },
                    about
                ),
                null
            )
            : (null, AclText.InvalidRuleError(text));
    }

    /// <param name="position">The 1-based position, or null to keep the rule's place or append it.</param>
    public ImmutableArray<AclRule> Apply(ImmutableArray<AclRule> rules, uint? position)
    {
        var at = -1;
        var before = About;
        var others = ImmutableArray.CreateBuilder<AclRule>();
        foreach (var rule in rules)
        {
            if (!rule.IsAbout(About))
            {
                others.Add(rule);
                continue;
            }
            if (at < 0)
                at = others.Count;
            before = before with
            {
                Grants = before.Grants | rule.Grants,
                Denials = before.Denials | rule.Denials,
                Reallows = before.Reallows | rule.Reallows,
            };
        }
        var after = Sets ? Added : ApplyChanges(before);
        var place =
            position is { } wanted ? (int)Math.Clamp((long)wanted - 1, 0, others.Count)
            : at < 0 ? others.Count
            : at;
        if (!after.SaysNothing)
            others.Insert(place, after);
        return others.ToImmutable();
    }

    private AclRule ApplyChanges(AclRule rule)
    {
        var grants = (rule.Grants & ~Removed.Grants & ~Added.Denials) | Added.Grants;
        if (Added.Grants.HasFlag(AclFlags.Write))
            grants &= ~AclFlags.WriteOnce;
        else if (Added.Grants.HasFlag(AclFlags.WriteOnce))
            grants &= ~AclFlags.Write;
        return rule with
        {
            Grants = grants,
            Denials = (rule.Denials & ~Removed.Denials & ~Added.Grants & ~Added.Reallows) | Added.Denials,
            Reallows = (rule.Reallows & ~Removed.Reallows & ~Added.Denials) | Added.Reallows,
        };
    }

    private static AclEdit? ParseChanges(AclRule about, string flags, bool isUser)
    {
        var added = about;
        var removed = about;
        var adds = true;
        for (var at = 0; at < flags.Length; )
        {
            if (flags[at] is '+' or '-')
                adds = flags[at++] == '+';
            var sign = at < flags.Length && flags[at] is '!' or '+' ? flags[at++] : ' ';
            if (AclText.FlagAt(flags, at) is not { } found || !AclText.IsAllowed(found.Flag, isUser))
                return null;
            at += found.Length;
            var isAboutOthers = (found.Flag & (AclFlags.Delete | AclFlags.Update)) != 0;
            switch (sign)
            {
                case '!' when found.Flag == AclFlags.WriteOnce:
                case '+' when !isAboutOthers:
                    return null;
                case '!' when adds:
                    added = added with { Denials = added.Denials | found.Flag };
                    break;
                case '!':
                    removed = removed with { Denials = removed.Denials | found.Flag };
                    break;
                case '+' when adds:
                case ' ' when adds && isAboutOthers:
                    added = added with { Reallows = added.Reallows | found.Flag };
                    break;
                case '+':
                    removed = removed with { Reallows = removed.Reallows | found.Flag };
                    break;
                case ' ' when adds:
                    added = added with { Grants = added.Grants | found.Flag };
                    break;
                default:
                    removed = removed with
                    {
                        Grants = removed.Grants | found.Flag,
                        Denials = removed.Denials | found.Flag,
                        Reallows = removed.Reallows | found.Flag,
                    };
                    break;
            }
        }
        return new AclEdit(about, false, added, removed);
    }
}
