using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.QuotaProtocol;

namespace Eos.Namespace;

/// <summary>Defines the wire format of quota messages and events.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class QuotaStore
{
    private static readonly Shape<KeyValuePair<QuotaSubject, QuotaLimit>> LimitRow = new(
        "quota-limit-row",
        (v, w) =>
        {
            w.Value(1, QuotaSubject.Codec, v.Key);
            w.Value(2, QuotaLimit.Codec, v.Value);
        },
        r => KeyValuePair.Create(r.Part(1, QuotaSubject.Codec), r.Part(2, QuotaLimit.Codec))
    );

    private static readonly Shape<KeyValuePair<QuotaSubject, QuotaCorrection>> CorrectionRow = new(
        "quota-correction-row",
        (v, w) =>
        {
            w.Value(1, QuotaSubject.Codec, v.Key);
            w.Value(2, QuotaCorrection.Codec, v.Value);
        },
        r => KeyValuePair.Create(r.Part(1, QuotaSubject.Codec), r.Part(2, QuotaCorrection.Codec))
    );

    /// <summary>The codec for field 35 of a directory's snapshot.</summary>
    internal static readonly Shape<QuotaNode> NodeCodec = new(
        "quota-book",
        (v, w) =>
        {
            w.Parts(1, LimitRow, v.Limits);
            w.Parts(2, CorrectionRow, v.Corrections);
            w.Parts(3, HistoryCharge.Codec, v.History);
        },
        r => new QuotaNode
        {
            Limits = r.Parts(1, LimitRow).ToImmutableSortedDictionary(),
            Corrections = r.Parts(2, CorrectionRow).ToImmutableSortedDictionary(),
            History = r.Parts(3, HistoryCharge.Codec),
        }
    );

    public static IEnumerable<Manifest> Manifests =>
        [
            .. QuotaProtocol.Manifests,
            Manifest.Create<AskQuota>(
                "dir.ask-quota",
                (m, w) =>
                {
                    w.UInt(1, m.Directory.Value);
                    w.Value(2, OpId.Codec, m.Op);
                    w.Value(3, RecordShapes.Owner, m.Owner);
                    w.UInt(4, m.Volume);
                    w.UInt(5, m.Inodes);
                    w.Value(6, OwnerUsage.Codec, new OwnerUsage(m.Owner, m.Share));
                    w.Flag(7, m.AllowsUnlimited);
                    w.Parts(8, OwnerUsage.Codec, m.Outside);
                    w.Flag(9, m.IsRestore);
                    if (m.Upload is { } upload)
                        w.Value(10, OpId.Codec, upload);
                    w.UInt(11, m.Depth);
                },
                r => new AskQuota(
                    new DirectoryId(r.UInt(1)),
                    r.Part(2, OpId.Codec),
                    r.Part(3, RecordShapes.Owner),
                    r.UInt(4),
                    r.UInt(5),
                    r.Part(6, OwnerUsage.Codec).Usage
                )
                {
                    AllowsUnlimited = r.Flag(7),
                    Outside = r.Parts(8, OwnerUsage.Codec),
                    IsRestore = r.Flag(9),
                    Upload = r.OptionalValue(10, OpId.Codec),
                    Depth = r.UInt32(11),
                }
            ),
        ];
}
