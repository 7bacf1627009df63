using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>Encodes the entries that <c>ls</c> and <c>stat</c> return.</summary>
internal static class ListingWire
{
    public static readonly Shape<Entry> Codec = new(
        "listed",
        (v, w) =>
        {
            w.Text(1, v.Name);
            w.UInt(2, (ulong)v.Kind);
            w.UInt(3, v.Id);
            w.UInt(4, v.Attributes.Mode);
            w.Value(5, RecordShapes.Owner, v.Attributes.Owner);
            w.Value(6, RecordShapes.Times, v.Attributes.Times);
            w.Flag(7, v.Attributes.Extended);
            w.UInt(8, v.Size);
            w.UInt(9, v.Replicas);
            w.Part(10, KernelShapes.Sum, v.Checksum);
            w.Text(11, v.Target);
            w.UInt(12, v.Layout.Value);
            w.Flag(13, v.IsOnTape);
            w.UInt(30, v.Origin.Value);
            w.UInt(31, v.OtherLinks);
            w.At(32, v.Accessed);
            w.UInt(33, v.Special.Type);
            w.UInt(34, v.Special.Device);
            w.UInt(40, v.SetIds);
            w.Flag(41, v.IsSpread);
            w.Text(42, v.Holes);
            w.Flag(43, v.NeedsOpen);
            w.Flag(44, v.IsDelegated);
            w.Flag(45, v.IsModeInherited);
            w.Flag(46, v.IsOfTeam);
            w.UInt(47, v.Home);
            w.UInts(48, v.AccessPath);
        },
        r => new Entry(
            r.Text(1),
            (EntryKind)r.UInt(2),
            r.UInt(3),
            new EntryAttributes(r.UInt32(4), r.Part(5, RecordShapes.Owner), r.Part(6, RecordShapes.Times), r.Flag(7)),
            r.UInt(8),
            r.UInt32(9),
            r.Part(10, KernelShapes.Sum)
        )
        {
            Target = r.Text(11),
            Layout = new LayoutId(r.UInt32(12)),
            IsOnTape = r.Flag(13),
            Origin = new FileId(r.UInt(30)),
            OtherLinks = r.UInt(31),
            Accessed = r.At(32),
            Special = new SpecialFile(r.UInt32(33), r.UInt32(34)),
            SetIds = r.UInt32(40),
            IsSpread = r.Flag(41),
            Holes = r.Text(42),
            NeedsOpen = r.Flag(43),
            IsDelegated = r.Flag(44),
            IsModeInherited = r.Flag(45),
            IsOfTeam = r.Flag(46),
            Home = r.UInt(47),
            AccessPath = r.UInts(48),
        }
    );
}
