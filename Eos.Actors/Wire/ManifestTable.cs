using System.ComponentModel;

namespace Eos.Wire;

/// <summary>Messages by their type, and by their manifest.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ManifestTable(IEnumerable<Manifest> rows)
{
    private readonly Dictionary<Type, Manifest> _byType = rows.ToDictionary(m => m.Type);
    private readonly Dictionary<string, Manifest> _byName = rows.ToDictionary(m => m.Name);

    /// <summary>Rows that only nodes without Hyperion are sent.</summary>
    internal IReadOnlySet<Type> ForHyperion { get; init; } = new HashSet<Type>();

    internal bool IsForHyperion(object message) => ForHyperion.Contains(message.GetType());

    /// <summary>Null: it does not travel.</summary>
    public Manifest? Find(Type type) => _byType.GetValueOrDefault(type);

    /// <summary>Null: nothing is called so.</summary>
    public Manifest? Named(string name) => _byName.GetValueOrDefault(name);
}
