using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Serializes the messages, events and state of renames between directories.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MoveWire
{
    public static IEnumerable<Manifest> Manifests =>
        [
            PrepareMove.Manifest,
            CommitMove.Manifest,
            FinishMove.Manifest,
            SettleMove.Manifest,
            AskMove.Manifest,
            SetParent.Manifest,
            MoveCommitted.Manifest,
            MoveRefused.Manifest,
            MoveDecided.Manifest,
            MovePrepared.Manifest,
            EntryMoved.Manifest,
            MoveAborted.Manifest,
            MoveFinished.Manifest,
            MoveCancelled.Manifest,
            MoveSettled.Manifest,
            ParentChanged.Manifest,
        ];

    public static void WriteState(DirectoryState s, FieldWriter w)
    {
        w.Parts(20, PreparedMove.Codec, s.Prepared.Values);
        w.Parts(21, MoveOutcome.Codec, s.Moves.Values.OrderBy(m => m.Op.Client).ThenBy(m => m.Op.Number));
        w.UInt(22, s.LastMove);
    }

    public static DirectoryState ReadState(DirectoryState s, FieldReader r) =>
        s with
        {
            Prepared = r.Parts(20, PreparedMove.Codec)
                .ToImmutableSortedDictionary(p => p.Name, p => p, NameOrder.Instance),
            Moves = r.Parts(21, MoveOutcome.Codec).ToImmutableDictionary(m => m.Op),
            LastMove = r.UInt(22),
        };
}
