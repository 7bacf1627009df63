using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Reads the settings of filesystems from the instance configuration.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ConfiguredFilesystems
{
    public static FsConfiguration Find(InstanceState instance, FsId fs)
    {
        var prefix = $"{fs}#";
        return new FsConfiguration(
            instance
                .Section(FsConfiguration.Section)
                .Where(v => v.Key.StartsWith(prefix, StringComparison.Ordinal))
                .ToImmutableSortedDictionary(v => v.Key[prefix.Length..], v => v.Value, StringComparer.Ordinal)
        );
    }

    /// <summary>Returns the settings of all filesystems that have any.</summary>
    public static ImmutableSortedDictionary<FsId, FsConfiguration> All(InstanceState instance) =>
        instance
            .Section(FsConfiguration.Section)
            .Select(v => (Parts: v.Key.Split('#', 2), v.Value))
            .Where(v => v.Parts.Length == 2 && Digits.TryParse(v.Parts[0], out uint _))
            .GroupBy(v => new FsId(uint.Parse(v.Parts[0], CultureInfo.InvariantCulture)))
            .ToImmutableSortedDictionary(
                g => g.Key,
                g => new FsConfiguration(
                    g.ToImmutableSortedDictionary(v => v.Parts[1], v => v.Value, StringComparer.Ordinal)
                )
            );
}
