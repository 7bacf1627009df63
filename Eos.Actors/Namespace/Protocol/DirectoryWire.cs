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
    public static IEnumerable<Manifest> Manifests =>
        [
            // Commands.
            Begin.Manifest,
            MakeChild.Manifest,
            RemoveChild.Manifest,
            Seal.Manifest,
            Bury.Manifest,
            OpenFile.Manifest,
            RenewOpen.Manifest,
            RemoveFile.Manifest,
            Rename.Manifest,
            DropReplica.Manifest,
            AskRemoved.Manifest,
            // Queries.
            Lookup.Manifest,
            Condense.Manifest,
            Peek.Manifest,
            ReadPage.Manifest,
            // Replies.
            Done.Manifest,
            Refused.Manifest,
            Unknown.Manifest,
            Unborn.Manifest,
            Gone.Manifest,
            ChildMade.Manifest,
            FileOpened.Manifest,
            OpenNeeded.Manifest,
            RemovalDecided.Manifest,
            Found.Manifest,
            Page.Manifest,
        ];
}
