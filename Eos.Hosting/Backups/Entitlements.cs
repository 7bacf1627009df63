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
/// by a digest, which changes with its secret or its limits, and begins with the key of its row in
/// <see cref="UnrestoredRows"/>. The digest of anything that can be guessed needs the <see cref="DigestKey"/>. Pure.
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
            row.KeepsSecret(row.Value) ? Revision.None : StoredAccessKey.Remove(Revision.None, row.Key),
        [AccountSections.Password] = row => RestrictCredential(row, CredentialIds.Password, row.Value),
        [AccountSections.Login] = row =>
            RestrictCredential(row, CredentialIds.Login, AccountTable.ParseLogin(row.Value).Digest),
        [AccountSections.Unrestored] = RestrictUnrestored,
    }.ToFrozenDictionary();

    /// <summary>Returns the digests of all entitlements.</summary>
    public static IEnumerable<string> In(InstanceState state) =>
        RowsIn(state).SelectMany(row => Of(state, row.Section, row.Key, state[row.Section, row.Key]));

    /// <summary>Returns the rows that may have entitlements.</summary>
    public static IEnumerable<(string Section, string Key)> RowsIn(InstanceState state) =>
        Rules.Keys.SelectMany(section => state.Section(section).Keys, (section, key) => (section, key));

    /// <summary>Returns the digests of the entitlements in one row.</summary>
    public static List<string> Of(InstanceState state, string section, string key, string? value)
    {
        List<string> digests = [];
        Revoke(state, section, key, value, digest =>
        {
            digests.Add(digest);
            return false;
        });
        return digests;
    }

    /// <summary>Returns the digests of the keys that sign tokens, links and temporary credentials.</summary>
    public static ImmutableArray<string> Of(CapabilityKeys? keys) =>
        [.. new[] { keys?.Current, keys?.Previous }.OfType<CapabilityKey>().Select(DigestOf)];

    public static string DigestOf(CapabilityKey key) =>
        DigestOf(CapabilityKeyBook.Key, Convert.ToHexString(key.Secret.AsSpan()), key: "");

    /// <summary>Returns the change that ends the revoked entitlements of one row, and keeps its others.</summary>
    public static Revision Revoke(
        InstanceState state,
        string section,
        string key,
        string? value,
        Predicate<string> isRevoked
    ) =>
        value is not null && Rules.TryGetValue(section, out var restrict)
            ? restrict(new(section, key, value, DigestKey.In(state) ?? "", isRevoked))
            : Revision.None;

    private static string DigestOf(string row, string entitlement, string key)
    {
        var hash = HMACSHA256.HashData(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes($"{row}\n{entitlement}"));
        return UnrestoredRows.KeyOf(row) + Base64Url.EncodeToString(hash.AsSpan(0, DigestBytes));
    }

    private static Revision RestrictUnrestored(Row row)
    {
        var digests = row.Value.Split(' ');
        var kept = Array.FindAll(digests, digest => !row.IsRevoked(digest));
        if (kept.Length == digests.Length)
            return Revision.None;
        return kept.Length == 0 ? row.Removed : Revision.Set(row.Section, row.Key, string.Join(' ', kept));
    }

    private static Revision RestrictCredential(Row row, string prefix, string secret) =>
        row.KeepsSecret(secret) ? Revision.None : row.Removed.And(Lineage.OriginSection, prefix + row.Key, null);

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
            PasswordHash = KeepSecret(user.PasswordHash, "password"),
            Invitation = KeepSecret(user.Invitation, "invitation"),
            Email = KeepSecret(user.Email, "email"),
            Subject = string.IsNullOrEmpty(user.Subject) || row.Keeps(user.SubjectId()) ? user.Subject : "",
        };
        return kept == user ? Revision.None : AccountTable.Store(Revision.None with { Note = user.Name }, kept);

        string KeepSecret(string field, string name) =>
            string.IsNullOrEmpty(field) || row.KeepsSecret($"{name} {field}") ? field : "";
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

    private sealed record Row(string Section, string Key, string Value, string DigestKey, Predicate<string> IsRevoked)
    {
        private readonly string _name = InstanceRows.RowOf(Section, Key);

        public Revision Removed => Revision.Remove(Section, Key);

        /// <summary>Checks an entitlement that a backup without secrets has too, and must find without a key.</summary>
        public bool Keeps(string entitlement) =>
            UnrestoredRows.HasSecretName(_name)
                ? KeepsSecret(entitlement)
                : !IsRevoked(DigestOf(_name, entitlement, key: ""));

        public bool KeepsSecret(string entitlement) => !IsRevoked(DigestOf(_name, entitlement, DigestKey));
    }
}
