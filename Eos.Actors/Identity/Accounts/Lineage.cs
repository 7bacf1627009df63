using System.Collections.Immutable;
using System.Globalization;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>The prefix of each kind of credential id.</summary>
internal static class CredentialIds
{
    /// <summary><c>user:UID.N</c> stands for all credentials of a user. Revoking them all increments N.</summary>
    public const string User = "user:";

    /// <summary>Precedes the user's id if one of the user's shares acts for her, which a suspension allows.</summary>
    public const string Share = "share-of-";

    public const string Account = "account:",
        SingleSignOn = "sso:",
        Login = "login:",
        Console = "console:",
        Password = "password:",
        AccessKey = "s3:",
        Token = "token:";

    /// <summary>The prefixes of the credentials with which others can be created.</summary>
    public static readonly ImmutableArray<string> OfParents = [Account, SingleSignOn, Login, Console, Password];
}

/// <summary>
/// Handles lineages: the space-separated ids of the credentials that an identity derives from. Revoking any of them
/// ends the identity. Tokens, macaroons and handles carry their lineage; stored credentials have a row. Pure.
/// </summary>
internal static class Lineage
{
    /// <summary>The section that maps the id of each stored credential to its lineage.</summary>
    public const string OriginSection = AccountSections.Origin;

    /// <summary>The section that maps each revoked id to its uid, and <c>user:UID</c> to its generation.</summary>
    public const string RevokedSection = AccountSections.Revoked;

    public static readonly Refusal Disabled = new(Errno.AccessDenied, "the user is disabled or removed")
    {
        Reason = ErrorReason.UserDisabled,
    };

    public static readonly Refusal Revoked = new(
        Errno.AccessDenied,
        "this credential, or one that it was made with, is revoked"
    )
    {
        Reason = ErrorReason.Revoked,
    };

    public static ImmutableArray<string> Ids(string lineage) =>
        ImmutableArray.Create(lineage.Split(' ', StringSplitOptions.RemoveEmptyEntries));

    public static string Join(params IEnumerable<string> lineages) =>
        string.Join(' ', lineages.SelectMany(one => Ids(one)).Distinct());

    /// <summary>Returns the id of the current generation of a user's credentials.</summary>
    public static string OfUser(uint uid, InstanceState instance) => OfUser(uid, GenerationOf(uid, instance));

    /// <summary>Returns the id of a generation. Credentials without a lineage belong to generation 0.</summary>
    public static string OfUser(uint uid, ulong generation = 0) => $"{CredentialIds.User}{uid}.{generation}";

    /// <summary>Returns the lineage of a credential that a caller creates for a user.</summary>
    public static string Derive(VirtualIdentity who, uint uid, InstanceState instance) =>
        Join(who.Lineage, OfUser(uid, instance));

    /// <summary>Returns the lineage of a caller that presents a stored credential.</summary>
    public static string OfStored(string id, uint uid, InstanceState instance) =>
        Join(instance[OriginSection, id] ?? OfUser(uid), id);

    public static ulong GenerationOf(uint uid, InstanceState instance) =>
        instance[RevokedSection, $"{CredentialIds.User}{uid}"] is { } text
            ? ulong.Parse(text, CultureInfo.InvariantCulture)
            : 0;

    /// <summary>Returns the lineage of a caller who acts as a user through one of her shares.</summary>
    public static string OfShare(uint owner, InstanceState instance) =>
        SuspensionRules.Check(owner, instance) is null
            ? OfUser(owner, instance)
            : CredentialIds.Share + OfUser(owner, instance);

    /// <summary>Returns an error if a user is disabled, removed or suspended, and so cannot use credentials.</summary>
    public static Refusal? CheckUser(uint uid, InstanceState instance) =>
        AccountTable.Of(instance).IsDisabled(uid) ? Disabled : SuspensionRules.Check(uid, instance);

    /// <summary>Returns an error if a credential in the lineage is revoked, or its user is locked out.</summary>
    public static Refusal? Validate(string lineage, InstanceState instance)
    {
        Refusal? suspended = null;
        foreach (var entry in Ids(lineage))
        {
            var isOfShare = entry.StartsWith(CredentialIds.Share, StringComparison.Ordinal);
            var id = isOfShare ? entry[CredentialIds.Share.Length..] : entry;
            var uid = UserOf(id);
            if (uid is not null && AccountTable.Of(instance).IsDisabled(uid.Value))
                return Disabled;
            if (uid is null ? IsRevoked(id, instance) : id != OfUser(uid.Value, instance))
                return Revoked;
            if (uid is not null && !isOfShare)
                suspended ??= SuspensionRules.Check(uid.Value, instance);
        }
        return suspended;
    }

    /// <summary>Returns the credential with which another was created, or null if its lineage names none.</summary>
    public static string? FindParent(string lineage, string id) =>
        Ids(lineage)
            .LastOrDefault(other => other != id && CredentialIds.OfParents.Contains(other[..(other.IndexOf(':') + 1)]));

    /// <summary>Returns the users whose credentials are in a lineage.</summary>
    public static IEnumerable<uint> UsersIn(string lineage) => Ids(lineage).Select(UserOf).OfType<uint>();

    private static uint? UserOf(string id) =>
        id.StartsWith(CredentialIds.User, StringComparison.Ordinal)
            ? uint.Parse(id.AsSpan()[CredentialIds.User.Length..id.IndexOf('.')], CultureInfo.InvariantCulture)
            : null;

    private static bool IsRevoked(string id, InstanceState instance) =>
        instance[RevokedSection, id] is not null
        || (
            id.StartsWith(CredentialIds.Password, StringComparison.Ordinal)
            && instance[PasswordRow.Section, id[CredentialIds.Password.Length..]] is null
        );
}
