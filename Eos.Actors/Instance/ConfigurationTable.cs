using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using Eos.Kv;
using static Eos.Kv.SystemProtocol;

namespace Eos.Instance;

/// <summary>A versioned key-value table for instances without a metadata store. Immutable and pure.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ConfigurationTable(ulong Version, ImmutableSortedDictionary<string, string> Rows)
{
    public static readonly ConfigurationTable Empty = new(
        0,
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal)
    );

    public ConfigurationRead Answer(ReadConfiguration question) =>
        question.UnlessVersion == Version
            ? new ConfigurationRead(Version, null)
            : new ConfigurationRead(
                Version,
                Rows.Keys.Where(question.Filter())
                    .ToImmutableSortedDictionary(key => key, key => Rows[key], StringComparer.Ordinal)
            );

    /// <summary>Returns ESTALE if a change expects another version, or null if it can be applied.</summary>
    public Refused? Refusal(SetConfiguration entry) =>
        entry.IfVersion is { } expected && expected != Version
            ? new Refused(Errno.Stale, $"the configuration has version {Version}, not {expected}")
            : null;

    /// <summary>
    /// Returns the change that gives the table this build's format, or null if it has a format. Releases up to format 9
    /// stored none, so a table that has been written without one keeps the <see cref="OlderDefaults"/>.
    /// </summary>
    internal SetConfiguration? PlanFormat()
    {
        const string Key = SystemConfiguration.FormatKey;
        if (Rows.ContainsKey(Key))
            return null;

        var older = Version == 0 ? Rows : Rows.Add(Key, $"{Levels.SafeDefaultsFormat - 1}");
        var kept = OlderDefaults.RowsToStore(InstanceRows.Read(Version, older));
        return new(Version, Revision.None.Rows.AddRange(kept).Add(Key, $"{Levels.Current.Formats.Highest}"), null);
    }

    public ConfigurationTable Apply(SetConfiguration entry) =>
        new(
            Version + 1,
            Rows.RemoveRange(entry.Changes.Where(c => c.Value is null).Select(c => c.Key))
                .SetItems(
                    entry.Changes.Where(c => c.Value is not null).Select(c => KeyValuePair.Create(c.Key, c.Value!))
                )
        );
}
