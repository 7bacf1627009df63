using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Instance;

/// <summary>
/// Describes the result of a configuration change as plain data: either new values by `section:key`, where null removes
/// a key, or an error.
/// </summary>
/// <param name="Rows">
/// The rows kept beside the configuration for saved copies, keyed by <see cref="InstanceRows"/>.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Revision(
    ImmutableSortedDictionary<string, string?> Values,
    ImmutableSortedDictionary<string, string?> Rows,
    Refusal? Refusal
)
{
    private static readonly ImmutableSortedDictionary<string, string?> Nothing = ImmutableSortedDictionary.Create<
        string,
        string?
    >(StringComparer.Ordinal);

    /// <summary>The revision that changes nothing.</summary>
    public static readonly Revision None = new(Nothing, Nothing, null);

    /// <summary>The text for the change log. If empty, one line per value is logged.</summary>
    public string Note { get; init; } = "";

    /// <summary>The new name of the configuration, or null to keep the current name.</summary>
    public string? Name { get; init; }

    public static Revision Refuse(Errno why, string text) => None with { Refusal = new Refusal(why, text) };

    internal static Revision Refuse(Refusal error) => None with { Refusal = error };

    public static Revision Set(string section, string key, string value) => None.And(section, key, value);

    public static Revision Remove(string section, string key) => None.And(section, key, null);

    /// <summary>Returns this revision with one more value.</summary>
    public Revision And(string section, string key, string? value) =>
        this with
        {
            Values = Values.SetItem($"{section}:{key}", value),
        };

    /// <summary>Returns this revision with one more row.</summary>
    public Revision AndRow(string row, string? value) => this with { Rows = Rows.SetItem(row, value) };
}
