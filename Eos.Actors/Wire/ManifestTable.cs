using System.ComponentModel;

namespace Eos.Wire;

/// <summary>Looks up message codecs by type or by manifest name.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ManifestTable(IEnumerable<Manifest> rows)
{
    private readonly Dictionary<Type, Manifest> _byType = rows.ToDictionary(m => m.Type);
    private readonly Dictionary<string, Manifest> _byName = rows.ToDictionary(m => m.Name);

    /// <summary>The types that use Hyperion. Their codecs read what a node of 0.6.0 sends as it connects.</summary>
    internal IReadOnlySet<Type> ForHyperion { get; init; } = new HashSet<Type>();

    internal bool IsForHyperion(object message) => ForHyperion.Contains(message.GetType());

    /// <summary>Returns the manifest of a type, or null if the type is not sent between nodes.</summary>
    public Manifest? Find(Type type) => _byType.GetValueOrDefault(type);

    /// <summary>Returns the manifest with the given name, or null.</summary>
    public Manifest? Named(string name) => _byName.GetValueOrDefault(name);
}

internal static class ManifestLists
{
    public static IEnumerable<Manifest> Without(this IEnumerable<Manifest> all, IEnumerable<Manifest> others) =>
        all.ExceptBy(others.Select(other => other.Type), one => one.Type);
}
