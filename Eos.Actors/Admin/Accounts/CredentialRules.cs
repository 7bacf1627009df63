using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Admin.AdminVerdict;

namespace Eos.Admin;

/// <summary>
/// Pure rules that record the origin of stored credentials, and revoke credentials together with those derived from
/// them.
/// </summary>
internal static class CredentialRules
{
    /// <summary>Returns the lineage for a new credential.</summary>
    public static string OriginOf(AdminFacts f, uint uid) => Lineage.Derive(f.Who, uid, f.Instance);

    public static AdminVerdict RejectInAssumedRole(string credential) =>
        Refuse(
            Errno.NotPermitted,
            $"only root can create a {credential} while acting as another user, because it would outlast the right to that role; run the command with sudo on a node"
        );

    public static Revision Record(Revision revision, string id, string origin) =>
        origin.Length == 0 ? revision : revision.And(Lineage.OriginSection, id, origin);

    /// <summary>Adds a login from the option <c>host</c> to a change, as the last use of credentials.</summary>
    public static Revision RecordLogin(Revision revision, AdminFacts f, params IEnumerable<string> ids)
    {
        var use = CredentialUse.At(f.Now, f.Option("host"), f.Format).Write();
        return f.Format >= Levels.SafeDefaultsFormat
            ? ids.Aggregate(revision, (all, id) => all.And(AccountSections.CredentialUse, id, use))
            : revision;
    }

    /// <summary>Removes the origin and the last use of a credential.</summary>
    public static Revision Forget(Revision revision, string id) =>
        revision.And(Lineage.OriginSection, id, null).And(AccountSections.CredentialUse, id, null);

    /// <summary>Removes a credential and all stored credentials that were derived from it.</summary>
    public static Revision Remove(Revision revision, InstanceState instance, string id, Instant now) =>
        CredentialTable
            .Of(instance)
            .Derived[id]
            .Append(id)
            .Aggregate(revision, (all, one) => Drop(all, instance, one, now));

    /// <summary>
    /// Revokes one credential. Its id is kept in the revocation list, because derived tokens are not stored.
    /// </summary>
    public static Revision Revoke(InstanceState instance, uint uid, string id, Instant now) =>
        Remove(
            id.StartsWith(CredentialIds.AccessKey, StringComparison.Ordinal)
                ? Revision.None
                : Revision.Set(Lineage.RevokedSection, id, $"{uid}"),
            instance,
            id,
            now
        );

    /// <summary>Revokes all credentials of a user and clears the user's now redundant revocation list.</summary>
    /// <param name="listed">The ids of the stored credentials, some of which may have no lineage.</param>
    public static Revision RevokeAll(InstanceState instance, uint uid, IEnumerable<string> listed, Instant now)
    {
        var next = $"{Lineage.GenerationOf(uid, instance) + 1}";
        var revision = CredentialTable
            .Of(instance)
            .RevokedIds[uid]
            .Aggregate(Revision.None, (all, id) => all.And(Lineage.RevokedSection, id, null))
            .And(Lineage.RevokedSection, $"{CredentialIds.User}{uid}", next);
        revision = listed.Aggregate(revision, (all, id) => Drop(all, instance, id, now));
        return Remove(revision, instance, Lineage.OfUser(uid, instance), now);
    }

    /// <summary>Logs out the console sessions that do not derive from a password or single sign-on.</summary>
    /// <param name="isAffected">Chooses the users by uid, or null for all.</param>
    public static Revision EndLinkedSessions(
        Revision revision,
        InstanceState instance,
        Instant now,
        Func<uint, bool>? isAffected = null
    ) =>
        ConsoleSession
            .In(instance)
            .Where(row => isAffected?.Invoke(row.Session.Uid) != false)
            .Select(row => ConsoleSession.CredentialOf(row.Id))
            .Where(id => !Lineage.Ids(instance[Lineage.OriginSection, id] ?? "").Any(IsOfAccount))
            .Aggregate(revision, (all, id) => Drop(all, instance, id, now));

    /// <summary>Removes the rows of one credential, but keeps the credentials derived from it.</summary>
    public static Revision Drop(Revision revision, InstanceState instance, string id, Instant now)
    {
        var colon = id.IndexOf(':') + 1;
        revision = Forget(revision, id);
        return id[..colon] switch
        {
            CredentialIds.Password => revision.And(PasswordRow.Section, id[colon..], null),
            CredentialIds.Login => revision.And(AccountTable.LoginSection, id[colon..], null),
            CredentialIds.AccessKey => StoredAccessKey.Remove(revision, id[colon..]),
            CredentialIds.Console => ConsoleSession
                .In(instance, CredentialTable.Of(instance).Families[id])
                .Where(row => !row.Session.IsLoggedOut)
                .Aggregate(revision, (all, row) =>
                    all.And(ConsoleSession.Section, row.Id, row.Session.LogOut(now).Write())
                ),
            _ => revision,
        };
    }

    private static bool IsOfAccount(string id) =>
        id.StartsWith(CredentialIds.Account, StringComparison.Ordinal)
        || id.StartsWith(CredentialIds.SingleSignOn, StringComparison.Ordinal);
}
