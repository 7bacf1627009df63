using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Gives a team access to what comes into its directory. Every directory of a team has the set-group-ID bit, a default
/// ACL, and an ACL rule that lets the members issue tokens.
/// </summary>
internal static class TeamDirectory
{
    public static bool Is(DirectoryRecord directory) =>
        (directory.SetIds & SetIds.Group) != 0
        && directory.Attributes.ContainsKey(PosixAcl.DefaultKey)
        && RulesOf(directory).Any(rule => IsTeamRule(rule, directory.Owner.Gid));

    /// <summary>
    /// Returns the mode of a new entry. A mode that lets everybody read is that of a copy's source, and means no
    /// restriction for the team.
    /// </summary>
    public static uint? ModeOfNew(DirectoryRecord directory, uint? wanted) =>
        wanted is { } mode
        && (mode | (mode >> SetIds.UmaskShift)) is var unmasked
        && (unmasked & Modes.OthersRead) != 0
        && Is(directory)
            ? PrivateEntries.ForTeam(mode)
            : wanted;

    /// <summary>Returns the warning for an upload whose requested mode closes it to the team, or null.</summary>
    public static string? Warn(DirectoryRecord directory, OpenPlan plan) =>
        (plan.Import?.Mode ?? plan.Mode) is { } mode && PrivateEntries.IsPrivate(mode) && Is(directory)
            ? PrivateEntries.TeamWarning
            : null;

    /// <summary>
    /// Opens an entry to shares and, in a team's directory, to the team. A private entry changes only if its owner asks
    /// for that. Other users can hand over only what they may write. Safe to retry.
    /// </summary>
    public static Decision Open(DirectoryState s, PosixProtocol.OpenEntry c, Facts facts)
    {
        var (file, missing) = OwnershipRules.FindFileOrSelf(s, c);
        if (missing is not null)
            return c.Refuse(missing);

        var (self, entry) = (s.Self!, file is null ? null : s.Entries.Find(c.Name));
        var (mode, attributes) = file is null ? (self.Mode, self.Attributes) : (file.Mode, file.Attributes);
        var isPrivate = PrivateEntries.IsPrivate(mode, attributes);
        if (isPrivate ? !c.OpensPrivate : c.Team is null)
            return Decision.Answer(c.Done());
        if (
            c.Authorize(s, facts, EntryAction.ChangeMode, entry) is { } denied
            && (isPrivate || c.Authorize(s, facts, EntryAction.Touch.WithoutLocks, entry) is not null)
        )
            return c.Refuse(denied);

        var stamp = c.StampAt(facts);
        var marked = attributes.Clear().Add(PrivateEntries.InheritedKey, "1");
        return c.Team is { } team
            ? GiveToTeam(s, c, file, team, stamp)
            : Decision.Accept(new AttributesChanged(stamp, c.Name, marked, []), c.Done());
    }

    private static Decision GiveToTeam(
        DirectoryState s,
        PosixProtocol.OpenEntry c,
        FileRecord? file,
        uint team,
        Stamp stamp
    )
    {
        var self = s.Self!;
        var (owner, mode, setIds, attributes) = file is null
            ? (self.Owner, self.Mode, self.SetIds, self.Attributes)
            : (file.Owner, file.Mode, file.SetIds, file.Attributes);

        // The group bits of an entry with an ACL are its mask, which also limits the users that the ACL names.
        var newMode = attributes.ContainsKey(PosixAcl.AccessKey) ? mode : PrivateEntries.ForTeam(mode);
        var newOwner = owner with { Gid = team };
        var isGiven = (newOwner, newMode) == (owner, mode) && (file is not null || Is(self));
        if (isGiven && !PrivateEntries.IsPrivate(mode, attributes))
            return Decision.Answer(c.Done());

        var set = file is null ? AttributesFor(self, team) : attributes.Clear();
        ImmutableArray<IEvent> events =
        [
            new OwnerChanged(stamp, c.Name, newOwner),
            new ModeChanged(stamp, c.Name, newMode) { SetIds = file is null ? setIds | SetIds.Group : 0 },
            PrivateEntries.IsPrivate(PrivateEntries.WithoutMask(newMode, attributes))
                ? new AttributesChanged(stamp, c.Name, set.SetItem(PrivateEntries.InheritedKey, "1"), [])
                : new AttributesChanged(stamp, c.Name, set, [PrivateEntries.InheritedKey]),
        ];
        return new(events, c.Done(), file is null ? OwnershipRules.InformParent(s, c, newOwner, newMode) : []);
    }

    /// <summary>Returns the attributes that a directory needs to become a team's, instead of another team's.</summary>
    private static ImmutableSortedDictionary<string, string> AttributesFor(DirectoryRecord directory, uint team)
    {
        var rules = RulesOf(directory)
            .RemoveAll(rule => Is(directory) && rule == RuleFor(directory.Owner.Gid))
            .Remove(RuleFor(team))
            .Add(RuleFor(team));
        return directory
            .Attributes.Clear()
            .Add(PosixRules.Key, PosixRules.Posix)
            .Add(PosixAcl.DefaultKey, directory.Attributes.GetValueOrDefault(PosixAcl.DefaultKey, PosixAcl.OfTeam))
            .Add(EntryAcl.SysKey, AclText.Write(rules));
    }

    private static AclRule RuleFor(uint team) => new(AclSubject.Group, team, "", AclFlags.IssueTokens, 0, 0);

    private static bool IsTeamRule(AclRule rule, uint team) =>
        rule.IsAbout(RuleFor(team)) && rule.Grants.HasFlag(AclFlags.IssueTokens);

    private static ImmutableArray<AclRule> RulesOf(DirectoryRecord directory) =>
        AclText.Parse(directory.Attributes.GetValueOrDefault(EntryAcl.SysKey, ""), false).Rules;
}
