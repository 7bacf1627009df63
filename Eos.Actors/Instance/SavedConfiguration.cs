using System.Collections.Immutable;

namespace Eos.Instance;

/// <summary>
/// Saves and replaces the whole configuration. A copy is one row. Credentials are neither saved nor replaced, so that
/// loading a copy revives none that was revoked. Pure.
/// </summary>
internal static class SavedConfiguration
{
    /// <summary>The key that marks a copy without credentials, so that release 0.8.0 does not remove them.</summary>
    private const string OmittedKey = "saved:credentials";

    private const string TokenGenerationSuffix = "#token.generation";

    private static readonly string[] CredentialSections = [AccountSections.Password, AccountSections.Console];

    public static string Write(InstanceState state)
    {
        var settings = SettingsOf(state).ToImmutableSortedDictionary(StringComparer.Ordinal);
        var hasCredentials = CredentialSections.Any(state.Sections.ContainsKey);
        return ConfigText.Write(hasCredentials ? settings.SetItem(OmittedKey, "omitted") : settings);
    }

    /// <summary>Returns the change that replaces the configuration with saved values.</summary>
    public static Revision Replace(InstanceState now, ImmutableSortedDictionary<string, string> values)
    {
        var gone = SettingsOf(now)
            .Where(value => !values.ContainsKey(value.Key) && !DefaultReplicas.IsKept(value.Key))
            .Where(value => !value.Key.EndsWith(TokenGenerationSuffix, StringComparison.Ordinal))
            .Select(value => KeyValuePair.Create(value.Key, (string?)null));
        var loaded = values
            .Where(value => value.Key != OmittedKey && !InstanceState.IsAccountSection(value.Key))
            .Where(value => InstanceRows.Split(value.Key).Section != DefaultReplicas.Section)
            .Where(value => !CredentialSections.Contains(InstanceRows.Split(value.Key).Section))
            .Where(value => !MayReviveTokens(now, value.Key, value.Value))
            .Select(value => KeyValuePair.Create(value.Key, (string?)value.Value));
        return Revision.None with { Values = gone.Concat(loaded).ToImmutableSortedDictionary(StringComparer.Ordinal) };
    }

    /// <summary>A change of the generation has revoked the tokens of the saved one. The value 0 disables all.</summary>
    private static bool MayReviveTokens(InstanceState now, string name, string saved) =>
        name.EndsWith(TokenGenerationSuffix, StringComparison.Ordinal)
        && saved != "0"
        && InstanceRows.Split(name) is var (section, key)
        && now[section, key] is not null;

    private static IEnumerable<KeyValuePair<string, string>> SettingsOf(InstanceState state) =>
        (state with { Sections = state.Sections.RemoveRange(CredentialSections) }).All;
}
