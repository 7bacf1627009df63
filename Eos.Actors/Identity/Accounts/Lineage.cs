using System.Collections.Immutable;
using System.Globalization;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>The prefixes of credential ids, one for each kind.</summary>
internal static class CredentialIds
{
    /// <summary>`user:UID.N` stands for all credentials of a user. Revoking them all raises N.</summary>
    public const string User = "user:";

    public const string Account = "account:",
        SingleSignOn = "sso:",
        Login = "login:",
        Console = "console:",
        Password = "password:",
        AccessKey = "s3:",
        Token = "token:";
}

/// <summary>
/// The ids of the credentials that an identity was derived from, with blanks between. Tokens, macaroons and handles
/// carry theirs, and stored credentials have a row. An identity ends as soon as one of its ids is revoked. Pure.
/// </summary>
internal static class Lineage
{
    /// <summary>The lineage of each stored credential, by its id.</summary>
    public const string OriginSection = InstanceState.AccountPrefix + "origin";

    /// <summary>The uid by each revoked id, and N by `user:UID`.</summary>
    public const string RevokedSection = InstanceState.AccountPrefix + "revoked";

    public static readonly Refusal Disabled = new(Errno.AccessDenied, "the user is disabled or removed");

    public static readonly Refusal Revoked = new(
        Errno.AccessDenied,
        "this credential, or one that it was made with, is revoked"
    );

    public static ImmutableArray<string> Ids(string lineage) =>
        ImmutableArray.Create(lineage.Split(' ', StringSplitOptions.RemoveEmptyEntries));

    public static string Join(params IEnumerable<string> lineages) =>
        string.Join(' ', lineages.SelectMany(one => Ids(one)).Distinct());

    /// <summary>The id of a user's credentials as of now.</summary>
    public static string OfUser(uint uid, InstanceState instance) => OfUser(uid, GenerationOf(uid, instance));

    /// <summary>Generation 0 is that of credentials which do not record their lineage.</summary>
    public static string OfUser(uint uid, ulong generation = 0) => $"{CredentialIds.User}{uid}.{generation}";

    /// <summary>The lineage of what a caller creates for a user.</summary>
    public static string Derive(VirtualIdentity who, uint uid, InstanceState instance) =>
        Join(who.Lineage, OfUser(uid, instance));

    /// <summary>The lineage of who presents a stored credential.</summary>
    public static string OfStored(string id, uint uid, InstanceState instance) =>
        Join(instance[OriginSection, id] ?? OfUser(uid), id);

    public static ulong GenerationOf(uint uid, InstanceState instance) =>
        instance[RevokedSection, $"{CredentialIds.User}{uid}"] is { } text
            ? ulong.Parse(text, CultureInfo.InvariantCulture)
            : 0;

    /// <summary>Null: every credential in it still counts.</summary>
    public static Refusal? Validate(string lineage, InstanceState instance)
    {
        foreach (var id in Ids(lineage))
        {
            var uid = UserOf(id);
            if (uid is not null && AccountTable.Of(instance).IsDisabled(uid.Value))
                return Disabled;
            if (uid is null ? IsRevoked(id, instance) : id != OfUser(uid.Value, instance))
                return Revoked;
        }
        return null;
    }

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
