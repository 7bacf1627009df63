using System.Collections.Immutable;
using System.ComponentModel;

namespace Eos.Instance;

/// <summary>
/// Holds one node's copy of the instance configuration, as strings by section and key in EOS's notation
/// (`map:/store/`). It is immutable: a change through any node produces a new state on every node.
/// </summary>
/// <param name="Version">The version of the Raft group's whole configuration, or 0 before anything is set.</param>
/// <param name="Sections">The keys and values of each non-empty section, in ordinal order.</param>
/// <param name="Changes">The number of changes, which is also the number of the change log's last row.</param>
/// <param name="Recent">The operation ids of the latest changes, newest last, used to detect retries.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InstanceState(
    ulong Version,
    ImmutableSortedDictionary<string, ImmutableSortedDictionary<string, string>> Sections,
    ulong Changes,
    ImmutableArray<string> Recent
)
{
    /// <summary>The prefix of user and credential sections, which <c>config</c> never shows or replaces.</summary>
    internal const string AccountPrefix = "account-";

    private static readonly ImmutableSortedDictionary<string, string> NoKeys = ImmutableSortedDictionary.Create<
        string,
        string
    >(StringComparer.Ordinal);

    public static readonly InstanceState Empty = new(
        0,
        ImmutableSortedDictionary.Create<string, ImmutableSortedDictionary<string, string>>(StringComparer.Ordinal),
        0,
        []
    );

    /// <summary>The name under which the configuration was last saved or loaded.</summary>
    public string Name { get; init; } = "default";

    /// <summary>The version at which a value outside the <see cref="AccountSections"/> changed, if known.</summary>
    internal ulong? SettingsVersion { get; init; }

    /// <summary>The storage format of the instance, or 0 if none is stored yet.</summary>
    internal int Format { get; init; }

    /// <summary>Gets a value, or null if it is not set.</summary>
    public string? this[string section, string key] => Section(section).GetValueOrDefault(key);

    /// <summary>Returns the keys and values of a section, which are empty if it does not exist.</summary>
    public ImmutableSortedDictionary<string, string> Section(string section) =>
        Sections.GetValueOrDefault(section, NoKeys);

    /// <summary>All values except those of accounts, keyed by <c>section:key</c> and sorted.</summary>
    public IEnumerable<KeyValuePair<string, string>> All =>
        Sections
            .Where(s => !IsAccountSection(s.Key))
            .SelectMany(s => s.Value.Select(v => KeyValuePair.Create($"{s.Key}:{v.Key}", v.Value)));

    /// <summary>Returns a state with one value set, or removed if null. Takes logarithmic time.</summary>
    public InstanceState With(string section, string key, string? value) => With(EditsFor([(section, key, value)]));

    /// <summary>Returns the edits that set the values. Each key may occur only once.</summary>
    internal ImmutableArray<RowEdit> EditsFor(IEnumerable<(string Section, string Key, string? Value)> values) =>
        [
            .. values
                .Select(row => new RowEdit(row.Section, row.Key, this[row.Section, row.Key], row.Value))
                .Where(edit => edit.Before != edit.After),
        ];

    /// <summary>Applies the result of <see cref="EditsFor"/>. Other sections remain the same objects.</summary>
    internal InstanceState With(ImmutableArray<RowEdit> edits)
    {
        if (edits.IsEmpty)
            return this;

        var sections = Sections;
        foreach (var section in edits.GroupBy(edit => edit.Section))
        {
            var keys = Section(section.Key).ToBuilder();
            foreach (var edit in section)
                if (edit.After is null)
                    keys.Remove(edit.Key);
                else
                    keys[edit.Key] = edit.After;
            sections =
                keys.Count == 0 ? sections.Remove(section.Key) : sections.SetItem(section.Key, keys.ToImmutable());
        }

        var next = this with { Sections = sections };
        InstanceIndex.UpdateAll(this, next, edits);
        return next;
    }

    internal static bool IsAccountSection(string key) => key.StartsWith(AccountPrefix, StringComparison.Ordinal);
}
