using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Eos.Api;

namespace Eos.Cli.Sync;

/// <summary>A user with all her groups, by the ids of the target.</summary>
internal sealed record CheckedUser(uint Uid, IReadOnlySet<uint> Gids);

/// <summary>A rule of an ACL, by the ids of the target.</summary>
/// <param name="Kind"><c>u</c>, <c>g</c>, or <c>z</c> for everybody.</param>
internal sealed record MappedRule(char Kind, uint Id, string Flags)
{
    public bool AppliesTo(CheckedUser user) =>
        Kind switch
        {
            'u' => Id == user.Uid,
            'g' => Id != 0 && user.Gids.Contains(Id),
            _ => true,
        };
}

/// <summary>
/// Decides what CERN's EOS lets a user do in a directory or with a file, by the rules of its <c>open</c>. An id that
/// the map lacks matches nobody.
/// </summary>
/// <param name="Uid">The owner of the directory, or null if the map lacks her.</param>
/// <param name="Mode">The mode of the directory, after its mask.</param>
internal sealed partial record SourceRights(uint? Uid, uint? Gid, uint Mode)
{
    private const uint Read = 4,
        Write = 2,
        Enter = 1;

    private ImmutableHashSet<MappedRule> SystemRules { get; init; } = [];

    private ImmutableHashSet<MappedRule> UserRules { get; init; } = [];

    public IEnumerable<MappedRule> Rules => SystemRules.Concat(UserRules);

    [GeneratedRegex("[!+]?(wo|.)")]
    private static partial Regex Flag { get; }

    [GeneratedRegex("^[0-7]{1,10}$")]
    private static partial Regex Octal { get; }

    public static SourceRights Of(SyncEntry directory, OwnerMap owners)
    {
        var mask = directory.Attributes.GetValueOrDefault("sys.mask", "").Trim();
        var rights = new SourceRights(
            owners.FindUser($"{directory.Owner.Uid}"),
            owners.FindGroup($"{directory.Owner.Gid}"),
            Octal.IsMatch(mask) ? directory.Mode & Convert.ToUInt32(mask, 8) : directory.Mode
        );
        return rights.With(directory, owners);
    }

    /// <summary>Parses an ACL, without the rules for users and groups that the map lacks.</summary>
    public static IEnumerable<MappedRule> Parse(string acl, OwnerMap owners) =>
        from rule in acl.Split(',')
        let fields = rule.Split(':')
        let id = fields switch
        {
            ["z", _] => 0u,
            ["u", var user, _] => owners.FindUser(user),
            ["g", var gid, _] => owners.FindGroup(gid),
            ["egroup", var name, _] => owners.FindEgroup(name),
            _ => null,
        }
        where id is not null
        select new MappedRule(fields[0] == "egroup" ? 'g' : fields[0][0], id.Value, fields[^1]);

    /// <summary>Adds the rules of an entry. Its <c>user.acl</c> replaces that of its directory.</summary>
    public SourceRights With(SyncEntry entry, OwnerMap owners)
    {
        var evaluates = entry.Attributes.ContainsKey("sys.eval.useracl");
        return this with
        {
            SystemRules = SystemRules.Union(RulesOf(AttributeKeys.SysAcl)).Union(RulesOf(AttributeKeys.OwnerAcl)),
            UserRules =
                !entry.Attributes.ContainsKey(AttributeKeys.UserAcl) ? UserRules
                : evaluates ? [.. RulesOf(AttributeKeys.UserAcl)]
                : [],
        };

        IEnumerable<MappedRule> RulesOf(string key) => Parse(entry.Attributes.GetValueOrDefault(key, ""), owners);
    }

    /// <summary>Checks whether the user owns the directory, or has a rule that is not for everybody.</summary>
    public bool Names(CheckedUser user) =>
        user.Uid == Uid || Rules.Any(rule => rule.Kind != 'z' && rule.AppliesTo(user));

    public bool MayEnter(CheckedUser user) =>
        !Has(user, "!x") && (Has(user, "x", "r", "w", "wo") || HasBits(user, Enter));

    public bool MayRead(CheckedUser user) => !Has(user, "!r", "!x") && (Has(user, "r") || HasBits(user, Read | Enter));

    public bool MayCreate(CheckedUser user) =>
        !Has(user, "!w", "!x", "i") && (Has(user, "w", "wo") || HasBits(user, Write | Enter));

    public bool MayUpdate(CheckedUser user)
    {
        var isWriteOnce = Has(user, "wo") && !Has(user, "w");
        return MayCreate(user) && (Has(user, "+u") || !(isWriteOnce || Has(user, "!u")));
    }

    private bool Has(CheckedUser user, params string[] flags) =>
        Rules.Any(rule => rule.AppliesTo(user) && Flag.Matches(rule.Flags).Any(flag => flags.Contains(flag.Value)));

    private bool HasBits(CheckedUser user, uint bits)
    {
        var shift =
            user.Uid == Uid ? 6
            : Gid is { } gid && user.Gids.Contains(gid) ? 3
            : 0;
        return ((Mode >> shift) & bits) == bits;
    }
}
