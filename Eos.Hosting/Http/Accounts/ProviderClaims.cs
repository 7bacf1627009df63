using System.Buffers.Text;
using System.Collections.Immutable;
using System.Text.Json;
using Eos.Admin;
using Eos.Identity;

namespace Eos.Host.Http;

/// <summary>
/// Reads a person's names and groups from the provider's JSON. Providers send them in the ID token, at the UserInfo
/// endpoint, or in both. ASP.NET Core's claims cannot tell an empty list of groups from a missing one.
/// </summary>
internal static class ProviderClaims
{
    /// <summary>The max characters of all groups, which must fit into a request.</summary>
    public const int MaxGroupsLength = 60_000;

    private const int MaxNameLength = 255;

    /// <summary>Returns the identity that the provider has authenticated.</summary>
    /// <exception cref="Kernel.EosException">EACCES: the claims have no valid subject.</exception>
    public static SignOnClaims IdentityOf(string issuer, Func<string, string?> claim) =>
        claim("sub") is { Length: > 0 and <= 255 } subject
            ? new(
                $"{issuer}#{subject}",
                bool.TryParse(claim("email_verified"), out var isVerified) && isVerified ? claim("email") ?? "" : ""
            )
            : throw SingleSignOn.Failed("the provider did not return a valid subject");

    /// <summary>Adds the names and groups from those documents that are about the identity's subject.</summary>
    public static SignOnClaims WithProfile(SignOnClaims identity, OidcSettings settings, params JsonElement[] documents)
    {
        var own = Array.FindAll(documents, one => $"{settings.Issuer}#{TextOf(one, "sub")}" == identity.Subject);
        var lists = own.Select(one => GroupsIn(one, settings.GroupsClaim)).OfType<string[]>().ToList();
        var groups = lists.SelectMany(list => list).Distinct().ToImmutableArray();
        var problem = GroupsProblem.None;
        if (groups.Sum(group => group.Length + 1) > MaxGroupsLength)
            problem = GroupsProblem.TooLong;
        else if (groups.IsEmpty && own.Any(one => OmitsGroups(one, settings.GroupsClaim)))
            problem = GroupsProblem.Omitted;
        return identity with
        {
            UserName = NameOf("preferred_username"),
            FullName = NameOf("name"),
            Groups = lists.Count > 0 && problem == GroupsProblem.None ? groups : null,
            GroupsClaim = settings.GroupsClaim,
            Problem = problem,
        };

        string NameOf(string claim) =>
            own.Select(one => TextOf(one, claim)).FirstOrDefault(text => text is { Length: > 0 and <= MaxNameLength })
            ?? "";
    }

    /// <summary>Returns the identity in an ID token, marked so that it is only recorded and gets no login.</summary>
    public static SignOnClaims WithoutUserInfo(string issuer, JsonElement idToken) =>
        IdentityOf(issuer, name => TextOf(idToken, name)) with
        {
            Problem = GroupsProblem.UserInfoFailed,
        };

    /// <summary>Returns a claim as text, or null if it is missing.</summary>
    public static string? TextOf(JsonElement document, string claim) => Find(document, claim)?.ToString();

    /// <summary>
    /// Returns the claims of a signed token, or an undefined element if it is missing or malformed. The signature is
    /// not checked, so the token must have come straight from one of the provider's endpoints.
    /// </summary>
    public static JsonElement PayloadOf(string? token)
    {
        try
        {
            return token?.Split('.') is [_, var payload, _]
                ? JsonSerializer.Deserialize<JsonElement>(Base64Url.DecodeFromChars(payload))
                : default;
        }
        catch (Exception e) when (e is FormatException or JsonException)
        {
            return default;
        }
    }

    /// <summary>Checks for a distributed claim, or for the flag that Entra sends in its place.</summary>
    private static bool OmitsGroups(JsonElement document, string claim) =>
        (
            Find(document, "_claim_names") is { } names
            && (Find(names, claim) ?? Find(names, claim.Split('.')[0])) is not null
        ) || (claim == "groups" && bool.TryParse(TextOf(document, "hasgroups"), out var hasGroups) && hasGroups);

    /// <summary>Returns null if the claim is missing. Some providers send a single group without a list.</summary>
    private static string[]? GroupsIn(JsonElement document, string claim) =>
        Find(document, claim) switch
        {
            { ValueKind: JsonValueKind.Array } list =>
            [
                .. list.EnumerateArray()
                    .Where(item => item.ValueKind is JsonValueKind.String or JsonValueKind.Number)
                    .Select(item => item.ToString()),
            ],
            { ValueKind: JsonValueKind.String } single => [single.ToString()],
            _ => null,
        };

    /// <summary>Finds a claim by its name, such as <c>wlcg.groups</c>, or else by its path in nested objects.</summary>
    private static JsonElement? Find(JsonElement document, string claim)
    {
        if (document.ValueKind != JsonValueKind.Object)
            return null;
        if (document.TryGetProperty(claim, out var value))
            return value;
        return claim.Split('.', 2) is [var outer, var rest] && document.TryGetProperty(outer, out var inner)
            ? Find(inner, rest)
            : null;
    }
}
