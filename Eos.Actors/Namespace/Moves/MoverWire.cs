using System.ComponentModel;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.MoverProtocol;

namespace Eos.Namespace;

/// <summary>Serializes the mover's messages, events and snapshots.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MoverWire
{
    private static readonly Shape<DirectoryMove> MoveCodec = new(
        "directory-move",
        (v, w) =>
        {
            w.UInt(1, v.Source.Value);
            w.Text(2, v.Name);
            w.UInt(3, v.Child.Value);
            w.UInt(4, v.Target.Value);
            w.Text(5, v.NewName);
            w.Part(6, MoveWire.CounterpartCodec, v.Exchanges);
        },
        r => new DirectoryMove(
            new DirectoryId(r.UInt(1)),
            r.Text(2),
            new DirectoryId(r.UInt(3)),
            new DirectoryId(r.UInt(4)),
            r.Text(5)
        )
        {
            Exchanges = r.OptionalPart(6, MoveWire.CounterpartCodec),
        }
    );

    private static readonly Shape<MoveBegun> BegunCodec = new(
        "mover-begun",
        (v, w) =>
        {
            w.Value(1, DirectoryWire.CallCodec, v.Call);
            w.Part(2, MoveCodec, v.Move);
            w.UInt(3, v.Number);
        },
        r => new MoveBegun(r.Part(1, DirectoryWire.CallCodec), r.Part(2, MoveCodec), r.UInt(3))
    );

    private static readonly Shape<MoveEnded> EndedCodec = new(
        "mover-ended",
        (v, w) =>
        {
            w.Value(1, KernelShapes.Op, v.Op);
            w.UInt(2, (ulong)v.Why);
            w.Text(3, v.Text);
        },
        r => new MoveEnded(r.Part(1, KernelShapes.Op), (Errno)r.UInt(2), r.Text(3))
    );

    public static IEnumerable<Manifest> Manifests =>
        [
            Manifest.Create<MoveDirectory>(
                "mover.move",
                (m, w) =>
                {
                    w.Value(1, DirectoryWire.CallCodec, m.Call);
                    w.Part(2, MoveCodec, m.Move);
                },
                r => new MoveDirectory(r.Part(1, DirectoryWire.CallCodec), r.Part(2, MoveCodec))
            ),
            Manifest.Create<Moved>(
                "mover.moved",
                (m, w) => w.Value(1, KernelShapes.Op, m.Op),
                r => new Moved(r.Part(1, KernelShapes.Op))
            ),
            Manifest.Create<NotMoved>(
                "mover.not-moved",
                (m, w) =>
                {
                    w.Value(1, KernelShapes.Op, m.Op);
                    w.UInt(2, (ulong)m.Why);
                    w.Text(3, m.Text);
                },
                r => new NotMoved(r.Part(1, KernelShapes.Op), (Errno)r.UInt(2), r.Text(3))
            ),
            Manifest.Create("mover.e.begun", BegunCodec.Write, BegunCodec.Read),
            Manifest.Create("mover.e.ended", EndedCodec.Write, EndedCodec.Read),
            Manifest.Create<MoverState>(
                "mover.snapshot",
                (m, w) =>
                {
                    w.Part(1, BegunCodec, m.Current);
                    w.Parts(2, EndedCodec, m.Ended);
                    w.UInt(3, m.Begun);
                },
                r => new MoverState(r.OptionalPart(1, BegunCodec), r.Parts(2, EndedCodec), r.UInt(3))
            ),
        ];
}
