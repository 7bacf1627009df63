using System.Collections.Immutable;
using System.Text.Json;
using Eos.Kernel;

namespace Eos.Instance;

/// <summary>
/// Saves and replaces the whole configuration. A copy is one row. If the passwords and console sessions do not fit into
/// it, they are neither saved nor replaced, like all other credentials. Pure.
/// </summary>
internal static class SavedConfiguration
{
    /// <summary>The key that marks a copy without credentials, so that loading it does not remove them.</summary>
    private const string OmittedKey = "saved:credentials";

    /// <summary>The max characters of the credentials in a copy, which leaves a quarter of a row to the rest.</summary>
    private const int MaxCredentialsLength = 768 << 10;

    /// <summary>The characters that a value needs besides its key and text.</summary>
    private const int ValueOverhead = 16;

    private static readonly string[] CredentialSections = [AccountSections.Password, AccountSections.Console];

    public static bool IncludesCredentials(InstanceState state)
    {
        var length = 0;
        foreach (var (key, value) in CredentialSections.SelectMany(state.Section))
        {
            length += key.Length + JsonSerializer.Serialize(value).Length + ValueOverhead;
            if (length > MaxCredentialsLength)
                return false;
        }

        return true;
    }

    public static string Write(InstanceState state) =>
        ConfigText.Write(
            IncludesCredentials(state)
                ? state.All.ToImmutableSortedDictionary(StringComparer.Ordinal)
                : WithoutCredentials(state)
                    .All.ToImmutableSortedDictionary(StringComparer.Ordinal)
                    .SetItem(OmittedKey, "omitted")
        );

    /// <summary>Returns the change that replaces the configuration with saved values.</summary>
    public static Revision Replace(InstanceState now, ImmutableSortedDictionary<string, string> values)
    {
        var keepsCredentials = values.ContainsKey(OmittedKey) || !IncludesCredentials(now);
        var gone = (keepsCredentials ? WithoutCredentials(now) : now)
            .All.Where(value => !values.ContainsKey(value.Key) && !DefaultReplicas.IsKept(value.Key))
            .Select(value => KeyValuePair.Create(value.Key, (string?)null));
        var loaded = values
            .Where(value => value.Key != OmittedKey && !InstanceState.IsAccountSection(value.Key))
            .Where(value => InstanceRows.Split(value.Key).Section != DefaultReplicas.Section)
            .Where(value => !keepsCredentials || !CredentialSections.Contains(InstanceRows.Split(value.Key).Section))
            .Select(value => KeyValuePair.Create(value.Key, (string?)value.Value));
        return Revision.None with { Values = gone.Concat(loaded).ToImmutableSortedDictionary(StringComparer.Ordinal) };
    }

    private static InstanceState WithoutCredentials(InstanceState state) =>
        state with
        {
            Sections = state.Sections.RemoveRange(CredentialSections),
        };
}
