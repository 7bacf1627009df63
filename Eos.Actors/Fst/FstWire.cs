using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Fst.FstProtocol;

namespace Eos.Fst;

/// <summary>The wire format of the messages between directories, filesystems and views.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FstWire
{
    private static readonly Shape<Held> HeldCodec = new(
        "held",
        (v, w) =>
        {
            w.UInt(1, v.File.Value);
            w.Value(2, KernelShapes.Open, v.Open);
            w.Flag(3, v.IsUpdate);
        },
        r => new Held(new FileId(r.UInt(1)), r.Part(2, KernelShapes.Open)) { IsUpdate = r.Flag(3) }
    );

    public static IEnumerable<Manifest> Manifests =>
        [
            Manifest.Create<CommitFile>(
                "fst.commit",
                (m, w) =>
                {
                    w.UInt(1, m.Directory.Value);
                    w.Value(2, KernelShapes.Op, m.Op);
                    w.Value(3, KernelShapes.Open, m.Open);
                    w.UInt(4, m.File.Value);
                    w.UInt(5, m.Size);
                    w.Part(6, KernelShapes.Sum, m.Checksum);
                    w.Filesystems(7, m.Locations);
                    w.At(8, m.Modified);
                    w.Flag(9, m.IsUpdate);
                    if (m.Next is { } next)
                        w.Value(10, KernelShapes.Open, next);
                    w.Text(11, m.Receipt);
                },
                r => new CommitFile(
                    DirectoryOf(r),
                    OpOf(r, 2),
                    r.Part(3, KernelShapes.Open),
                    new FileId(r.UInt(4)),
                    r.UInt(5),
                    r.Part(6, KernelShapes.Sum),
                    r.Filesystems(7),
                    r.At(8)
                )
                {
                    IsUpdate = r.Flag(9),
                    Next = r.OptionalValue(10, KernelShapes.Open),
                    Receipt = r.Text(11),
                }
            ),
            Manifest.Create<AbandonOpen>(
                "fst.abandon",
                (m, w) =>
                {
                    w.UInt(1, m.Directory.Value);
                    w.Value(2, KernelShapes.Op, m.Op);
                    w.Value(3, KernelShapes.Open, m.Open);
                    w.UInt(4, m.File.Value);
                },
                r => new AbandonOpen(DirectoryOf(r), OpOf(r, 2), r.Part(3, KernelShapes.Open), new FileId(r.UInt(4)))
            ),
            Manifest.Create<AttachReplica>(
                "fst.attach",
                (m, w) =>
                {
                    w.UInt(1, m.Directory.Value);
                    w.Value(2, KernelShapes.Op, m.Op);
                    w.Value(3, HeldCodec, m.Replica);
                    w.UInt(4, m.Fs.Value);
                    w.UInt(5, m.Size);
                    w.Part(6, KernelShapes.Sum, m.Checksum);
                    w.Text(7, m.Name);
                    w.Optional(8, m.Replaces?.Value);
                    w.Part(9, OrderWire.Condition, m.Condition);
                    w.Optional(10, m.Drops);
                },
                r => new AttachReplica(
                    DirectoryOf(r),
                    OpOf(r, 2),
                    r.Part(3, HeldCodec),
                    FsOf(r, 4),
                    r.UInt(5),
                    r.Part(6, KernelShapes.Sum),
                    r.Text(7),
                    OptionalFs(r, 8)
                )
                {
                    Condition = r.OptionalPart(9, OrderWire.Condition),
                    Drops = r.Optional(10),
                }
            ),
            Manifest.Create<RestoreReplica>(
                "fst.restore",
                (m, w) =>
                {
                    w.UInt(1, m.Fs.Value);
                    w.Text(2, m.Capability);
                    w.Optional(3, m.Replaces?.Value);
                    w.UInt(4, m.Ordinal);
                },
                r => new RestoreReplica(FsOf(r, 1), r.Text(2), OptionalFs(r, 3)) { Ordinal = r.UInt32(4) }
            ),
            Manifest.Create<ConvertFile>(
                "fst.convert",
                (m, w) =>
                {
                    w.UInt(1, m.Fs.Value);
                    w.Text(2, m.Source);
                    w.Text(3, m.Target);
                },
                r => new ConvertFile(FsOf(r, 1), r.Text(2), r.Text(3))
            ),
            Manifest.Create<VerifyReplica>(
                "fst.verify",
                (m, w) =>
                {
                    w.UInt(1, m.Fs.Value);
                    w.Text(2, m.Capability);
                    w.Flag(3, m.Whole);
                    w.UInt(4, (ulong)m.Corrects);
                    w.UInt(5, m.Rate);
                },
                r => new VerifyReplica(FsOf(r, 1), r.Text(2), r.Flag(3))
                {
                    Corrects = (Correction)r.UInt(4),
                    Rate = r.UInt(5),
                }
            ),
            Manifest.Create<CorrectFile>(
                "fst.correct",
                (m, w) =>
                {
                    w.UInt(1, m.Directory.Value);
                    w.Value(2, KernelShapes.Op, m.Op);
                    w.Value(3, HeldCodec, m.Replica);
                    w.UInt(4, m.Fs.Value);
                    w.Text(5, m.Name);
                    w.Optional(6, m.Size);
                    w.Part(7, KernelShapes.Sum, m.Checksum);
                },
                r => new CorrectFile(
                    DirectoryOf(r),
                    OpOf(r, 2),
                    r.Part(3, HeldCodec),
                    FsOf(r, 4),
                    r.Text(5),
                    r.Optional(6),
                    r.OptionalPart(7, KernelShapes.Sum)
                )
            ),
            Manifest.Create<ReplicaDropped>(
                "fst.dropped",
                (m, w) =>
                {
                    w.UInt(1, m.Directory.Value);
                    w.Value(2, KernelShapes.Op, m.Op);
                    w.UInt(3, m.Fs.Value);
                    w.Files(4, m.Files);
                },
                r => new ReplicaDropped(DirectoryOf(r), OpOf(r, 2), FsOf(r, 3), r.Files(4))
            ),
            Manifest.Create<WhoOwns>(
                "fst.who-owns",
                (m, w) =>
                {
                    w.UInt(1, m.Directory.Value);
                    w.Value(2, KernelShapes.Op, m.Asked);
                    w.UInt(3, m.Fs.Value);
                    w.Parts(4, HeldCodec, m.Replicas);
                    w.Flag(6, m.IsBeforeOverwrite);
                },
                r => new WhoOwns(DirectoryOf(r), OpOf(r, 2), FsOf(r, 3), r.Parts(4, HeldCodec))
                {
                    IsBeforeOverwrite = r.Flag(6),
                }
            ),
            Manifest.Create<Committed>(
                "fst.committed",
                (m, w) =>
                {
                    w.Value(1, KernelShapes.Op, m.Op);
                    w.UInt(2, m.File.Value);
                },
                r => new Committed(OpOf(r, 1), new FileId(r.UInt(2)))
            ),
            Manifest.Create<CommitRefused>(
                "fst.commit-refused",
                (m, w) =>
                {
                    w.Value(1, KernelShapes.Op, m.Op);
                    w.UInt(2, (ulong)m.Why);
                    w.Text(3, m.Text);
                },
                r => new CommitRefused(OpOf(r, 1), (Errno)r.UInt(2), r.Text(3))
            ),
            Manifest.Create<CommitUnknown>(
                "fst.commit-unknown",
                (m, w) =>
                {
                    w.Value(1, KernelShapes.Op, m.Op);
                    w.Optional(2, m.Drops);
                },
                r => new CommitUnknown(OpOf(r, 1)) { Drops = r.Optional(2) }
            ),
            Manifest.Create<Noted>(
                "fst.noted",
                (m, w) => w.Value(1, KernelShapes.Op, m.Op),
                r => new Noted(OpOf(r, 1))
            ),
            Manifest.Create<Owned>(
                "fst.owned",
                (m, w) =>
                {
                    w.Value(1, KernelShapes.Op, m.Asked);
                    w.UInt(2, m.Directory.Value);
                    w.UInts(3, [.. m.Verdicts.Select(v => (ulong)v)]);
                    w.Flag(4, m.IsDeletionPaused);
                    w.Flag(5, m.IsAfterRestore);
                },
                r => new Owned(OpOf(r, 1), new DirectoryId(r.UInt(2)), [.. r.UInts(3).Select(v => (Ownership)v)])
                {
                    IsDeletionPaused = r.Flag(4),
                    IsAfterRestore = r.Flag(5),
                }
            ),
            Manifest.Create<DropReplicas>(
                "fst.drop",
                (m, w) =>
                {
                    w.UInt(1, m.Fs.Value);
                    w.UInt(2, m.Directory.Value);
                    w.Files(3, m.Files);
                },
                r => new DropReplicas(FsOf(r, 1), new DirectoryId(r.UInt(2)), r.Files(3))
            ),
            Manifest.Create<OrderSweep>(
                "fst.sweep",
                (m, w) =>
                {
                    w.UInt(1, m.Fs.Value);
                    w.UInt(2, m.Token);
                },
                r => new OrderSweep(FsOf(r, 1), r.UInt(2))
            ),
            Manifest.Create<OrderBoot>(
                "fst.boot",
                (m, w) =>
                {
                    w.UInt(1, m.Fs.Value);
                    w.Flag(2, m.Sweeps);
                    w.Flag(3, m.Relabels);
                },
                r => new OrderBoot(FsOf(r, 1)) { Sweeps = r.Flag(2), Relabels = r.Flag(3) }
            ),
            Manifest.Create(ReportShapes.Report.Name, ReportShapes.Report.Write, ReportShapes.Report.Read),
        ];

    private static DirectoryId DirectoryOf(FieldReader r) => new(r.UInt(1));

    private static OpId OpOf(FieldReader r, int field) => r.Part(field, KernelShapes.Op);

    private static FsId? OptionalFs(FieldReader r, int field) =>
        r.Optional(field) is { } fs ? new FsId(checked((uint)fs)) : null;

    private static FsId FsOf(FieldReader r, int field) => new(r.UInt32(field));
}
