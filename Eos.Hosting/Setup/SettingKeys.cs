using Akka.Configuration;
using Akka.Configuration.Hocon;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>Validates configured keys against the settings that Eos defines.</summary>
internal static class SettingKeys
{
    private const string Presets = "eos.raft.presets.";

    /// <summary>The prefixes of Akka.NET plugin sections, in which Akka.NET defines additional keys.</summary>
    private static readonly string[] Plugins =
    [
        "eos.persistence.journal.",
        "eos.persistence.snapshot-store.",
        "eos.coordination.",
    ];

    private static readonly Dictionary<string, Kind> Known = Flatten(EosNode.GroupConfiguration)
        .Where(key => key.Path.StartsWith("eos.", StringComparison.Ordinal))
        .DistinctBy(key => key.Path)
        .ToDictionary(key => key.Path, key => key.Kind);

    private enum Kind
    {
        Value,
        List,
        Section,
    }

    public static bool IsList(string key) => Known.GetValueOrDefault(key) == Kind.List;

    /// <summary>Returns an error message for each key that is unknown or has the wrong kind of value.</summary>
    public static IEnumerable<string> FindErrors(Config given) =>
        Flatten(given).Select(key => FindError(key.Path, key.Kind)).OfType<string>().Distinct();

    private static string? FindError(string key, Kind kind)
    {
        if (!key.StartsWith("eos.", StringComparison.Ordinal))
            return kind == Kind.Section ? null : FindErrorOutsideEos(key);
        if (RemovedSettings.Contains(key) || Plugins.Any(plugin => key.StartsWith(plugin, StringComparison.Ordinal)))
            return null;
        if (!Known.TryGetValue(AsDefault(RenamedSettings.CurrentName(key)), out var wanted))
            return kind == Kind.Section ? null : $"there is no setting {key}; the nearest is {Nearest(key).Key}";
        return kind == wanted
            ? null
            : wanted switch
            {
                Kind.List => $"{key} takes a list, such as [\"a\", \"b\"]",
                Kind.Section => $"{key} is a section, and takes no value",
                _ => $"{key} takes one value, not a list or section",
            };
    }

    /// <summary>Rejects a non-Eos key only if it resembles an Eos key. Akka.NET or a substitution may use it.</summary>
    private static string? FindErrorOutsideEos(string key)
    {
        if (key == "eos")
            return "eos is a section, and takes no value";
        if (!key.Contains('.') || key.StartsWith("akka.", StringComparison.Ordinal))
            return null;
        var prefixed = RenamedSettings.CurrentName($"eos.{key}");
        var meant = Known.ContainsKey(prefixed) ? (Key: prefixed, Distance: 0) : Nearest(key);
        return meant.Distance <= 2 ? $"there is no setting {key}; the nearest is {meant.Key}" : null;
    }

    /// <summary>Maps a key of a Raft preset, which may have any name, to the key of the default preset.</summary>
    private static string AsDefault(string key) =>
        key.StartsWith(Presets, StringComparison.Ordinal) && key.IndexOf('.', Presets.Length) is > 0 and var dot
            ? $"{Presets}default{key[dot..]}"
            : key;

    /// <summary>Finds the most similar known key. The same name in another section beats a distant spelling.</summary>
    private static (string Key, int Distance) Nearest(string key)
    {
        var name = key[key.LastIndexOf('.')..];
        return Known
            .Where(known => known.Value != Kind.Section)
            .Select(known => (known.Key, Distance: Distance(key.ToLowerInvariant(), known.Key)))
            .MinBy(near => (near.Distance > 3 && !near.Key.EndsWith(name, StringComparison.Ordinal), near.Distance));
    }

    /// <summary>Returns the Levenshtein edit distance between two strings.</summary>
    private static int Distance(string one, string other)
    {
        var row = Enumerable.Range(0, other.Length + 1).ToArray();
        foreach (var character in one)
        {
            var diagonal = row[0]++;
            for (var i = 1; i < row.Length; i++)
            {
                var replaced = diagonal + (character == other[i - 1] ? 0 : 1);
                diagonal = row[i];
                row[i] = Math.Min(replaced, Math.Min(row[i], row[i - 1]) + 1);
            }
        }
        return row[^1];
    }

    private static IEnumerable<(string Path, Kind Kind)> Flatten(Config config) =>
        config.IsEmpty || !config.Root.IsObject() ? [] : Flatten(config.Root, "");

    private static IEnumerable<(string Path, Kind Kind)> Flatten(HoconValue section, string prefix) =>
        section
            .GetObject()
            .Items.SelectMany(item =>
                item.Value.IsObject()
                    ? Flatten(item.Value, $"{prefix}{item.Key}.").Prepend((prefix + item.Key, Kind.Section))
                    : [(prefix + item.Key, IsList(item.Value) ? Kind.List : Kind.Value)]
            );

    private static bool IsList(HoconValue value) => value.Values.Any(part => part.IsArray());
}
