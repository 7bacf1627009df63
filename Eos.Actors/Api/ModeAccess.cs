using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>The access that an entry's own mode and POSIX ACL give, in Eos or in any other filesystem.</summary>
internal sealed class ModeAccess
{
    /// <summary>The permissions, as in one digit of a mode.</summary>
    public const uint Read = 4,
        ReadAndEnter = 5,
        All = 7;

    private readonly Dictionary<(char Tag, uint Id), uint> _named = [];
    private readonly uint _others;

    public ModeAccess(Owner owner, uint mode, IReadOnlyDictionary<string, string>? attributes = null)
    {
        var mask = (mode >> 3) & All;
        var acl = (attributes is null ? null : PosixAcl.Of(attributes, mode))?.Entries ?? [new('g', null, mask)];
        foreach (var one in acl.Where(one => one.Tag == 'g' || one.Id is not null))
        {
            var who = (one.Tag, one.Id ?? owner.Gid);
            _named[who] = _named.GetValueOrDefault(who) | (one.Bits & mask);
        }

        // The owner can change the mode.
        _named[('u', owner.Uid)] = _named[('u', 0)] = All;
        _others = mode & All;
    }

    /// <summary>Returns the mode for the copy of a closed entry. Its group keeps access if nobody gains any.</summary>
    /// <param name="gid">The group of the copy.</param>
    /// <param name="defaultAcl">The default ACL of the copy's directory, or null if that has none.</param>
    public static uint ModeOfCopy(
        Owner owner,
        uint mode,
        IReadOnlyDictionary<string, string>? attributes,
        uint gid,
        string? defaultAcl = null
    )
    {
        mode &= Modes.OwnerBits | Modes.GroupBits;
        var (source, creator) = (new ModeAccess(owner, mode, attributes), owner with { Gid = gid });
        var inherited = new Dictionary<string, string>();
        if (PosixAcl.Parse(defaultAcl ?? "") is { IsExtended: true } acl)
            inherited[PosixAcl.AccessKey] = acl.StoredText;
        ModeAccess[] copies = [new(creator, mode), new(creator, mode, inherited)];
        return copies.All(copy => copy.IsWithin(source)) ? mode : mode & Modes.OwnerBits;
    }

    /// <summary>Checks that this entry gives nobody any of the permissions that another withholds.</summary>
    public bool IsWithin(ModeAccess outer, uint permissions = All) =>
        (_others == outer._others && _named.SequenceEqual(outer._named))
        || !new ModeComparison().FindGains(this, [outer], [permissions & 4, permissions & 2, permissions & 1]).Any();

    public IEnumerable<uint> IdsOf(char tag) => _named.Keys.Where(who => who.Tag == tag).Select(who => who.Id);

    public uint BitsOf(TrialUser probe)
    {
        if (_named.TryGetValue(('u', probe.Uid), out var own))
            return own;
        var groups = probe.Gids.Where(gid => _named.ContainsKey(('g', gid))).ToList();
        return groups.Count == 0 ? _others : groups.Aggregate(0u, (all, gid) => all | _named[('g', gid)]);
    }
}

/// <summary>Compares modes and POSIX ACLs without knowing who is in which group. An action is a mode's bit.</summary>
internal sealed class ModeComparison : AccessComparison<ModeAccess, uint>
{
    private const uint UnnamedUser = TrialUser.Stranger - 1;

    protected override Subjects FindSubjects(ModeAccess[] sites) =>
        new(
            [.. sites.SelectMany(site => site.IdsOf('u')).Distinct(), UnnamedUser],
            [.. sites.SelectMany(site => site.IdsOf('g')).Distinct()],
            [],
            []
        );

    /// <summary>Two groups show every gain: one that admits the user now, and one that excluded the user.</summary>
    protected override IEnumerable<TrialUser> WithGroups(uint uid, ImmutableArray<uint> gids) =>
        (
            from first in gids
            from second in gids
            where first <= second
            select new TrialUser(uid, [first, second], [])
        ).Append(new(uid, [], []));

    protected override bool Allows(ModeAccess site, TrialUser probe, uint action, bool withChmod) =>
        (site.BitsOf(probe) & action) != 0;
}
