using Eos.Kernel;
using Eos.Wire;

namespace Eos.Fst;

/// <summary>The wire format of replica commands and their results.</summary>
internal static class OrderWire
{
    public static readonly Shape<PlaceCondition> Condition = new(
        "place-condition",
        (v, w) =>
        {
            w.Filesystems(1, v.Places);
            w.Span(2, v.YieldFor);
        },
        r => new PlaceCondition(r.Filesystems(1), r.Span(2))
    );

    public static IEnumerable<Manifest> Manifests =>
        [
            Manifest.Create<ReplicaOrder>(
                "fst.order",
                (m, w) =>
                {
                    w.UInt(1, m.Fs.Value);
                    w.Value(2, KernelShapes.Op, m.Id);
                    w.UInt(3, (ulong)m.Kind);
                    w.UInt(4, m.File.Value);
                    w.Text(5, m.Capability);
                    w.UInt(6, m.Token);
                    w.Span(7, m.Lease);
                    w.Optional(8, m.Replaces?.Value);
                    w.UInt(9, m.Ordinal);
                    w.Part(10, Condition, m.Condition);
                    w.Text(11, m.Target);
                    w.UInt(14, m.Limit);
                    w.Flag(15, m.IsRepair);
                    w.UInt(16, m.Rate);
                    w.UInt(17, (ulong)m.Corrects);
                },
                r => new ReplicaOrder(
                    new FsId(r.UInt32(1)),
                    r.Part(2, KernelShapes.Op),
                    (OrderKind)r.UInt(3),
                    new FileId(r.UInt(4)),
                    r.Text(5)
                )
                {
                    Token = r.UInt(6),
                    Lease = r.Span(7),
                    Replaces = r.Optional(8) is { } fs ? new FsId(checked((uint)fs)) : null,
                    Ordinal = r.UInt32(9),
                    Condition = r.OptionalPart(10, Condition),
                    Target = r.Text(11),
                    Limit = r.UInt32(14),
                    IsRepair = r.Flag(15),
                    Rate = r.UInt(16),
                    Corrects = (FstProtocol.Correction)r.UInt(17),
                }
            ),
            Manifest.Create<OrderResult>(
                "fst.order-result",
                (m, w) =>
                {
                    w.UInt(1, m.Fs.Value);
                    w.Value(2, KernelShapes.Op, m.Id);
                    w.UInt(3, m.File.Value);
                    w.UInt(4, (ulong)m.Why);
                    w.Text(5, m.Text);
                    w.Flag(6, m.IsPending);
                    w.UInt(7, (ulong)m.Fault);
                    w.Optional(8, (ulong?)m.Stripe);
                    w.UInt(9, m.Length);
                    w.Parts(12, ReplicaRecordWire.Codec, m.Listed);
                    w.UInt(13, m.Replicas);
                    w.UInt(14, m.HoleBytes);
                },
                r => new OrderResult(
                    new FsId(r.UInt32(1)),
                    r.Part(2, KernelShapes.Op),
                    new FileId(r.UInt(3)),
                    (Errno)r.UInt(4),
                    r.Text(5)
                )
                {
                    IsPending = r.Flag(6),
                    Fault = (CopyFault)r.UInt(7),
                    Stripe = (int?)r.Optional(8),
                    Length = r.UInt(9),
                    Replicas = r.UInt(13),
                    HoleBytes = r.UInt(14),
                    Listed = r.Parts(12, ReplicaRecordWire.Codec),
                }
            ),
        ];
}
