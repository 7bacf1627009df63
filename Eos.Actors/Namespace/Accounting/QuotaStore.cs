using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Wire;
using static Eos.Namespace.QuotaProtocol;

namespace Eos.Namespace;

/// <summary>Defines the wire format of quota messages and events.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class QuotaStore
{
    private static readonly Shape<QuotaSubject> SubjectCodec = new(
        "quota-subject",
        (v, w) =>
        {
            w.UInt(1, (ulong)v.Kind);
            w.UInt(2, v.Id);
        },
        r => new QuotaSubject((QuotaKind)r.UInt(1), r.UInt32(2))
    );

    private static readonly Shape<QuotaLimit> LimitCodec = new(
        "quota-limit",
        (v, w) =>
        {
            w.UInt(1, v.Volume);
            w.UInt(2, v.Inodes);
        },
        r => new QuotaLimit(r.UInt(1), r.UInt(2))
    );

    private static readonly Shape<QuotaCorrection> CorrectionCodec = new(
        "quota-correction",
        (v, w) =>
        {
            w.Int(1, v.Files);
            w.Int(2, v.Logical);
            w.Int(3, v.Physical);
        },
        r => new QuotaCorrection(r.Int(1), r.Int(2), r.Int(3))
    );

    private static readonly Shape<KeyValuePair<QuotaSubject, QuotaLimit>> LimitRow = new(
        "quota-limit-row",
        (v, w) =>
        {
            w.Value(1, SubjectCodec, v.Key);
            w.Value(2, LimitCodec, v.Value);
        },
        r => KeyValuePair.Create(r.Part(1, SubjectCodec), r.Part(2, LimitCodec))
    );

    private static readonly Shape<KeyValuePair<QuotaSubject, QuotaCorrection>> CorrectionRow = new(
        "quota-correction-row",
        (v, w) =>
        {
            w.Value(1, SubjectCodec, v.Key);
            w.Value(2, CorrectionCodec, v.Value);
        },
        r => KeyValuePair.Create(r.Part(1, SubjectCodec), r.Part(2, CorrectionCodec))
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
            DirectoryWire.Command<SetQuota>(
                "dir.set-quota",
                (m, w) =>
                {
                    w.Value(3, SubjectCodec, m.Subject);
                    w.Optional(4, m.Volume);
                    w.Optional(5, m.Inodes);
                    w.Flag(6, m.OnlyThere);
                    w.Flag(7, m.Enforces);
                },
                r => new SetQuota(
                    DirectoryWire.To(r),
                    DirectoryWire.CallOf(r),
                    r.Part(3, SubjectCodec),
                    r.Optional(4),
                    r.Optional(5),
                    r.Flag(6)
                )
                {
                    Enforces = r.Flag(7),
                }
            ),
            DirectoryWire.Command<EndQuotaNode>(
                "dir.end-quota-node",
                (_, _) => { },
                r => new EndQuotaNode(DirectoryWire.To(r), DirectoryWire.CallOf(r))
            ),
            DirectoryWire.Command<CorrectQuota>(
                "dir.correct-quota",
                (m, w) =>
                {
                    w.Value(3, SubjectCodec, m.Subject);
                    w.Optional(4, m.Logical);
                    w.Optional(5, m.Physical);
                    w.Optional(6, m.Inodes);
                },
                r => new CorrectQuota(
                    DirectoryWire.To(r),
                    DirectoryWire.CallOf(r),
                    r.Part(3, SubjectCodec),
                    r.Optional(4),
                    r.Optional(5),
                    r.Optional(6)
                )
            ),
            DirectoryWire.Command<RecountQuota>(
                "dir.recount-quota",
                (_, _) => { },
                r => new RecountQuota(DirectoryWire.To(r), DirectoryWire.CallOf(r))
            ),
            DirectoryWire.Command<RecountTotals>(
                "dir.recount-totals",
                (_, _) => { },
                r => new RecountTotals(DirectoryWire.To(r), DirectoryWire.CallOf(r))
            ),
            DirectoryWire.Query<AskQuota>(
                "dir.ask-quota",
                (m, w) =>
                {
                    w.Value(3, RecordShapes.Owner, m.Owner);
                    w.UInt(4, m.Volume);
                    w.UInt(5, m.Inodes);
                    w.Value(6, TotalsStore.UsageCodec, new OwnerUsage(m.Owner, m.Share));
                    w.Flag(7, m.AllowsUnlimited);
                    w.Parts(8, TotalsStore.UsageCodec, m.Outside);
                },
                r => new AskQuota(
                    DirectoryWire.To(r),
                    DirectoryWire.OpOf(r),
                    r.Part(3, RecordShapes.Owner),
                    r.UInt(4),
                    r.UInt(5),
                    r.Part(6, TotalsStore.UsageCodec).Usage
                )
                {
                    AllowsUnlimited = r.Flag(7),
                    Outside = r.Parts(8, TotalsStore.UsageCodec),
                }
            ),
            DirectoryWire.Query<AskShare>(
                "dir.ask-share",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.Value(4, RecordShapes.Owner, m.Owner);
                    w.Value(5, KernelShapes.Op, m.By);
                    w.Flag(6, m.Replaces);
                },
                r => new AskShare(
                    DirectoryWire.To(r),
                    DirectoryWire.OpOf(r),
                    r.Text(3),
                    r.Part(4, RecordShapes.Owner),
                    r.Part(5, KernelShapes.Op),
                    r.Flag(6)
                )
            ),
            DirectoryWire.Reply<ShareSaid>(
                "dir.share-said",
                (m, w) => w.Value(3, TotalsStore.UsageCodec, new OwnerUsage(default, m.Share)),
                r => new ShareSaid(DirectoryWire.To(r), DirectoryWire.OpOf(r), r.Part(3, TotalsStore.UsageCodec).Usage)
            ),
            DirectoryWire.Query<ReadQuota>(
                "dir.read-quota",
                (_, _) => { },
                r => new ReadQuota(DirectoryWire.To(r), DirectoryWire.OpOf(r))
            ),
            DirectoryWire.Reply<QuotaSaid>(
                "dir.quota-said",
                (m, w) =>
                {
                    w.Text(3, m.Refusal);
                    w.Optional(4, m.Left);
                },
                r => new QuotaSaid(DirectoryWire.To(r), DirectoryWire.OpOf(r), r.Text(3), r.Optional(4))
            ),
            DirectoryWire.Reply<QuotaRead>(
                "dir.quota-read",
                (m, w) =>
                {
                    w.Part(3, RecordShapes.Directory, m.Self);
                    w.Part(4, NodeCodec, m.Book);
                    w.Parts(5, TotalsStore.UsageCodec, m.Usage);
                },
                r => new QuotaRead(
                    DirectoryWire.To(r),
                    DirectoryWire.OpOf(r),
                    r.Part(3, RecordShapes.Directory),
                    r.Part(4, NodeCodec),
                    r.Parts(5, TotalsStore.UsageCodec)
                )
            ),
            DirectoryStore.Event<QuotaLimited>(
                "dir.e.quota-limited",
                (m, w) =>
                {
                    w.Value(2, SubjectCodec, m.Subject);
                    w.Value(3, LimitCodec, m.Limit);
                },
                r => new QuotaLimited(DirectoryStore.At(r), r.Part(2, SubjectCodec), r.Part(3, LimitCodec))
            ),
            DirectoryStore.Event<QuotaEnded>(
                "dir.e.quota-ended",
                (_, _) => { },
                r => new QuotaEnded(DirectoryStore.At(r))
            ),
            DirectoryStore.Event<QuotaCorrected>(
                "dir.e.quota-corrected",
                (m, w) =>
                {
                    w.Value(2, SubjectCodec, m.Subject);
                    w.Value(3, CorrectionCodec, m.Correction);
                },
                r => new QuotaCorrected(DirectoryStore.At(r), r.Part(2, SubjectCodec), r.Part(3, CorrectionCodec))
            ),
            DirectoryStore.Event<QuotaRecounted>(
                "dir.e.quota-recounted",
                (_, _) => { },
                r => new QuotaRecounted(DirectoryStore.At(r))
            ),
            DirectoryStore.Event<TotalsRecounted>(
                "dir.e.totals-recounted",
                (m, w) =>
                {
                    w.Value(2, RecordShapes.Counts, m.Counts);
                    w.Parts(3, TotalsStore.UsageCodec, m.Own);
                },
                r => new TotalsRecounted(
                    DirectoryStore.At(r),
                    r.Part(2, RecordShapes.Counts),
                    r.Parts(3, TotalsStore.UsageCodec)
                )
            ),
        ];
}
