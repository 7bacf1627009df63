using Eos.Identity;
using Eos.Instance;

namespace Eos.Admin;

/// <summary>Adds to the output of a command about a user or team the S3 keys that it affects.</summary>
internal static class AffectedKeys
{
    private const string Mark = "note: ";

    public static AdminVerdict OfDisabledUser(AdminFacts f, AdminVerdict change) =>
        f.Users.Accounts.User(f.Word(0)) is { } user
            ? WithNotes(change, [.. Stopped(IdsOf(f, user.Uid)), .. SeenBy(f, user.Uid, gid: null)])
            : change;

    /// <summary>The removal also ends the keys that the user has created for others.</summary>
    public static AdminVerdict OfRemovedUser(AdminFacts f, uint uid, AdminVerdict change)
    {
        var derived =
            from id in CredentialTable.Of(f.Instance).Derived[Lineage.OfUser(uid, f.Instance)]
            where id.StartsWith(CredentialIds.AccessKey, StringComparison.Ordinal)
            select id[CredentialIds.AccessKey.Length..];
        return WithNotes(
            change,
            [.. Stopped(IdsOf(f, uid).Union(derived)), .. RemovedRules(f, uid), .. SeenBy(f, uid, gid: null)]
        );
    }

    /// <summary>The keys of teams survive a revocation, although whoever had the credentials may know them.</summary>
    public static AdminVerdict OfRevokedUser(AdminFacts f, uint uid, AdminVerdict change) =>
        WithNotes(change, SeenBy(f, uid, gid: null));

    /// <inheritdoc cref="OfRevokedUser"/>
    public static AdminVerdict OfRevokedCredential(AdminFacts f, uint uid, string id, AdminVerdict change) =>
        WithNotes(change, NameSurvivors(f, uid, id).Select(text => Mark + text));

    /// <summary>Names the keys of teams that the holder of a credential may know. Only a login can show them.</summary>
    public static IEnumerable<string> NameSurvivors(AdminFacts f, uint uid, string id)
    {
        string[] limited = [CredentialIds.AccessKey, CredentialIds.Token, CredentialIds.Password];
        var ids = string.Join(", ", IdsSeenBy(f, uid, gid: null));
        return ids.Length == 0 || limited.Any(prefix => id.StartsWith(prefix, StringComparison.Ordinal))
            ? []
            : [$"these keys of teams stay valid until 'eos s3 key rotate' replaces their secrets: {ids}"];
    }

    public static AdminVerdict OfLeavers(AdminFacts f, IEnumerable<uint> uids, AdminVerdict change)
    {
        if (f.Users.Accounts.Team(f.Word(0)) is not { } team)
            return change;

        var notes = uids.Intersect(team.Members)
            .SelectMany(uid =>
                Note($"these S3 keys of {f.Users.User(uid)} stop working in the data of {team.Name}", IdsOf(f, uid))
                    .Concat(SeenBy(f, uid, team.Gid))
            );
        return WithNotes(change, notes);
    }

    /// <summary>Also removes the team's keys and trust rules, which a later team with its gid must not get.</summary>
    public static AdminVerdict OfRemovedTeam(AdminFacts f, AdminVerdict change)
    {
        if (f.Users.Accounts.Team(f.Word(0)) is not { KeyUid: { } uid } || change is not AdminVerdict.Alter alter)
            return change;
        return WithNotes(alter with { Revise = Revise }, [.. Stopped(IdsOf(f, uid)), .. RemovedRules(f, uid)]);

        Revision Revise(InstanceState now) =>
            CredentialTable
                .Of(now)
                .AccessKeyIds[uid]
                .Aggregate(TrustRule.RemoveAllOf(alter.Revise(now), now, uid), StoredAccessKey.Remove);
    }

    public static bool IsNote(string line) => line.StartsWith(Mark, StringComparison.Ordinal);

    private static IEnumerable<string> IdsOf(AdminFacts f, uint uid) =>
        CredentialTable.Of(f.Instance).AccessKeyIds[uid];

    private static IEnumerable<string> Stopped(IEnumerable<string> ids) => Note("these S3 keys stop working", ids);

    private static IEnumerable<string> RemovedRules(AdminFacts f, uint uid) =>
        Note(
            "these trust rules are removed",
            TrustRule.In(f.Instance).Where(rule => rule.Uid == uid).Select(rule => rule.Name)
        );

    /// <param name="gid">The team whose keys count, or null for all teams.</param>
    private static IEnumerable<string> SeenBy(AdminFacts f, uint uid, uint? gid) =>
        Note(
            $"{f.Users.User(uid)} has seen these keys of teams, whose secrets 'eos s3 key rotate' replaces",
            IdsSeenBy(f, uid, gid)
        );

    private static IEnumerable<string> IdsSeenBy(AdminFacts f, uint uid, uint? gid) =>
        from row in f.Instance.Section(AccountSections.AccessKeyViewers)
        where row.Value.Split(' ').Contains($"{uid}")
        where StoredAccessKey.Find(f.Instance, row.Key) is { } key && key.Gid == (gid ?? key.Gid)
        select row.Key;

    private static IEnumerable<string> Note(string text, IEnumerable<string> ids) =>
        ids.Any() ? [$"{Mark}{text}: {string.Join(", ", ids)}"] : [];

    private static AdminVerdict WithNotes(AdminVerdict change, IEnumerable<string> notes) =>
        change is AdminVerdict.Alter alter ? alter with { Lines = [.. alter.Lines, .. notes] } : change;
}
