using Eos.Api;
using Eos.Kernel;
using Eos.Traffic;
using Eos.Wire;

namespace Eos.Fst;

/// <summary>The wire format of capabilities, signed and sent in URLs. Field numbers are never reused.</summary>
internal static class CapabilityWire
{
    private static readonly Shape<CapabilityContent> Content = new(
        "capability-content",
        (c, w) =>
        {
            w.UInt(1, c.Layout.Value);
            w.Part(2, KernelShapes.Sum, c.Checksum);
            w.Optional(3, c.Size);
            w.UInt(4, c.MinSize);
            w.UInt(5, c.MaxSize);
            w.UInt(6, c.Booking);
        },
        r => new CapabilityContent(
            new LayoutId(r.UInt32(1)),
            r.Part(2, KernelShapes.Sum),
            r.Optional(3),
            r.UInt(4),
            r.UInt(5),
            r.UInt(6)
        )
    );

    private static readonly Shape<CapabilityGrant> Grant = new(
        "capability-grant",
        (g, w) =>
        {
            w.UInt(1, g.Uid);
            w.UInt(2, g.Gid);
            w.At(3, g.Expires);
        },
        r => new CapabilityGrant(r.UInt32(1), r.UInt32(2), r.At(3))
    );

    private static readonly Shape<CapabilityPace> Pace = new(
        "capability-pace",
        (p, w) =>
        {
            w.UInt(1, p.Bandwidth);
            w.Flag(2, p.SyncsEach);
        },
        r => new CapabilityPace(r.UInt(1), r.Flag(2))
    );

    private static readonly Shape<ReplicaPlace> Location = new(
        "replica-place",
        (p, w) =>
        {
            w.UInt(1, p.Fs.Value);
            w.Text(2, p.Host);
            w.UInt(3, (ulong)p.Port);
            w.UInt(4, (ulong)p.RootPort);
            w.Flag(5, p.IsEncrypted);
            w.Optional(6, (ulong?)p.LikelyStripe);
            w.Flag(7, p.IsSuspect);
        },
        r => new ReplicaPlace(new FsId(r.UInt32(1)), r.Text(2), (int)r.UInt(3))
        {
            RootPort = (int)r.UInt(4),
            IsEncrypted = r.Flag(5),
            LikelyStripe = (int?)r.Optional(6),
            IsSuspect = r.Flag(7),
        }
    );

    private static readonly Shape<HandleTerms> Handle = new(
        "handle-terms",
        (h, w) =>
        {
            w.Text(1, h.Holder);
            w.Flag(2, h.IsAllOrNothing);
            w.Flag(3, h.IsNew);
            w.Flag(4, h.IsDirect);
        },
        r => new HandleTerms(r.Text(1), r.Flag(2), r.Flag(3)) { IsDirect = r.Flag(4) }
    );

    private static readonly Shape<TransferClient> Client = new(
        "transfer-client",
        (c, w) =>
        {
            w.Text(1, c.Name);
            w.Text(2, c.Host);
            w.Text(3, c.Protocol);
            w.Text(4, c.App);
            w.Text(5, c.Workflow);
            w.Flag(6, c.ReportsClose);
        },
        r => new TransferClient(r.Text(1), r.Text(2), r.Text(3), r.Text(4))
        {
            Workflow = r.Text(5),
            ReportsClose = r.Flag(6),
        }
    );

    private static readonly Shape<RebuiltStripe> Rebuilt = new(
        "rebuilt-stripe",
        (v, w) =>
        {
            w.UInt(1, (uint)v.Index);
            w.Optional(2, v.Replaces?.Value);
            w.Part(3, OrderWire.Condition, v.Condition);
        },
        r => new RebuiltStripe(
            (int)r.UInt32(1),
            r.Optional(2) is { } fs ? new FsId(checked((uint)fs)) : null,
            r.Part(3, OrderWire.Condition)
        )
    );

    /// <remarks>Field 6 is reserved; it held the filesystems without their addresses.</remarks>
    public static readonly Shape<Capability> Codec = new(
        "capability",
        (c, w) =>
        {
            w.UInt(1, (ulong)c.Operation);
            w.Value(2, KernelShapes.Open, c.Open);
            w.UInt(3, c.File.Value);
            w.UInt(4, c.Directory.Value);
            w.Text(5, c.Path);
            w.Part(7, Content, c.Content);
            w.Part(8, Grant, c.Grant);
            w.Parts(9, Location, c.Places);
            w.Part(10, Pace, c.Pace);
            w.Optional(11, (ulong?)c.Modified?.Nanoseconds);
            w.Flag(14, c.IsConversion);
            if (c.Updates is { } updated)
                w.Value(12, KernelShapes.Open, updated);
            if (c.Converts is { } converted)
                w.Value(18, KernelShapes.Open, converted);
            w.UInt(13, c.Generation);
            if (c.Lineage is { } lineage)
                w.Value(70, PreservedName.Codec, lineage);
            w.Part(71, SnapshotRead.Codec, c.Snapshot);
            w.Flag(15, c.IsWriteOnly);
            w.Optional(16, c.Allowed);
            w.Part(17, Handle, c.Handle);
            w.Flag(30, c.IsBackground);
            w.Flag(31, c.IsJoin);
            w.Flag(50, c.LinksParts);
            w.Part(24, Client, c.Client);
            w.Text(32, c.Receipt);
            w.Flag(33, c.IsSmall);
            w.Flag(80, c.IsHeld);
            if (c.Attempt is { } attempt)
                w.Value(81, KernelShapes.Op, attempt);
            w.Flag(40, c.IsPull);
            w.Part(41, Rebuilt, c.Rebuilt);
            w.Flag(42, c.IsExactVersion);
            w.Flag(43, c.IoClass == IoClass.UrgentRepair);
            w.Flag(44, c.IoClass == IoClass.Background);
        },
        r => new Capability(
            (CapabilityOperation)r.UInt(1),
            r.Part(2, KernelShapes.Open),
            new FileId(r.UInt(3)),
            new DirectoryId(r.UInt(4)),
            r.Text(5),
            r.Parts(9, Location),
            r.Part(7, Content),
            r.Part(8, Grant)
        )
        {
            Pace = r.Part(10, Pace),
            Modified = r.Optional(11) is { } at ? new Instant((long)at) : null,
            Updates = r.OptionalValue(12, KernelShapes.Open),
            IsConversion = r.Flag(14),
            Converts = r.OptionalValue(18, KernelShapes.Open),
            Generation = r.UInt32(13),
            Lineage = r.OptionalValue(70, PreservedName.Codec),
            Snapshot = r.OptionalPart(71, SnapshotRead.Codec),
            IsWriteOnly = r.Flag(15),
            Allowed = r.Optional(16),
            Handle = r.OptionalPart(17, Handle),
            // Older nodes know only field 30.
            IoClass = (r.Flag(30), r.Flag(43), r.Flag(44)) switch
            {
                (false, _, _) => IoClass.Client,
                (_, true, _) => IoClass.UrgentRepair,
                (_, _, true) => IoClass.Background,
                _ => IoClass.Repair,
            },
            IsJoin = r.Flag(31),
            LinksParts = r.Flag(50),
            Client = r.OptionalPart(24, Client),
            Receipt = r.Text(32),
            IsSmall = r.Flag(33),
            IsHeld = r.Flag(80),
            Attempt = r.OptionalValue(81, KernelShapes.Op),
            IsPull = r.Flag(40),
            Rebuilt = r.OptionalPart(41, Rebuilt),
            IsExactVersion = r.Flag(42),
        }
    );
}
