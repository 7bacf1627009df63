using System.Buffers.Text;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Eos.Fst;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>
/// Finds and revokes entitlements: the credentials, memberships and roles that the configuration stores. Each is known
/// by a digest, which changes with its secret or its limits. Pure.
/// </summary>
internal static class Entitlements
{
    private const int DigestBytes = 9;

    /// <summary>The sections whose rows have entitlements.</summary>
    private static readonly FrozenDictionary<string, Func<Row, Revision>> Rules = new Dictionary<
        string,
        Func<Row, Revision>
    >
    {
        [AccountSections.User] = RestrictUser,
        [AccountSections.Team] = RestrictTeam,
        [AccountSections.TeamLink] = RestrictLink,
        [AccountSections.Console] = RestrictSession,
        [VidBook.Section] = RestrictMapping,
        [AccountSections.TrustRule] = row => row.Keeps(row.Value) ? Revision.None : row.Removed,
        [AccountSections.AccessKey] = row =>
            row.Keeps(row.Value) ? Revision.None : StoredAccessKey.Remove(Revision.None, row.Key),
        [AccountSections.Password] = row => RestrictCredential(row, CredentialIds.Password, row.Value),
        [AccountSections.Login] = row =>
            RestrictCredential(row, CredentialIds.Login, AccountTable.ParseLogin(row.Value).Digest),
    }.ToFrozenDictionary();

    /// <summary>Returns the digests of all entitlements.</summary>
    public static IEnumerable<string> In(InstanceState state) =>
        RowsIn(state).SelectMany(row => Of(row.Section, row.Key, state[row.Section, row.Key]));

    /// <summary>Returns the rows that may have entitlements.</summary>
    public static IEnumerable<(string Section, string Key)> RowsIn(InstanceState state) =>
        Rules.Keys.SelectMany(section => state.Section(section).Keys, (section, key) => (section, key));

    /// <summary>Returns the digests of the entitlements in one row.</summary>
    public static List<string> Of(string section, string key, string? value)
    {
        List<string> digests = [];
        Revoke(section, key, value, digest =>
        {
            digests.Add(digest);
            return false;
        });
        return digests;
    }

    /// <summary>Returns the digests of the keys that sign tokens, links and temporary credentials.</summary>
    public static ImmutableArray<string> Of(CapabilityKeys? keys) =>
        [.. new[] { keys?.Current, keys?.Previous }.OfType<CapabilityKey>().Select(DigestOf)];

    public static string DigestOf(CapabilityKey key) => DigestOf($"signing {Convert.ToHexString(key.Secret.AsSpan())}");

    /// <summary>Returns the change that ends the revoked entitlements of one row, and keeps its others.</summary>
    public static Revision Revoke(string section, string key, string? value, Predicate<string> isRevoked) =>
        value is not null && Rules.TryGetValue(section, out var restrict)
            ? restrict(new(section, key, value, isRevoked))
            : Revision.None;

    private static string DigestOf(string text) =>
        Base64Url.EncodeToString(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, DigestBytes));

    private static Revision RestrictCredential(Row row, string prefix, string secret) =>
        row.Keeps(secret) ? Revision.None : row.Removed.And(Lineage.OriginSection, prefix + row.Key, null);

    private static Revision RestrictSession(Row row)
    {
        if (ConsoleSession.Parse(row.Value) is not { IsLoggedOut: false } session || row.Keeps(session.Digest))
            return Revision.None;

        var end = Instant.Epoch + TimeSpan.FromSeconds(session.Ends);
        return Revision.Set(row.Section, row.Key, session.LogOut(end).Write());
    }

    private static Revision RestrictUser(Row row)
    {
        var user = AccountTable.ParseUser(row.Value);
        var kept = user with
        {
            PasswordHash = Keep(user.PasswordHash, $"password {user.PasswordHash}"),
            Invitation = Keep(user.Invitation, $"invitation {user.Invitation}"),
            Email = Keep(user.Email, $"email {user.Email}"),
            Subject = Keep(user.Subject, user.SubjectId()),
        };
        return kept == user ? Revision.None : AccountTable.Store(Revision.None with { Note = user.Name }, kept);

        string Keep(string field, string entitlement) =>
            string.IsNullOrEmpty(field) || row.Keeps(entitlement) ? field : "";
    }

    /// <summary>The team itself is an entitlement, because its keys stop working when it is removed.</summary>
    private static Revision RestrictTeam(Row row)
    {
        var team = AccountTable.ParseTeam(row.Value);
        if (team.IsRemoved)
            return Revision.None;

        var kept = team with
        {
            IsRemoved = !row.Keeps("team"),
            Members = team.Members.RemoveAll(uid => !row.Keeps($"member {uid}")),
        };
        return kept == team ? Revision.None : AccountTable.Store(Revision.None with { Note = team.Name }, kept);
    }

    private static Revision RestrictLink(Row row)
    {
        if (!row.Keeps("link"))
            return row.Removed;

        var link = SignOnTable.ParseLink(row.Value);
        var kept = new TeamLink(
            link.Groups.RemoveAll(group => !row.Keeps($"group {group}")),
            link.Pinned.RemoveAll(uid => !row.Keeps($"member {uid}"))
        );
        return kept == link
            ? Revision.None
            : SignOnTable.Store(Revision.None, Digits.Parse<uint>(row.Key)!.Value, kept);
    }

    /// <summary>Rules that take an identity away are not entitlements, since their removal would add access.</summary>
    private static Revision RestrictMapping(Row row)
    {
        if (row is { Key: VidBook.AnonymousKey or VidBook.PublicBucketsKey, Value: "on" })
            return row.Keeps(row.Value) ? Revision.None : Revision.Set(row.Section, row.Key, "off");

        if (row.Key.Split(':') is [_, "uids" or "gids"])
        {
            var ids = row.Value.Split(',');
            var kept = Array.FindAll(ids, row.Keeps);
            if (kept.Length == ids.Length)
                return Revision.None;
            return kept.Length == 0 ? row.Removed : Revision.Set(row.Section, row.Key, string.Join(',', kept));
        }

        var isRole = row.Key.Split(':') is [_, "root"] && row.Value == "true";
        var isRule =
            row.Key.Contains(":\"", StringComparison.Ordinal)
            && Digits.Parse<uint>(row.Value) is not (VidBook.NotEnabled or VirtualIdentity.NobodyId);
        return (isRole || isRule) && !row.Keeps(row.Value) ? row.Removed : Revision.None;
    }

    private sealed record Row(string Section, string Key, string Value, Predicate<string> IsRevoked)
    {
        public Revision Removed => Revision.Remove(Section, Key);

        public bool Keeps(string entitlement) => !IsRevoked(DigestOf($"{Section}\n{Key}\n{entitlement}"));
    }
}
