using System.ComponentModel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Lists the commands, queries and replies of directories. Field numbers are never reused. For events and
/// snapshots, see <see cref="DirectoryStore"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DirectoryWire
{
    public static IEnumerable<Manifest> Manifests => Remaining.Where(one => !one.Type.IsAssignableTo(typeof(IEvent)));

    /// <summary>The messages and events of <see cref="DirectoryProtocol"/> that no other list has.</summary>
    internal static IEnumerable<Manifest> Remaining =>
        DirectoryProtocol.Manifests.Without([
            .. DetachedWire.Manifests,
            .. EntryWire.Manifests,
            .. GhostWire.Manifests,
            .. HandoverWire.Manifests,
            .. MoveWire.Manifests,
            .. OwnershipWire.Manifests,
        ]);
}
