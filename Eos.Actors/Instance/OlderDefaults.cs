using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Instance;

/// <summary>
/// Lists the settings of access whose missing value meant "open" up to format 9. While an instance has such a format,
/// its <see cref="InstanceState"/> shows them wherever they are missing. The change that ends the format stores them.
/// All other code can therefore read a missing setting as the closed value.
/// </summary>
internal static class OlderDefaults
{
    private static readonly ImmutableArray<(string Section, string Key, string Value)> All =
    [
        ("vid", "anonymous", "on"),
        ("network", "plain", "on"),
        ("network", "copies", "any"),
        ("network", "realms", "*"),
    ];

    /// <summary>Returns the values that a missing setting has in a format. Format 0 is that of a new store.</summary>
    public static ImmutableArray<(string Section, string Key, string Value)> Of(int format) =>
        format is > 0 and < Levels.SafeDefaultsFormat ? All : [];

    /// <summary>Returns the rows that keep the settings of an instance as they are when it leaves its format.</summary>
    public static IEnumerable<KeyValuePair<string, string?>> RowsToStore(InstanceState state) =>
        Of(state.Format)
            .Select(row =>
                KeyValuePair.Create(InstanceRows.PrefixOf(row.Section) + row.Key, state[row.Section, row.Key])
            );
}
