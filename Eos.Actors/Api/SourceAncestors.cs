using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// The directories above a tree that is copied without them. The top of the copy takes over their restrictions, and
/// so protects everything below it as they did.
/// </summary>
internal sealed class SourceAncestors(IReadOnlyCollection<DirectoryAccess> ancestors)
{
    private readonly List<DirectoryAccess> _closed = [.. ancestors.Where(one => !one.AdmitsAll)];

    /// <summary>The rules by which the EOS ACLs of the directories deny entry.</summary>
    private IEnumerable<SubjectRule> Denials =>
        ancestors
            .SelectMany(one => one.Rules)
            .Where(rule => rule.DeniesEntry)
            .Select(rule => rule with { Flags = "!x" })
            .Distinct();

    /// <summary>Whether an ACL or a bucket policy has a denial, which a mode cannot express.</summary>
    public bool HasDenials => Denials.Any() || ancestors.Any(one => one.HasBucketDenials);

    /// <summary>Removes the permissions of all who may be kept out above.</summary>
    public DirectoryAccess Narrow(DirectoryAccess top) => Narrow(top, null, []) with { Owner = OwnerOf(top) };

    /// <summary>
    /// Returns the owner of the top's copy, who is root if its owner may be kept out above. Her only known group is
    /// that of the top.
    /// </summary>
    public Owner OwnerOf(DirectoryAccess top) =>
        Admit($"u:{top.Owner.Uid}", _ => [top.Owner.Gid]) ? top.Owner : top.Owner with { Uid = 0 };

    /// <summary>
    /// Narrows the top by known memberships. An owner who is kept out is replaced by root. Those who are admitted above
    /// and had access only as other users get entries in the POSIX ACL.
    /// </summary>
    public DirectoryAccess Narrow(DirectoryAccess top, Func<uint, ImmutableArray<uint>> groupsOf)
    {
        var narrowed = Narrow(top, groupsOf, FindAdmittedOthers(top, groupsOf));
        return Admit($"u:{top.Owner.Uid}", groupsOf) ? narrowed : narrowed with { Owner = top.Owner with { Uid = 0 } };
    }

    /// <summary>Returns the entries of the group class, with the mask applied.</summary>
    private static List<PosixAclEntry> EntriesOf(DirectoryAccess top)
    {
        var mask = (top.Mode >> 3) & ModeAccess.All;
        return
        [
            .. from entry in PosixAcl.Of(top.Attributes, top.Mode)?.Entries ?? [new('g', null, mask)]
            where entry.Tag == 'g' || entry.Id is not null
            select entry with
            {
                Bits = entry.Bits & mask,
            },
        ];
    }

    private static string SubjectOf(PosixAclEntry entry, DirectoryAccess top) =>
        $"{entry.Tag}:{entry.Id ?? top.Owner.Gid}";

    private static DirectoryAccess WithRules(DirectoryAccess top, string key, IEnumerable<SubjectRule> rules) =>
        top with
        {
            Attributes = string.Join(',', rules.Where(rule => rule.Flags.Length > 0)) is { Length: > 0 } text
                ? top.Attributes.SetItem(key, text)
                : top.Attributes.Remove(key),
        };

    private bool Admit(string subject, Func<uint, ImmutableArray<uint>>? groupsOf) =>
        _closed.TrueForAll(one => one.Admits(subject, groupsOf));

    private DirectoryAccess Narrow(
        DirectoryAccess top,
        Func<uint, ImmutableArray<uint>>? groupsOf,
        List<PosixAclEntry> added
    )
    {
        if (_closed.Count > 0)
            top = NarrowAcls(NarrowMode(top, groupsOf, added), groupsOf);

        var missing = Denials
            .Where(denial => !top.Rules.Any(own => own.Subject == denial.Subject && own.DeniesEntry))
            .ToList();
        var rules = SubjectRule.Parse(top.Attributes.GetValueOrDefault(AttributeKeys.SysAcl, ""));
        return missing.Count == 0 ? top : WithRules(top, AttributeKeys.SysAcl, rules.Concat(missing));
    }

    private DirectoryAccess NarrowMode(
        DirectoryAccess top,
        Func<uint, ImmutableArray<uint>>? groupsOf,
        List<PosixAclEntry> added
    )
    {
        var before = EntriesOf(top);
        var kept = before.ConvertAll(entry => Admit(SubjectOf(entry, top), groupsOf) ? entry : entry with { Bits = 0 });
        if (kept.SequenceEqual(before) && added.Count == 0)
            return top with { Mode = top.Mode & ~Modes.OthersBits };

        var acl = PosixAcl.Of(kept.Concat(added));
        var mask = acl.Entries.Aggregate(0u, (all, entry) => all | entry.Bits);
        return top with
        {
            Mode = (top.Mode & ~Modes.GroupAndOthers) | (mask << 3),
            Attributes = acl.IsExtended
                ? top.Attributes.SetItem(PosixAcl.AccessKey, acl.StoredText)
                : top.Attributes.Remove(PosixAcl.AccessKey),
        };
    }

    private DirectoryAccess NarrowAcls(DirectoryAccess top, Func<uint, ImmutableArray<uint>>? groupsOf) =>
        top.AclKeys.Aggregate(top, (narrowed, key) =>
            WithRules(
                narrowed,
                key,
                SubjectRule
                    .Parse(top.Attributes[key])
                    .Select(rule => Admit(rule.Subject, groupsOf) ? rule : rule.WithoutGrants())
            )
        );

    /// <summary>Returns entries for the admitted users and groups that had access only as other users.</summary>
    private List<PosixAclEntry> FindAdmittedOthers(DirectoryAccess top, Func<uint, ImmutableArray<uint>> groupsOf)
    {
        var entries = EntriesOf(top);
        var groups = entries.FindAll(entry => entry.Tag == 'g');
        var open = groups
            .Where(entry => Admit(SubjectOf(entry, top), groupsOf))
            .Select(entry => entry.Id ?? top.Owner.Gid)
            .ToList();

        // A member of a group can be in any other group too, and must gain nothing.
        var ofAnybody = groups.Aggregate(top.Mode & ModeAccess.All, (all, entry) => all & entry.Bits);
        return
        [
            .. from subject in _closed.SelectMany(one => one.Subjects).Except(top.Subjects)
            where Admit(subject, groupsOf)
            let bits = DirectoryAccess.IdOf(subject) switch
            {
                ('g', > 0) => ofAnybody,
                ('u', var uid) when !groupsOf(uid).Any(open.Contains) => top.ByMode.BitsOf(new(uid, groupsOf(uid), [])),
                _ => 0u,
            }
            where bits != 0
            select new PosixAclEntry(subject[0], DirectoryAccess.IdOf(subject)!.Value.Id, bits),
        ];
    }
}
