using Eos.Api;
using Eos.Kernel;
using Eos.Traffic;
using Eos.Wire;

namespace Eos.Fst;

/// <summary>The wire format of capabilities, signed and sent in URLs. Field numbers are never reused.</summary>
internal static class CapabilityWire
{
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
            w.Part(7, CapabilityContent.Codec, c.Content);
            w.Part(8, CapabilityGrant.Codec, c.Grant);
            w.Parts(9, ReplicaPlace.Codec, c.Places);
            w.Part(10, CapabilityPace.Codec, c.Pace);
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
            w.Part(17, HandleTerms.Codec, c.Handle);
            w.Flag(30, c.IsBackground);
            w.Flag(31, c.IsJoin);
            w.Flag(50, c.LinksParts);
            w.Part(24, TransferClient.Codec, c.Client);
            w.Text(32, c.Receipt);
            w.Flag(33, c.IsSmall);
            w.Flag(80, c.IsHeld);
            if (c.Attempt is { } attempt)
                w.Value(81, KernelShapes.Op, attempt);
            w.Flag(40, c.IsPull);
            w.Part(41, RebuiltStripe.Codec, c.Rebuilt);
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
            r.Parts(9, ReplicaPlace.Codec),
            r.Part(7, CapabilityContent.Codec),
            r.Part(8, CapabilityGrant.Codec)
        )
        {
            Pace = r.Part(10, CapabilityPace.Codec),
            Modified = r.Optional(11) is { } at ? new Instant((long)at) : null,
            Updates = r.OptionalValue(12, KernelShapes.Open),
            IsConversion = r.Flag(14),
            Converts = r.OptionalValue(18, KernelShapes.Open),
            Generation = r.UInt32(13),
            Lineage = r.OptionalValue(70, PreservedName.Codec),
            Snapshot = r.OptionalPart(71, SnapshotRead.Codec),
            IsWriteOnly = r.Flag(15),
            Allowed = r.Optional(16),
            Handle = r.OptionalPart(17, HandleTerms.Codec),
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
            Client = r.OptionalPart(24, TransferClient.Codec),
            Receipt = r.Text(32),
            IsSmall = r.Flag(33),
            IsHeld = r.Flag(80),
            Attempt = r.OptionalValue(81, KernelShapes.Op),
            IsPull = r.Flag(40),
            Rebuilt = r.OptionalPart(41, RebuiltStripe.Codec),
            IsExactVersion = r.Flag(42),
        }
    );
}
