using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>user credentials|revoke|logout|end-session</c>. Users manage their own credentials; root and sudoers
/// manage all.
/// </summary>
internal static class CredentialVerbs
{
    /// <summary>The max number of revocations per user. Each keeps a row until <c>revoke --all</c>.</summary>
    public const int MaxRevoked = 500;

    /// <summary>A listed credential. Times are in Unix seconds; 0 means unknown or never.</summary>
    internal sealed record Credential(string Id, long Created, long Expires, string Label)
    {
        /// <summary>For a token, the credentials from which it was derived; see <see cref="Lineage"/>.</summary>
        public string TokenLineage { get; init; } = "";

        /// <summary>The last use, or null if <see cref="CredentialUse.Of"/> has it.</summary>
        public CredentialUse? LastUse { get; init; }
    }

    public static readonly AdminVerb[] All =
    [
        new("user", "credentials", AdminRight.Everybody, f =>
            ForUser(f, f.Word(0), (_, all) => Rows(all.Select(one => RecordOf(one, f.Instance))))
        ),
        new("user", "revoke", AdminRight.Everybody, f => ForUser(f, f.Word(0), (uid, all) => Revoke(f, uid, all))),
        new("user", "logout", AdminRight.Everybody, LogOut),
        new("user", "end-session", AdminRight.Everybody, f => ForUser(f, f.Word(0), (_, all) => EndSession(f, all))),
    ];

    /// <summary>Reads all currently valid credentials of a user.</summary>
    public static AdminVerdict Read(AdminFacts f, uint uid, Func<ImmutableArray<Credential>, AdminVerdict> decide) =>
        Look(IssuedToken.RowsOf(uid), tokens =>
            decide([
                .. OfAccount(f.Users.Accounts.User(uid)),
                .. Stored(f, uid),
                .. from key in StoredAccessKey.OwnedBy(f.Instance, uid)
                select new Credential(
                    CredentialIds.AccessKey + key.Id,
                    key.Made,
                    key.Scope.Expires,
                    $"{key.Scope with { Expires = 0 }}"
                )
                {
                    LastUse = key.LastUseIn(f.Instance),
                },
                .. from token in tokens.Select(IssuedToken.Parse)
                where token.IsValid(f.TokenSigners(), f.Instance, f.Now)
                select new Credential(token.Id, token.Created, token.Expires, token.Label)
                {
                    TokenLineage = token.Lineage,
                    LastUse = token.LastUse,
                },
            ])
        );

    /// <summary>Names the credentials that end with the one that <c>user revoke --id</c> would revoke.</summary>
    public static AdminVerdict PreviewRevocation(AdminFacts f) => ForUser(f, f.Word(0), (uid, all) =>
        {
            var derived = NameDerived(f, all, f.Option("id"));
            string[] lines = derived.Count > 0 ? [$"this also revokes {string.Join(", ", derived)}"] : [];
            lines = [.. lines, .. AffectedKeys.NameSurvivors(f, uid, f.Option("id"))];
            return Rows([PreviewRecord.Of(lines, isHarmful: lines.Length > 0)], lines);
        });

    /// <summary>
    /// Returns the change that revokes all credentials of a user, including the password and invitation.
    /// </summary>
    public static Revision RevokeAll(InstanceState now, uint uid, IEnumerable<Credential> all, Instant time)
    {
        // A token has no row in the configuration, and a user may have very many.
        var stored = all.Select(one => one.Id)
            .Where(id => !id.StartsWith(CredentialIds.Token, StringComparison.Ordinal));
        var revision = CredentialRules.RevokeAll(now, uid, stored, time);
        return AccountTable.Of(now).User(uid) is { } user
            ? AccountTable.Store(revision, user.WithoutCredentials())
            : revision;
    }

    private static AdminVerdict ForUser(
        AdminFacts f,
        string name,
        Func<uint, ImmutableArray<Credential>, AdminVerdict> decide
    )
    {
        if (!f.Who.IsLoggedIn)
            return Refuse(
                Errno.NotPermitted,
                "managing credentials requires a full login; a token or password is not enough"
            );
        if ((name.Length > 0 ? f.Users.Uid(name) : f.Who.Uid) is not { } uid)
            return Refuse(Errno.NoEntry, $"no such user: '{name}'");
        return uid == f.Who.Uid || f.Who.IsSudoer
            ? Read(f, uid, all => decide(uid, all))
            : Refuse(Errno.NotPermitted, "only root and sudoers can manage the credentials of other users");
    }

    /// <summary>Names what was created with a credential, also for other users. Many tokens are only counted.</summary>
    private static List<string> NameDerived(AdminFacts f, ImmutableArray<Credential> all, string id)
    {
        const int maxNamedTokens = 20;
        var labels = all.ToLookup(one => one.Id, one => one.Label);
        var tokens = all.Where(one => one.Id != id && Lineage.Ids(one.TokenLineage).Contains(id)).ToList();
        var names = CredentialTable
            .Of(f.Instance)
            .Derived[id]
            .Where(other =>
                labels.Contains(other) || !other.StartsWith(CredentialIds.Console, StringComparison.Ordinal)
            )
            .Concat(tokens.Take(maxNamedTokens).Select(token => token.Id))
            .Select(other => labels[other].FirstOrDefault() is [_, ..] label ? $"{other} ({label})" : other)
            .ToList();
        if (tokens.Count > maxNamedTokens)
            names.Add($"{tokens.Count - maxNamedTokens} more tokens");
        return names;
    }

    private static Credential OfSession(AdminFacts f, string id, ConsoleSession session)
    {
        var own = ConsoleSession.FamilyOf(ConsoleSession.IdOf(f.Request.Head.Claim.Login));
        var label = ConsoleSession.FamilyOf(id) == own ? "this browser" : "browser";
        return new(ConsoleSession.CredentialOf(id), session.Ends - ConsoleSession.LifeSeconds, session.Ends, label);
    }

    private static IEnumerable<Credential> OfAccount(Account? user)
    {
        if (user is { PasswordHash.Length: > 0 })
            yield return new(user.PasswordId(), 0, 0, "the chosen password");
        if (user is { Subject.Length: > 0 })
            yield return new(user.SubjectId(), 0, 0, PlainText.OneLine(user.Subject));
    }

    private static IEnumerable<Credential> Stored(AdminFacts f, uint uid) =>
        [
            .. from id in CredentialTable.Of(f.Instance).LoginIds[uid]
            let login = CredentialTable.Of(f.Instance).Logins[id]
            where login.Expires > f.Now.Seconds
            orderby login.Created
            select new Credential(CredentialIds.Login + id, login.Created, login.Expires, login.Label),
            .. ConsoleSession
                .In(f.Instance, CredentialTable.Of(f.Instance).SessionIds[uid])
                .Where(row => !row.Session.IsLoggedOut && row.Session.Ends > f.Now.Seconds)
                .Select(row => OfSession(f, row.Id, row.Session))
                .DistinctBy(one => one.Id),
            .. from one in PasswordVerbs.RowsOf(f.Instance, uid)
            let id = CredentialIds.Password + one.Id
            where Lineage.Validate(Lineage.OfStored(id, uid, f.Instance), f.Instance)?.Reason != ErrorReason.Revoked
            select new Credential(id, one.Row.Made, 0, one.Row.Label),
        ];

    private static AdminVerdict Revoke(AdminFacts f, uint uid, ImmutableArray<Credential> all)
    {
        var (name, id) = (f.Users.User(uid), f.Option("id"));
        if (f.Has("all") == f.Has("id"))
            return Refuse(Errno.Invalid, "specify either one credential with --id, or --all");
        if (f.Has("all"))
            return AffectedKeys.OfRevokedUser(
                f,
                uid,
                Change(
                    now => RevokeAll(now, uid, all, f.Now) with { Note = $"revoke all credentials of {name}" },
                    $"success: revoked all credentials of {name}"
                )
            );
        var derived = NameDerived(f, all, id);
        var named = derived.Count > 0 ? $", and with it {string.Join(", ", derived)}" : "";
        return AffectedKeys.OfRevokedCredential(f, uid, id, Change(RevokeOne, $"success: revoked {id}{named}"));

        Revision RevokeOne(InstanceState now)
        {
            if (!all.Any(one => one.Id == id))
                return Revision.Refuse(Errno.NoEntry, $"{name} has no credential '{id}'");
            if (CredentialTable.Of(now).RevokedIds[uid].Count() >= MaxRevoked)
                return Revision.Refuse(
                    Errno.QuotaExceeded,
                    $"{name} has reached the limit of {MaxRevoked} revoked credentials; use --all"
                );
            var revision = CredentialRules.Revoke(now, uid, id, f.Now) with { Note = $"revoke {id} of {name}" };
            return AccountTable.Of(now).User(uid) switch
            {
                { } user when id == user.PasswordId() => AccountTable.Store(revision, user with { PasswordHash = "" }),
                { } user when id == user.SubjectId() => AccountTable.Store(
                    revision,
                    user with
                    {
                        Subject = "",
                        Email = "",
                    }
                ),
                _ => revision,
            };
        }
    }

    /// <summary>Ends the caller's stored login. Keys and tokens that were created with it stay valid.</summary>
    private static AdminVerdict LogOut(AdminFacts f)
    {
        var id = CredentialIds.Login + LoginText.IdOf(f.Request.Head.Claim.Token);
        return f.Who.Proof == Proof.Login
            ? Change(
                now => CredentialRules.Drop(Revision.None with { Note = $"log out {id}" }, now, id, f.Now),
                "success: logged out"
            )
            : Refuse(Errno.Invalid, "cannot log out: these credentials were not created by 'eos login'");
    }

    /// <summary>Logs out a browser or a login. Keys and tokens that were created with it stay valid.</summary>
    private static AdminVerdict EndSession(AdminFacts f, ImmutableArray<Credential> all)
    {
        var id = f.Option("id");
        var isSession =
            id.StartsWith(CredentialIds.Console, StringComparison.Ordinal)
            || id.StartsWith(CredentialIds.Login, StringComparison.Ordinal);
        return isSession && all.Any(one => one.Id == id)
            ? Change(
                now => CredentialRules.Drop(Revision.None with { Note = $"log out {id}" }, now, id, f.Now),
                "success: logged out"
            )
            : Refuse(Errno.NoEntry, $"there is no session or login '{PlainText.OneLine(id)}'");
    }

    /// <summary>Adds the time of a use in UTC, and its address.</summary>
    public static AdminRecord AddUse(AdminRecord record, CredentialUse use) =>
        record
            .Add("used", use.Time == 0 ? "-" : $"{DateTimeOffset.FromUnixTimeSeconds(use.Time):yyyy-MM-dd'T'HH':'mm}Z")
            .Add("from", use.Host.Length == 0 ? "-" : use.Host);

    private static AdminRecord RecordOf(Credential one, InstanceState instance)
    {
        var record = AdminRecord
            .Empty.Add("id", one.Id)
            .Add("created", DateOf(one.Created))
            .Add("expires", DateOf(one.Expires))
            .Add("label", one.Label);
        var lineage = instance[Lineage.OriginSection, one.Id] ?? one.TokenLineage;
        return AddUse(record, one.LastUse ?? CredentialUse.Of(one.Id, instance))
            .Add("origin", Lineage.FindParent(lineage, one.Id) ?? "-");
    }

    private static string DateOf(long seconds) =>
        seconds == 0 ? "-" : InstanceRows.Date(Instant.Epoch + TimeSpan.FromSeconds(seconds), "yyyy-MM-dd");
}
