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

    /// <summary>The person's groups, or null if the provider has sent no such claim.</summary>
    public ImmutableArray<string>? Groups { get; init; }

    /// <summary>Reads the options of <c>login bind</c>.</summary>
    public static SignOnClaims From(AdminFacts f) =>
        new(f.Option("subject"), f.Option("email").ToLowerInvariant())
        {
            UserName = f.Option("name"),
            FullName = f.Option(FullNames.Key),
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
        if (Groups is { } groups)
            yield return ("groups", string.Join('\n', groups.Where(group => !group.Contains('\n'))));
    }

    /// <summary>Checks whether the person is in an admitted group. Returns null if the groups are unknown.</summary>
    public bool? IsAdmittedBy(SignOnPolicy policy) => Groups?.Intersect(policy.Groups).Any();
}
