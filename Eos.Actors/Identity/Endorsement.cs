using Eos.Kernel;

namespace Eos.Identity;

/// <summary>A caller's attributes that a third party has signed and an endpoint has verified.</summary>
/// <param name="Groups">The VOMS attributes or the token's groups, one per line, in their original order.</param>
[Wire("endorsement")]
internal sealed partial record Endorsement([Field(1)] string Groups)
{
    /// <summary>The scopes of the WLCG token profile and of SciTokens.</summary>
    private static readonly Dictionary<string, Activities> Known = new()
    {
        ["storage.read"] = Reading,
        ["storage.create"] = Creating,
        ["storage.modify"] = Modifying,
        ["storage.stage"] = Activities.ReadMetadata | Activities.Stage,
        ["storage.poll"] = Activities.ReadMetadata,
        ["read"] = Reading,
        ["write"] = Modifying,
    };

    private const Activities Reading = Activities.ReadMetadata | Activities.List | Activities.Download;
    private const Activities Creating = Activities.ReadMetadata | Activities.Upload | Activities.Manage;
    private const Activities Modifying = Creating | Activities.Delete | Activities.UpdateMetadata;

    /// <summary>The URL of the token's issuer, or empty if the groups come from VOMS.</summary>
    [Field(2)]
    public string Issuer { get; init; } = "";

    /// <summary>The base directory for the paths in the issuer's scopes.</summary>
    [Field(3)]
    public string Directory { get; init; } = "";

    /// <summary>The token's <c>scope</c> claim, a space-separated list.</summary>
    [Field(4)]
    public string Scope { get; init; } = "";

    /// <summary>Whether a <c>storage.*</c> scope lacks its path, for which WLCG's profile rejects the token.</summary>
    public bool HasScopeWithoutPath =>
        StorageScopes.Any(text => text is [_] or [_, ""] && text[0].StartsWith("storage.", StringComparison.Ordinal));

    private IEnumerable<string> GroupNames => Groups.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private IEnumerable<string[]> StorageScopes =>
        Scope
            .Split(' ')
            .Select(text => text.Split(':', 2))
            .Where(text => Known.ContainsKey(text[0]) || text[0].StartsWith("storage.", StringComparison.Ordinal));

    /// <summary>
    /// Returns the mapping rules that could match, most specific first. The rule for a whole issuer applies only to
    /// tokens with storage scopes, because the issuer gives other tokens to anyone who can log in.
    /// </summary>
    public IEnumerable<MapRule> RulesFor(string subject)
    {
        if (Issuer.Length == 0)
            return GroupNames.SelectMany(VomsPatterns).Select(pattern => new MapRule("voms", pattern));
        var patterns = GroupNames.Select(group => $"{Issuer}#group:{group}").Prepend($"{Issuer}#sub:{subject}");
        return (StorageScopes.Any() ? patterns.Append(Issuer) : patterns).Select(one => new MapRule("oauth2", one));
    }

    /// <summary>Returns the scopes. Without storage scopes, the issuer's whole directory is allowed.</summary>
    public Scopes ReadScopes() =>
        StorageScopes.Any()
            ? new Scopes([.. StorageScopes.Select(ReadScope).OfType<Scope>()])
            : new Scopes([new Scope(Activities.All, Directory)]);

    /// <summary>Parses a scope. Returns null if it is unknown, relative, or outside the base directory.</summary>
    private Scope? ReadScope(string[] text)
    {
        if (text is not [var name, ['/', ..] escaped] || !Known.TryGetValue(name, out var activities))
            return null;
        var names = escaped.Split('/', StringSplitOptions.RemoveEmptyEntries).Select(HttpUrl.Unescape).ToList();
        return names.Any(one => one is null or "." or ".." || one.Contains('/'))
            ? null
            : new Scope(activities, string.Join('/', names.Prepend(Directory))) { IsDirectory = escaped.EndsWith('/') };
    }

    /// <summary>Returns a VOMS attribute's patterns: <c>/atlas:production</c>, <c>/atlas:</c>, <c>/atlas</c>.</summary>
    private static IEnumerable<string> VomsPatterns(string attribute)
    {
        const string rolePrefix = "Role=";
        var parts = attribute.Split('/');
        var group = string.Join('/', parts.TakeWhile(part => !part.Contains('=')));
        var role = parts.FirstOrDefault(part => part.StartsWith(rolePrefix, StringComparison.Ordinal));
        if (role is not (null or rolePrefix + "NULL"))
            yield return $"{group}:{role[rolePrefix.Length..]}";
        yield return $"{group}:";
        yield return group;
    }
}
