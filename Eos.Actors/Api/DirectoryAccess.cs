using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>A rule of an EOS ACL.</summary>
/// <param name="Subject">The rule without its flags, such as <c>u:1000</c>, <c>g:100</c> or <c>z</c>.</param>
internal sealed partial record SubjectRule(string Subject, string Flags)
{
    [GeneratedRegex("[!+]?(wo|.)")]
    private static partial Regex Flag { get; }

    public bool GrantsEntry => EachFlag.Any(flag => flag is "x" or "r" or "w" or "wo");

    public bool DeniesEntry => EachFlag.Contains("!x");

    private IEnumerable<string> EachFlag => Flag.Matches(Flags).Select(flag => flag.Value);

    public static IEnumerable<SubjectRule> Parse(string acl) =>
        from rule in acl.Split(',')
        let colon = rule.LastIndexOf(':')
        where colon > 0
        select new SubjectRule(rule[..colon], rule[(colon + 1)..]);

    /// <summary>Returns the rule with only what it forbids. Write-once access forbids updates and deletions.</summary>
    public SubjectRule WithoutGrants() =>
        this with
        {
            Flags = string.Concat(
                EachFlag.Select(flag => flag == "wo" ? "!u!d" : flag).Where(flag => flag[0] == '!' || flag == "i")
            ),
        };

    public override string ToString() => $"{Subject}:{Flags}";
}

/// <summary>The permissions of a directory in Eos, in CERN's EOS or in a local filesystem.</summary>
internal sealed record DirectoryAccess(Owner Owner, uint Mode, ImmutableSortedDictionary<string, string> Attributes)
{
    private const uint Enter = 1;

    /// <summary>Stands for a directory whose permissions cannot be read.</summary>
    public static DirectoryAccess Closed { get; } = new(default, 0, ImmutableSortedDictionary<string, string>.Empty);

    /// <summary>Whether the directory has <see cref="BucketDenials"/> for the tree that is copied.</summary>
    public bool HasBucketDenials { get; init; }

    /// <summary>The attributes whose EOS ACLs are in effect.</summary>
    public IEnumerable<string> AclKeys =>
        Attributes.Keys.Where(key =>
            key is AttributeKeys.SysAcl or AttributeKeys.OwnerAcl
            || (key == AttributeKeys.UserAcl && Attributes.ContainsKey("sys.eval.useracl"))
        );

    public IEnumerable<SubjectRule> Rules => AclKeys.SelectMany(key => SubjectRule.Parse(Attributes[key]));

    public ModeAccess ByMode => new(Owner, Mode, Attributes);

    /// <summary>The users and groups that the mode or an ACL names.</summary>
    public IEnumerable<string> Subjects =>
        "ug"
            .SelectMany(tag => ByMode.IdsOf(tag).Select(id => $"{tag}:{id}"))
            .Concat(Rules.Select(rule => rule.Subject));

    /// <summary>Whether everybody may enter, apart from those whom an EOS ACL denies it.</summary>
    public bool AdmitsAll =>
        HasGrant("z")
        || (
            (Mode & Enter) != 0
            && AdmitsNamedUsers
            && ByMode.IdsOf('g').All(gid => ModeAdmits(TrialUser.Stranger, [gid]))
        );

    private bool AdmitsNamedUsers => ByMode.IdsOf('u').All(uid => ModeAdmits(uid, []));

    /// <summary>Returns the tag and number of a subject, or null if it is not a numeric user or group.</summary>
    public static (char Tag, uint Id)? IdOf(string subject) =>
        subject.Split(':') is [[('u' or 'g') and var tag], var text] && Digits.TryParse(text, out uint id)
            ? (tag, id)
            : null;

    /// <summary>Checks whether a user, or every member of a group, is sure to be granted entry.</summary>
    /// <param name="groupsOf">Returns a user's groups. Null if memberships are unknown.</param>
    public bool Admits(string subject, Func<uint, ImmutableArray<uint>>? groupsOf) =>
        HasGrant(subject)
        || IdOf(subject) switch
        {
            ('g', var gid) => ByMode.IdsOf('g').Contains(gid)
                && ModeAdmits(TrialUser.Stranger, [gid])
                && AdmitsNamedUsers,
            ('u', var uid) when groupsOf?.Invoke(uid) is { } gids => ModeAdmits(uid, gids)
                || gids.Any(gid => HasGrant($"g:{gid}")),
            ('u', var uid) => ByMode.IdsOf('u').Contains(uid) && ModeAdmits(uid, []),
            _ => false,
        };

    private bool HasGrant(string subject) => Rules.Any(rule => rule.Subject == subject && rule.GrantsEntry);

    private bool ModeAdmits(uint uid, ImmutableArray<uint> gids) => (ByMode.BitsOf(new(uid, gids, [])) & Enter) != 0;
}
