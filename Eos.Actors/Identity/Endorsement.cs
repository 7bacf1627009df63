using Eos.Kernel;

namespace Eos.Identity;

/// <summary>What a third party has signed about a caller, and a port has verified.</summary>
/// <param name="Groups">One a line, the first first: attributes of VOMS, or the groups in a token.</param>
internal sealed record Endorsement(string Groups)
{
    /// <summary>The scopes of the WLCG's profile and of SciTokens.</summary>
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

    /// <summary>The URL of the token's issuer; empty: the groups are of VOMS.</summary>
    public string Issuer { get; init; } = "";

    /// <summary>Where the paths of the issuer's scopes begin.</summary>
    public string Directory { get; init; } = "";

    /// <summary>The token's claim `scope`: words with blanks between.</summary>
    public string Scope { get; init; } = "";

    private IEnumerable<string> GroupNames => Groups.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private IEnumerable<string[]> StorageScopes =>
        Scope
            .Split(' ')
            .Select(text => text.Split(':', 2))
            .Where(text => Known.ContainsKey(text[0]) || text[0].StartsWith("storage.", StringComparison.Ordinal));

    /// <summary>
    /// The rules that could name the caller, the best first. The rule for a whole issuer counts only for tokens that
    /// say what they may do with storage: the issuer gives others to everybody who can log in there.
    /// </summary>
    public IEnumerable<MapRule> RulesFor(string subject)
    {
        if (Issuer.Length == 0)
            return GroupNames.SelectMany(VomsPatterns).Select(pattern => new MapRule("voms", pattern));
        var patterns = GroupNames.Select(group => $"{Issuer}#group:{group}").Prepend($"{Issuer}#sub:{subject}");
        return (StorageScopes.Any() ? patterns.Append(Issuer) : patterns).Select(one => new MapRule("oauth2", one));
    }

    /// <summary>A token without scopes for storage may do in the issuer's directory all that its user may.</summary>
    public Scopes ReadScopes() =>
        StorageScopes.Any()
            ? new Scopes([.. StorageScopes.Select(ReadScope).OfType<Scope>()])
            : new Scopes([new Scope(Activities.All, Directory)]);

    /// <summary>Null: it is not known, has no absolute path, or would leave the issuer's directory.</summary>
    private Scope? ReadScope(string[] text)
    {
        if (text is not [var name, ['/', ..] escaped] || !Known.TryGetValue(name, out var activities))
            return null;
        var names = escaped.Split('/', StringSplitOptions.RemoveEmptyEntries).Select(HttpUrl.Unescape).ToList();
        return names.Any(one => one is null or "." or ".." || one.Contains('/'))
            ? null
            : new Scope(activities, string.Join('/', names.Prepend(Directory))) { IsDirectory = escaped.EndsWith('/') };
    }

    /// <summary>`/atlas/Role=production/Capability=NULL` is `/atlas:production`, else `/atlas:` or `/atlas`.</summary>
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
