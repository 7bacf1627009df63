using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

public static partial class GatewayWire
{
    internal static readonly Shape<Redirect> RedirectCodec = new("redirect", WriteRedirect, ReadRedirect);

    private static IEnumerable<Manifest> Replies =>
        [
            Reply<Done>("gw.r.done", (m, w) => w.Text(2, m.Warning), r => new Done(OpOf(r)) { Warning = r.Text(2) }),
            Reply<Refused>(
                "gw.r.refused",
                (m, w) =>
                {
                    w.UInt(2, (ulong)m.Why);
                    w.Text(3, m.Text);
                    w.UInt(4, (ulong)m.Reason);
                },
                r => new Refused(OpOf(r), (Errno)r.UInt(2), r.Text(3)) { Reason = (ErrorReason)r.UInt(4) }
            ),
            Reply<Unknown>("gw.r.unknown", (m, w) => w.Text(2, m.Text), r => new Unknown(OpOf(r), r.Text(2))),
            Reply<Arranged>(
                "gw.r.arranged",
                (m, w) => w.Parts(2, WorkCodec, m.Work),
                r => new Arranged(OpOf(r), r.Parts(2, WorkCodec))
            ),
            Manifest.Create<Redirect>("gw.r.redirect", WriteRedirect, ReadRedirect),
            Reply<Listing>(
                "gw.r.listing",
                (m, w) =>
                {
                    w.Parts(2, ListingWire.Codec, m.Entries);
                    w.Flag(3, m.More);
                },
                r => new Listing(OpOf(r), r.Parts(2, ListingWire.Codec), r.Flag(3))
            ),
            Reply<Status>(
                "gw.r.status",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Part(3, ListingWire.Codec, m.Entry);
                    w.Text(4, m.RealPath);
                },
                r => new Status(OpOf(r), r.Text(2), r.Part(3, ListingWire.Codec)) { RealPath = r.Text(4) }
            ),
            Reply<FileInformation>(
                "gw.r.file",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.UInt(3, m.Parent.Value);
                    w.Part(4, RecordShapes.File, m.File);
                    w.Parts(5, ViewWire.Fs, m.Replicas);
                    w.Filesystems(6, m.Unlinked);
                    w.Filesystems(7, m.Damaged);
                    w.Filesystems(8, m.Absent);
                    w.Filesystems(9, m.Dead);
                },
                r => new FileInformation(
                    OpOf(r),
                    r.Text(2),
                    new DirectoryId(r.UInt(3)),
                    r.Part(4, RecordShapes.File),
                    r.Parts(5, ViewWire.Fs)
                )
                {
                    Unlinked = r.Filesystems(6),
                    Damaged = r.Filesystems(7),
                    Absent = r.Filesystems(8),
                    Dead = r.Filesystems(9),
                }
            ),
            Reply<DirectoryInformation>(
                "gw.r.directory",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Part(3, RecordShapes.Directory, m.Directory);
                    w.UInt(4, m.Files);
                    w.UInt(5, m.Directories);
                    w.UInt(6, m.Bytes);
                    w.Value(7, RecordShapes.Tree, m.Tree);
                },
                r => new DirectoryInformation(
                    OpOf(r),
                    r.Text(2),
                    r.Part(3, RecordShapes.Directory),
                    r.UInt(4),
                    r.UInt(5),
                    r.UInt(6)
                )
                {
                    Tree = r.Part(7, RecordShapes.Tree),
                }
            ),
            Reply<Filesystems>(
                "gw.r.fs",
                (m, w) => w.Parts(2, ViewWire.Fs, m.Rows),
                r => new Filesystems(OpOf(r), r.Parts(2, ViewWire.Fs))
            ),
            Reply<Nodes>(
                "gw.r.nodes",
                (m, w) => w.Parts(2, ViewWire.Node, m.Rows),
                r => new Nodes(OpOf(r), r.Parts(2, ViewWire.Node))
            ),
            Reply<Groups>(
                "gw.r.groups",
                (m, w) => w.Parts(2, ViewWire.Group, m.Rows),
                r => new Groups(OpOf(r), r.Parts(2, ViewWire.Group))
            ),
            Reply<Spaces>(
                "gw.r.spaces",
                (m, w) => w.Parts(2, ViewWire.Space, m.Rows),
                r => new Spaces(OpOf(r), r.Parts(2, ViewWire.Space))
            ),
            Reply<Statistics>(
                "gw.r.ns",
                (m, w) =>
                {
                    w.Part(2, NamespaceCodec, m.Namespace);
                    w.Part(3, ProcessCodec, m.Process);
                    w.Parts(4, CommandCodec, m.Commands);
                    w.Part(5, LeadershipCodec, m.Leadership);
                    w.Map(6, m.Figures);
                },
                r => new Statistics(
                    OpOf(r),
                    r.Part(2, NamespaceCodec),
                    r.Part(3, ProcessCodec),
                    r.Parts(4, CommandCodec),
                    r.Part(5, LeadershipCodec)
                )
                {
                    Figures = r.Map(6),
                }
            ),
            Reply<MasterMoved>(
                "gw.r.master-moved",
                (m, w) => w.Flag(2, m.WasThere),
                r => new MasterMoved(OpOf(r), r.Flag(2))
            ),
            Reply<MasterLog>(
                "gw.r.master-log",
                (m, w) => w.Parts(2, LineCodec, m.Lines),
                r => new MasterLog(OpOf(r), r.Parts(2, LineCodec))
            ),
            Reply<InstanceVersion>(
                "gw.r.version",
                (m, w) =>
                {
                    w.Text(2, m.Instance);
                    w.Text(3, m.ServerVersion);
                    w.Text(4, m.Engine);
                    w.UInt(5, m.Format);
                },
                r => new InstanceVersion(OpOf(r), r.Text(2), r.Text(3), r.Text(4)) { Format = r.UInt32(5) }
            ),
        ];

    private static void WriteRedirect(Redirect m, FieldWriter w)
    {
        w.Value(1, KernelShapes.Op, m.Op);
        w.Text(2, m.Host);
        w.UInt(3, (ulong)m.Port);
        w.Text(4, m.Path);
        w.Text(5, m.Capability);
        w.UInt(6, m.File.Value);
        w.Value(7, KernelShapes.Open, m.Open);
        w.UInt(8, m.Size);
        w.Filesystems(9, m.Locations);
        w.Text(10, m.Warning);
        w.Text(11, m.ServerKeys.Text);
        w.Text(40, m.Appends);
        w.Part(41, ListingWire.Codec, m.Entry);
        w.Bytes(42, m.Bytes.Span);
        w.Flag(43, m.IsOutdated);
        w.Text(60, m.ContentType);
        w.Text(61, m.ContentEncoding);
    }

    private static Redirect ReadRedirect(FieldReader r) =>
        new(
            OpOf(r),
            r.Text(2),
            (int)r.UInt(3),
            r.Text(4),
            r.Text(5),
            new FileId(r.UInt(6)),
            r.Part(7, KernelShapes.Open),
            r.UInt(8)
        )
        {
            Locations = r.Filesystems(9),
            Warning = r.Text(10),
            ServerKeys = new KeyPins(r.Text(11)),
            Appends = r.Text(40),
            Entry = r.OptionalPart(41, ListingWire.Codec),
            Bytes = r.Bytes(42),
            IsOutdated = r.Flag(43),
            ContentType = r.Text(60),
            ContentEncoding = r.Text(61),
        };
}
