using System.Collections.Immutable;
using Eos.Identity;

namespace Eos.Admin;

/// <summary>What the identity provider has stated about a person at a sign-on.</summary>
/// <param name="Subject"><c>ISSUER#SUBJECT</c>.</param>
/// <param name="VerifiedEmail">Empty if the provider has not verified an address.</param>
internal sealed record SignOnClaims(string Subject, string VerifiedEmail)
{
    /// <summary>The name that the provider proposes, or empty. It identifies nobody.</summary>
    public string UserName { get; init; } = "";

    public string FullName { get; init; } = "";

    /// <summary>The person's groups, or null if the claim is missing or has a <see cref="Problem"/>.</summary>
    public ImmutableArray<string>? Groups { get; init; }

    public GroupsProblem Problem { get; init; }

    /// <summary>The name of the claim in which the node expects the groups.</summary>
    public string GroupsClaim { get; init; } = "";

    public string GroupsSource => $"{Subject.Split('#')[0]} {GroupsClaim}";

    /// <summary>Reads the options of <c>login bind</c>.</summary>
    public static SignOnClaims From(AdminFacts f) =>
        new(f.Option("subject"), f.Option("email").ToLowerInvariant())
        {
            UserName = f.Option("name"),
            FullName = f.Option(FullNames.Key),
            GroupsClaim = f.Option("groups-claim"),
            Problem = Enum.TryParse<GroupsProblem>(f.Option("groups-problem"), out var problem) ? problem : default,
            Groups = f.Has("groups")
                ? ImmutableArray.Create(f.Option("groups").Split('\n', StringSplitOptions.RemoveEmptyEntries))
                : null,
        };

    /// <summary>Returns the options for <c>login bind</c>.</summary>
    public IEnumerable<(string Key, string Value)> ToOptions()
    {
        yield return ("subject", Subject);
        yield return ("email", VerifiedEmail);
        yield return ("name", UserName);
        yield return (FullNames.Key, FullName);
        yield return ("groups-claim", GroupsClaim);
        yield return ("groups-problem", $"{Problem}");
        if (Groups is { } groups)
            yield return ("groups", string.Join('\n', groups.Where(group => !group.Contains('\n'))));
    }

    /// <summary>
    /// Returns the person's groups, or null if they are unknown. Keycloak and Entra omit an empty list, so a missing
    /// claim is empty once the provider has sent that claim for anybody.
    /// </summary>
    public ImmutableArray<string>? GroupsIn(SignOnTable table) =>
        Groups is null && Problem == GroupsProblem.None && table.GroupsSource == GroupsSource
            ? ImmutableArray<string>.Empty
            : Groups;

    /// <summary>Checks whether the person is in an admitted group. Returns null if the groups are unknown.</summary>
    public bool? IsAdmittedBy(SignOnTable table) => GroupsIn(table)?.Intersect(table.Policy!.Groups).Any();
}
