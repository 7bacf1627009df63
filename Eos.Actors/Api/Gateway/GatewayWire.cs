using Eos.Fst;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>Serializes gateway messages. Field 1 is a request's header or a response's operation id.</summary>
public static partial class GatewayWire
{
    public static IEnumerable<Manifest> Manifests => [.. Requests, .. Replies];

    private static IEnumerable<Manifest> Requests =>
        [
            Request<MakeDirectory>(
                "gw.mkdir",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Flag(3, m.Parents);
                    w.Optional(4, m.Mode);
                    w.Flag(5, m.IsModeForParents);
                    w.Flag(6, m.IsPosix);
                    w.Flag(7, m.IsModeInherited);
                },
                r => new MakeDirectory(HeadOf(r), r.Text(2), r.Flag(3), (uint?)r.Optional(4))
                {
                    IsModeForParents = r.Flag(5),
                    IsPosix = r.Flag(6),
                    IsModeInherited = r.Flag(7),
                }
            ),
            Request<RemoveFile>(
                "gw.rm",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Flag(12, m.IsForced);
                    w.Flag(14, m.SkipsWorkflows);
                    w.Flag(15, m.IsTemporary);
                    w.Optional(13, m.Only?.Value);
                },
                r => new RemoveFile(HeadOf(r), r.Text(2))
                {
                    IsForced = r.Flag(12),
                    Only = FileOf(r, 13),
                    IsTemporary = r.Flag(15),
                    SkipsWorkflows = r.Flag(14),
                }
            ),
            Request<RemoveDirectory>(
                "gw.rmdir",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Flag(3, m.IsRecycled);
                },
                r => new RemoveDirectory(HeadOf(r), r.Text(2)) { IsRecycled = r.Flag(3) }
            ),
            Request<Rename>(
                "gw.rename",
                (m, w) =>
                {
                    w.Text(2, m.From);
                    w.Text(3, m.To);
                    w.Flag(4, m.Overwrite);
                    w.Flag(5, m.IsExact);
                    w.Flag(6, m.IsTrial);
                    w.Flag(7, m.IsExchange);
                },
                r => new Rename(HeadOf(r), r.Text(2), r.Text(3), r.Flag(4))
                {
                    IsExact = r.Flag(5),
                    IsTrial = r.Flag(6),
                    IsExchange = r.Flag(7),
                }
            ),
            Request<OpenWrite>(
                "gw.open-write",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Optional(3, m.Size);
                    w.Flag(4, m.Overwrite);
                    w.Optional(5, (ulong?)m.Checksum);
                    w.Filesystems(6, m.Excluded);
                    w.Map(7, m.Options);
                    w.Optional(8, m.Replaces?.Value);
                    w.Optional(9, m.Mode);
                    w.UInt(10, (ulong)m.Opening);
                    w.Filesystems(21, m.Beside);
                    w.Flag(20, m.IsTrial);
                    w.Flag(30, m.Continues);
                    w.Map(22, m.OfNewKey);
                    w.Part(34, FileImport.Codec, m.Import);
                    w.Bytes(31, m.Bytes.Span);
                    w.Text(32, m.Supersedes);
                    w.Text(33, m.Parts);
                    w.Flag(35, m.IsConcurrent);
                    w.Text(36, m.Abandons);
                    w.Part(37, CachedBucket.Codec, m.Bucket);
                    w.UInt(80, (ulong)m.Sender);
                },
                r => new OpenWrite(HeadOf(r), r.Text(2), r.Optional(3), r.Flag(4), (ChecksumType?)r.Optional(5))
                {
                    Excluded = r.Filesystems(6),
                    Options = r.Map(7),
                    Replaces = FileOf(r, 8),
                    Mode = (uint?)r.Optional(9),
                    Opening = (Opening)r.UInt(10),
                    Beside = r.Filesystems(21),
                    IsTrial = r.Flag(20),
                    Continues = r.Flag(30),
                    OfNewKey = r.Map(22),
                    Import = r.OptionalPart(34, FileImport.Codec),
                    Bytes = r.Bytes(31),
                    Supersedes = r.Text(32),
                    Parts = r.Text(33),
                    IsConcurrent = r.Flag(35),
                    Abandons = r.Text(36),
                    Bucket = r.OptionalPart(37, CachedBucket.Codec),
                    Sender = (UploadSender)r.UInt(80),
                }
            ),
            Request<AdjustReplicas>(
                "gw.adjust",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Flag(3, m.KeepsAll);
                    w.Filesystems(4, m.Excluded);
                },
                r => new AdjustReplicas(HeadOf(r), r.Text(2), r.Flag(3)) { Excluded = r.Filesystems(4) }
            ),
            Request<VerifyReplicas>(
                "gw.verify",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Optional(3, m.Fs?.Value);
                    w.Flag(4, m.Glance);
                    w.UInt(5, (ulong)m.Corrects);
                    w.UInt(6, m.Rate);
                },
                r => new VerifyReplicas(HeadOf(r), r.Text(2), FsOf(r, 3))
                {
                    Glance = r.Flag(4),
                    Corrects = (FstProtocol.Correction)r.UInt(5),
                    Rate = r.UInt(6),
                }
            ),
            Request<CopyReplica>(
                "gw.copy-replica",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.UInt(3, m.Source.Value);
                    w.UInt(4, m.Target.Value);
                    w.Flag(5, m.Moves);
                },
                r => new CopyReplica(HeadOf(r), r.Text(2), new FsId(r.UInt32(3)), new FsId(r.UInt32(4)), r.Flag(5))
            ),
            Request<ChangeLayout>(
                "gw.layout",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Optional(3, (ulong?)m.Stripes);
                    w.Optional(4, m.Type?.Value);
                    w.Optional(5, (ulong?)m.Checksum);
                },
                r => new ChangeLayout(
                    HeadOf(r),
                    r.Text(2),
                    (int?)r.Optional(3),
                    r.Optional(4) is { } id ? new LayoutId(checked((uint)id)) : null,
                    (ChecksumType?)r.Optional(5)
                )
            ),
            Request<ConvertFile>(
                "gw.convert",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.UInt(3, m.Layout.Value);
                },
                r => new ConvertFile(HeadOf(r), r.Text(2), new LayoutId(r.UInt32(3)))
            ),
            Request<DropReplica>(
                "gw.drop-replica",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.UInt(3, m.Fs.Value);
                },
                r => new DropReplica(HeadOf(r), r.Text(2), new FsId(r.UInt32(3)))
            ),
            Request<OpenRead>(
                "gw.open-read",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Filesystems(3, m.Excluded);
                    w.Map(4, m.Options);
                    w.Flag(5, m.TakesBytes);
                },
                r => new OpenRead(HeadOf(r), r.Text(2))
                {
                    Excluded = r.Filesystems(3),
                    Options = r.Map(4),
                    TakesBytes = r.Flag(5),
                }
            ),
            Request<List>(
                "gw.list",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Text(3, m.After);
                    w.Flag(4, m.Long);
                    w.Flag(5, m.FlushesMounts);
                },
                r => new List(HeadOf(r), r.Text(2), r.Text(3), r.Flag(4)) { FlushesMounts = r.Flag(5) }
            ),
            Request<Stat>(
                "gw.stat",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Flag(3, m.IsOfStored);
                },
                r => new Stat(HeadOf(r), r.Text(2)) { IsOfStored = r.Flag(3) }
            ),
            Request<Inform>("gw.inform", (m, w) => w.Text(2, m.Path), r => new Inform(HeadOf(r), r.Text(2))),
            Request<ListFilesystems>("gw.fs", (_, _) => { }, r => new ListFilesystems(HeadOf(r))),
            Request<ListNodes>("gw.nodes", (_, _) => { }, r => new ListNodes(HeadOf(r))),
            Request<ListGroups>("gw.groups", (_, _) => { }, r => new ListGroups(HeadOf(r))),
            Request<ListSpaces>("gw.spaces", (_, _) => { }, r => new ListSpaces(HeadOf(r))),
            Request<AskStatistics>("gw.ns", (_, _) => { }, r => new AskStatistics(HeadOf(r))),
            Request<MoveMaster>(
                "gw.master-move",
                (m, w) => w.Text(2, m.Node),
                r => new MoveMaster(HeadOf(r), r.Text(2))
            ),
            Request<SetMasterFailover>(
                "gw.master-failover",
                (m, w) => w.Flag(2, m.On),
                r => new SetMasterFailover(HeadOf(r), r.Flag(2))
            ),
            Request<ClearMasterLog>("gw.master-clear", (_, _) => { }, r => new ClearMasterLog(HeadOf(r))),
            Request<ReadMasterLog>("gw.master-log", (_, _) => { }, r => new ReadMasterLog(HeadOf(r))),
            Request<AskVersion>("gw.version", (_, _) => { }, r => new AskVersion(HeadOf(r))),
        ];

    private static FsId? FsOf(FieldReader r, int field) =>
        r.Optional(field) is { } fs ? new FsId(checked((uint)fs)) : null;

    private static FileId? FileOf(FieldReader r, int field) => r.Optional(field) is { } file ? new FileId(file) : null;

    internal static Head HeadOf(FieldReader r) => r.Part(1, HeadCodec);

    internal static OpId OpOf(FieldReader r) => r.Part(1, KernelShapes.Op);

    internal static Manifest Request<T>(string name, Action<T, FieldWriter> write, Func<FieldReader, T> read)
        where T : class, IRequest =>
        Manifest.Create(
            name,
            (m, w) =>
            {
                w.Part(1, HeadCodec, m.Head);
                write(m, w);
            },
            read
        );

    internal static Manifest Reply<T>(string name, Action<T, FieldWriter> write, Func<FieldReader, T> read)
        where T : class, IReply =>
        Manifest.Create(
            name,
            (m, w) =>
            {
                w.Value(1, KernelShapes.Op, m.Op);
                write(m, w);
            },
            read
        );
}
