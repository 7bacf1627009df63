using System.Collections.Immutable;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Views;

/// <summary>A node is about to restart: clients are sent to others where there is a choice.</summary>
/// <param name="DataPlace">The node as its filesystems name it. Empty: it has none.</param>
internal sealed record NodeDrain(Instant Since, string DataPlace)
{
    /// <summary>The section of the configuration; its keys are the remoting addresses of nodes.</summary>
    public const string Section = "drain";

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Since.Nanoseconds} {DataPlace}").TrimEnd();

    /// <summary>Values that are not as <see cref="ToString"/> writes them are left out.</summary>
    public static ImmutableDictionary<string, NodeDrain> ParseAll(IEnumerable<KeyValuePair<string, string>> section)
    {
        var drains = ImmutableDictionary.CreateBuilder<string, NodeDrain>();
        foreach (var (place, text) in section)
        {
            var parts = text.Split(' ');
            if (long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var since))
                drains[place] = new NodeDrain(new Instant(since), parts.ElementAtOrDefault(1) ?? "");
        }
        return drains.ToImmutable();
    }
}
