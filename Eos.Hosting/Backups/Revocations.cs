using System.Collections.Immutable;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Host;

/// <summary>
/// Finds the rows that end credentials which the configuration does not store, such as tokens: revoked ids, bans and
/// generations. A restore takes them over. Pure.
/// </summary>
internal static class Revocations
{
    private const string GenerationSuffix =
        $"/{ViewConfiguration.Space}/{LayoutPolicy.DefaultSpace}#{TokenRules.GenerationKey}";

    public static bool Contains(string section, string key) =>
        section == Lineage.RevokedSection
        || (section == AccessBook.Section && key.StartsWith("ban:", StringComparison.Ordinal));

    /// <summary>Returns the revoked ids, the generations of users and the bans, by <c>section:key</c>.</summary>
    public static ImmutableDictionary<string, string> In(InstanceState state) =>
        (
            from section in new[] { Lineage.RevokedSection, AccessBook.Section }
            from row in state.Section(section)
            where Contains(section, row.Key)
            select KeyValuePair.Create($"{section}:{row.Key}", row.Value)
        ).ToImmutableDictionary();

    /// <summary>Returns the rows of a summary that a state lacks. The generation of a user never decreases.</summary>
    public static IEnumerable<KeyValuePair<string, string>> MissingFrom(InstanceState state, AccountSummary summary)
    {
        // A user who is newer than the backup has no row that could be disabled, but may have tokens.
        var accounts = AccountTable.Of(state);
        var lost = summary
            .Disabled.Union(summary.Suspended.Keys)
            .Where(uid => accounts.User(uid) is null)
            .Select(uid => $"{Lineage.RevokedSection}:{CredentialIds.User}{uid}")
            .Select(name => KeyValuePair.Create(name, $"{NumberOf(summary.Revoked.GetValueOrDefault(name)) + 1}"));

        return from row in summary.Revoked.SetItems(lost)
            let name = InstanceRows.Split(row.Key)
            let stored = state[name.Section, name.Key]
            where stored is null || NumberOf(stored) < NumberOf(row.Value)
            select row;

        static ulong NumberOf(string? text) => Digits.Parse<ulong>(text) ?? 0;
    }

    public static bool IsTokenGeneration(string section, string key) =>
        section == ViewConfiguration.Section && key.EndsWith(GenerationSuffix, StringComparison.Ordinal);

    /// <summary>Returns the key and value of <c>space.token.generation</c>. Both are null if it is not set.</summary>
    public static (string? Key, string? Value) TokenGenerationIn(InstanceState state) =>
        state
            .Section(ViewConfiguration.Section)
            .Where(row => IsTokenGeneration(ViewConfiguration.Section, row.Key))
            .Select(row => ((string?)row.Key, (string?)row.Value))
            .FirstOrDefault();
}
