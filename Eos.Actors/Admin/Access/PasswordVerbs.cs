using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>password new|ls|rm</c> for HTTPS passwords. Users manage their own; root manages all.
/// </summary>
internal static class PasswordVerbs
{
    private const int MaxPerUser = 16;
    private const int MaxLabelLength = 64;
    private const int DigestLength = 64;

    public static readonly AdminVerb[] All =
    [
        new("password", "new", AdminRight.Everybody, f => ValidateCaller(f) ?? Create(f)),
        new("password", "ls", AdminRight.Everybody, f => ValidateCaller(f) ?? List(f)),
        new("password", "rm", AdminRight.Everybody, f => ValidateCaller(f) ?? Remove(f)),
    ];

    /// <summary>Requires a full login, so that a leaked token or password cannot gain lasting access.</summary>
    private static AdminVerdict? ValidateCaller(AdminFacts f) =>
        !f.Who.IsLoggedIn
            ? Refuse(Errno.NotPermitted, "managing passwords requires a full login; a token or password is not enough")
            : null;

    /// <summary>Stores a new password and replies with the user name.</summary>
    private static AdminVerdict Create(AdminFacts f)
    {
        if ((f.Has("user") ? f.Users.Uid(f.Option("user")) : f.Who.Uid) is not { } uid)
            return Refuse(Errno.Invalid, $"no such user: '{f.Option("user")}'");
        if (uid != f.Who.Uid && !f.Who.IsRoot)
            return Refuse(Errno.NotPermitted, "only root can create passwords for other users");
        if (f.Who.IsRoleOfUser)
            return CredentialRules.RejectInAssumedRole("password");
        if (uid is 0 or VirtualIdentity.NobodyId)
            return Refuse(Errno.Invalid, "the users root and nobody cannot have passwords; specify a user with --user");
        var label = f.Word(0);
        if (label.Length is 0 or > MaxLabelLength || label.Any(char.IsControl))
            return Refuse(Errno.Invalid, $"a label must be a single line of 1 to {MaxLabelLength} characters");

        var id = f.Option("id");
        var digest = f.Option("digest");
        if (
            id.Length != Passwords.IdLength
            || digest.Length != DigestLength
            || !(id + digest).All(char.IsAsciiHexDigit)
        )
            return Refuse(Errno.Invalid, "the request lacks a valid password id or digest");

        var name = f.Users.User(uid);
        var gid = uid == f.Who.Uid ? f.Who.Gid : f.Users.PrimaryGroupOf(uid);
        var row = new PasswordRow(uid, gid, digest, f.Now.Seconds, label);
        return Change(now => Add(now, id, row, CredentialRules.OriginOf(f, uid)), name);
    }

    private static Revision Add(InstanceState now, string id, PasswordRow row, string origin)
    {
        // A sync client's link names the id, so it can be granted again, also after a revocation.
        if (now[Lineage.RevokedSection, CredentialIds.Password + id] is not null)
            return Revision.Refuse(Errno.KeyExpired, "this password was revoked; start a new login in the client");
        if (PasswordRow.Parse(now[PasswordRow.Section, id] ?? "") is { } there)
            return there with { Made = row.Made } == row
                ? Revision.None
                : Revision.Refuse(Errno.Exists, $"a password with the id {id} already exists");
        return RowsOf(now, row.Uid).Count() >= MaxPerUser
            ? Revision.Refuse(Errno.QuotaExceeded, $"a user can have at most {MaxPerUser} passwords; remove one first")
            : CredentialRules.Record(
                Revision.Set(PasswordRow.Section, id, row.Write()),
                CredentialIds.Password + id,
                origin
            ) with
            {
                Note = $"add password {id} of uid {row.Uid}",
            };
    }

    private static AdminVerdict List(AdminFacts f) =>
        Rows(
            from one in f.Has("id") ? FindRow(f, f.Option("id")) : RowsOf(f.Instance, f.Who.IsRoot ? null : f.Who.Uid)
            let made = Instant.Epoch + TimeSpan.FromSeconds(one.Row.Made)
            let record = AdminRecord
                .Empty.Add("id", one.Id)
                .Add("user", f.Users.User(one.Row.Uid))
                .Add("made", InstanceRows.Date(made, "yyyy-MM-dd"))
                .Add("label", one.Row.Label)
            select CredentialVerbs.AddUse(record, CredentialUse.Of(CredentialIds.Password + one.Id, f.Instance))
        );

    private static IEnumerable<(string Id, PasswordRow Row)> FindRow(AdminFacts f, string id) =>
        PasswordRow.Parse(f.Instance[PasswordRow.Section, id] ?? "") is { } row
        && (f.Who.IsRoot || f.Who.Uid == row.Uid)
            ? [(id, row)]
            : [];

    private static AdminVerdict Remove(AdminFacts f) =>
        Change(
            now =>
                PasswordRow.Parse(now[PasswordRow.Section, f.Word(0)] ?? "") is { } row
                && (f.Who.IsRoot || f.Who.Uid == row.Uid)
                    ? CredentialRules.Remove(Revision.None, now, CredentialIds.Password + f.Word(0), f.Now) with
                    {
                        Note = $"remove password {f.Word(0)}",
                    }
                    : Revision.Refuse(Errno.NoEntry, $"you have no password with the id '{f.Word(0)}'"),
            $"success: removed password {f.Word(0)}"
        );

    /// <param name="uid">The user whose passwords to return, or null for all.</param>
    internal static IEnumerable<(string Id, PasswordRow Row)> RowsOf(InstanceState state, uint? uid) =>
        from id in uid is { } user
            ? CredentialTable.Of(state).PasswordIds[user]
            : state.Section(PasswordRow.Section).Keys
        let row = PasswordRow.Parse(state[PasswordRow.Section, id]!)
        where row is not null
        select (id, row);
}
