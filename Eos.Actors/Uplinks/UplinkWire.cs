using Eos.Api;
using Eos.Master;
using Eos.Traffic;
using Eos.Wire;
using static Eos.Uplinks.UplinkProtocol;

namespace Eos.Uplinks;

/// <summary>The codecs for the <see cref="UplinkProtocol"/> messages.</summary>
internal static class UplinkWire
{
    private static readonly Shape<NodeReport> ReportCodec = new(
        "node-report",
        (v, w) =>
        {
            w.Text(1, v.Node.Place);
            w.Int(2, v.Node.Uid);
            w.UInt(3, v.From);
            w.UInt(4, v.To);
            w.At(5, v.Clock);
            w.Parts(6, ReportShapes.Report, v.Changed);
            w.Filesystems(7, v.Silent);
            w.Part(8, ReportShapes.System, v.System);
            w.Flag(9, v.IsUrgent);
            w.Flag(10, v.IsLast);
        },
        r => new NodeReport(NodeOf(r), r.UInt(3), r.UInt(4), r.At(5))
        {
            Changed = r.Parts(6, ReportShapes.Report),
            Silent = r.Filesystems(7),
            System = r.OptionalPart(8, ReportShapes.System),
            IsUrgent = r.Flag(9),
            IsLast = r.Flag(10),
        }
    );

    private static readonly Shape<NodeRows> RowsCodec = new(
        "node-rows",
        (v, w) =>
        {
            w.UInt(1, v.Version);
            w.UInt(2, v.Digest);
            w.Map(3, v.Values);
            w.Parts(4, GatewayWire.LineCodec, v.Gateways.Places);
            w.Flag(5, v.Gateways.HasOld);
        },
        r => new NodeRows(r.UInt(1), r.UInt(2), r.Map(3), new(r.Parts(4, GatewayWire.LineCodec), r.Flag(5)))
    );

    private static readonly Shape<Gap> GapCodec = new(
        "node-gap",
        (v, w) =>
        {
            w.Text(1, v.Node.Place);
            w.Int(2, v.Node.Uid);
            w.UInt(3, v.Has);
        },
        r => new Gap(NodeOf(r), r.UInt(3))
    );

    public static IEnumerable<Manifest> Manifests =>
        [
            Manifest.Create<Heartbeat>(
                "uplink.heartbeat",
                (m, w) =>
                {
                    w.Part(1, ReportCodec, m.Report);
                    w.UInt(2, m.Digest);
                    w.Parts(3, TrafficProtocol.RowCodec, m.Demand);
                    w.UInt(4, m.Number);
                },
                r => new Heartbeat(r.UInt(4), r.Part(1, ReportCodec), r.UInt(2), r.Parts(3, TrafficProtocol.RowCodec))
            ),
            Manifest.Create<Receipt>(
                "uplink.receipt",
                (m, w) =>
                {
                    w.UInt(1, m.Has);
                    w.Part(2, RowsCodec, m.Rows);
                    w.Parts(3, TrafficProtocol.RowCodec, m.Demand);
                    w.UInt(4, m.GapAt);
                },
                r => new Receipt(r.UInt(1), r.OptionalPart(2, RowsCodec), r.Parts(3, TrafficProtocol.RowCodec))
                {
                    GapAt = r.UInt(4),
                }
            ),
            Manifest.Create<Relay>(
                "uplink.relay",
                (m, w) => w.Parts(1, ReportCodec, m.Reports),
                r => new Relay(r.Parts(1, ReportCodec))
            ),
            Manifest.Create<Gaps>(
                "uplink.gaps",
                (m, w) => w.Parts(1, GapCodec, m.Nodes),
                r => new Gaps(r.Parts(1, GapCodec))
            ),
        ];

    private static Incarnation NodeOf(FieldReader r) => new(r.Text(1), (int)r.Int(2));
}
