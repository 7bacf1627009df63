using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Eos.Api;
using Eos.Instance;

namespace Eos.Identity;

/// <summary>Maps the tokens of an external issuer to a user or team, for <c>AssumeRoleWithWebIdentity</c>.</summary>
/// <param name="Subject">The pattern that a token's subject must match.</param>
/// <param name="Made">The creation time in nanoseconds, which tells a rule from an earlier one of its name.</param>
internal sealed record TrustRule(string Name, string Issuer, string Audience, string Subject, long Made)
{
    public const string Section = AccountSections.TrustRule;

    /// <summary>The audience in the access tokens of all clients of a Keycloak realm.</summary>
    public const string KeycloakAudience = "account";

    private static readonly ConditionalWeakTable<string, TrustRule> Parsed = [];

    /// <summary>The uid of a user or of a team's keys, or null for the user who is bound to the subject.</summary>
    public uint? Uid { get; init; }

    /// <summary>The issuer's public keys as a JSON Web Key Set, or empty if they are fetched from the issuer.</summary>
    public string Keys { get; init; } = "";

    /// <summary>The limits of the rule's sessions, as <see cref="KeyScope.Write"/> formats them.</summary>
    public string Scope { get; init; } = "";

    /// <summary>Whether neither the audience nor the subject limits the rule to one client of Keycloak.</summary>
    [JsonIgnore]
    public bool TrustsAllClients => Audience == KeycloakAudience && (Uid is null || Subject.ContainsAny('*', '?'));

    public static IEnumerable<TrustRule> In(InstanceState state) => state.Section(Section).Values.Select(Parse);

    public static TrustRule? Find(InstanceState state, string name) =>
        state[Section, name] is { } row ? Parse(row) : null;

    /// <summary>Removes the rules that map to a user or team.</summary>
    public static Revision RemoveAllOf(Revision revision, InstanceState state, uint uid) =>
        In(state).Where(rule => rule.Uid == uid).Aggregate(revision, (all, rule) => all.And(Section, rule.Name, null));

    /// <summary>
    /// Ignores a final slash of the issuer, as discovery does. For bound users, the audience is the id of an
    /// application, which Keycloak's access tokens name only as their client.
    /// </summary>
    /// <param name="client">The token's claim <c>azp</c>, or empty.</param>
    public bool Matches(string issuer, IEnumerable<string> audiences, string client, string subject) =>
        issuer.TrimEnd('/') == Issuer.TrimEnd('/')
        && (audiences.Contains(Audience) || (Uid is null && client == Audience))
        && PolicyPattern.IsMatch(Subject, subject);

    /// <summary>Returns the user who is bound to a subject, with or without the issuer's final slash.</summary>
    public Account? FindBoundUser(AccountTable accounts, string subject) =>
        accounts.UserOfSubject($"{Issuer}#{subject}")
        ?? accounts.UserOfSubject($"{(Issuer.EndsWith('/') ? Issuer[..^1] : Issuer + '/')}#{subject}");

    public string Write() => JsonSerializer.Serialize(this, TrustRuleJson.Default.TrustRule);

    private static TrustRule Parse(string row) =>
        Parsed.GetValue(row, json => JsonSerializer.Deserialize(json, TrustRuleJson.Default.TrustRule)!);
}

[JsonSerializable(typeof(TrustRule))]
internal sealed partial class TrustRuleJson : JsonSerializerContext;
