using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Serializes the messages, events and state of file handovers between directories.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class HandoverWire
{
    public static readonly Shape<VersionPlan> Plan = VersionPlan.Codec;

    /// <summary>The codec of a handover, used in events and, while it is pending, in snapshots.</summary>
    public static readonly Shape<Handover> Shape = Handover.Codec;

    private static readonly Shape<(FileId File, Instant At)> DepartedCodec = new(
        "departed",
        (v, w) =>
        {
            w.UInt(1, v.File.Value);
            w.At(2, v.At);
        },
        r => (new FileId(r.UInt(1)), r.At(2))
    );

    public static readonly Shape<Displacement> Displaced = Displacement.Codec;

    public static IEnumerable<Manifest> Manifests =>
        [
            Adopt.Manifest,
            HandOverFile.Manifest,
            LockFile.Manifest,
            FileAdopted.Manifest,
            FileLocked.Manifest,
            HandoverEnded.Manifest,
        ];

    public static void WriteState(DirectoryState s, FieldWriter w)
    {
        w.Parts(40, Shape, s.Outbox.Values);
        w.UInt(41, s.Handed);
        w.Parts(42, DepartedCodec, s.Departed);
    }

    public static DirectoryState ReadState(DirectoryState s, FieldReader r)
    {
        var departed = r.Parts(42, DepartedCodec);
        return s with
        {
            Outbox = r.Parts(40, Shape).ToImmutableSortedDictionary(h => h.Number, h => h),
            Handed = r.UInt(41),
            Departed = [.. departed],
            Away = [.. departed.Select(d => d.File)],
        };
    }
}
