using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Api.RecordShapes;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.EntryShapes;

namespace Eos.Namespace;

/// <summary>
/// Serializes the commands, queries and replies of directories. Field numbers are never reused. For events and
/// snapshots, see <see cref="DirectoryStore"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DirectoryWire
{
    private static readonly Shape<VerifiedReplicas> VerifiedReplicasCodec = new(
        "verified-replicas",
        (v, w) =>
        {
            w.UInt(1, v.File.Value);
            w.Value(2, KernelShapes.Open, v.Open);
            w.UInt(3, v.Generation);
            w.Filesystems(4, v.Good);
        },
        r => new VerifiedReplicas(new FileId(r.UInt(1)), r.Part(2, KernelShapes.Open), r.UInt32(3), r.Filesystems(4))
    );

    internal static readonly Shape<Call> CallCodec = new(
        "call",
        (v, w) =>
        {
            w.Value(1, KernelShapes.Op, v.Op);
            w.UInt(2, v.AnsweredBelow);
            w.Part(3, CallerWire.Shape, v.Caller);
        },
        r => new Call(r.Part(1, KernelShapes.Op), r.UInt(2), r.Part(3, CallerWire.Shape))
    );

    public static IEnumerable<Manifest> Manifests =>
        [
            // Commands. Field 1 is the directory, and field 2 the call.
            Command<Begin>(
                "dir.begin",
                (m, w) =>
                {
                    w.Part(3, RecordShapes.Directory, m.Seed);
                    w.Flag(4, m.MayDefer);
                },
                r => new Begin(To(r), CallOf(r), r.Part(3, RecordShapes.Directory)) { MayDefer = r.Flag(4) }
            ),
            Command<MakeChild>(
                "dir.make-child",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.UInt(4, m.Child.Value);
                    w.Optional(5, m.Mode);
                    w.Part(6, RecordShapes.Directory, m.Template);
                    w.Flag(7, m.IsPosix);
                    w.Flag(8, m.IsModeInherited);
                },
                r => new MakeChild(To(r), CallOf(r), r.Text(3), new DirectoryId(r.UInt(4)), (uint?)r.Optional(5))
                {
                    Template = r.OptionalPart(6, RecordShapes.Directory),
                    IsPosix = r.Flag(7),
                    IsModeInherited = r.Flag(8),
                }
            ),
            Command<RemoveChild>(
                "dir.remove-child",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.UInt(4, m.Child.Value);
                },
                r => new RemoveChild(To(r), CallOf(r), r.Text(3), new DirectoryId(r.UInt(4)))
            ),
            Command<Seal>("dir.seal", (_, _) => { }, r => new Seal(To(r), CallOf(r))),
            Command<Bury>("dir.bury", (_, _) => { }, r => new Bury(To(r), CallOf(r))),
            Command<OpenFile>(
                "dir.open",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.Flag(4, m.Overwrite);
                    w.Part(5, Plan, m.Plan);
                    w.Flag(6, m.IsSmall);
                    w.Flag(7, m.MustExist);
                    w.Flag(8, m.IsConcurrent);
                    w.Part(9, InlineCommit.Codec, m.Inline);
                },
                r => new OpenFile(To(r), CallOf(r), r.Text(3), r.Flag(4), r.Part(5, Plan))
                {
                    IsSmall = r.Flag(6),
                    MustExist = r.Flag(7),
                    IsConcurrent = r.Flag(8),
                    Inline = r.OptionalPart(9, InlineCommit.Codec),
                }
            ),
            Command<RenewOpen>(
                "dir.renew-open",
                (m, w) => w.Value(3, KernelShapes.Open, m.Open),
                r => new RenewOpen(To(r), CallOf(r), r.Part(3, KernelShapes.Open))
            ),
            Command<RemoveFile>(
                "dir.remove-file",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.Flag(12, m.IsAlone);
                    w.Optional(13, m.Only?.Value);
                    if (m.Unwritten is { } open)
                        w.Value(14, KernelShapes.Open, open);
                    w.Flag(15, m.SkipsWorkflows);
                    w.Part(16, HandoverWire.Plan, m.AsVersion);
                },
                r => new RemoveFile(To(r), CallOf(r), r.Text(3))
                {
                    SkipsWorkflows = r.Flag(15),
                    AsVersion = r.OptionalPart(16, HandoverWire.Plan),
                    IsAlone = r.Flag(12),
                    Only = r.Optional(13) is { } only ? new FileId(only) : null,
                    Unwritten = r.OptionalValue(14, KernelShapes.Open),
                }
            ),
            Command<Rename>(
                "dir.rename",
                (m, w) =>
                {
                    w.Text(3, m.From);
                    w.Text(4, m.To);
                    w.Flag(5, m.Overwrite);
                    w.Part(12, HandoverWire.Displaced, m.Displaces);
                },
                r => new Rename(To(r), CallOf(r), r.Text(3), r.Text(4), r.Flag(5))
                {
                    Displaces = r.OptionalPart(12, HandoverWire.Displaced),
                }
            ),
            Command<DropReplica>(
                "dir.drop-replica",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.UInt(4, m.Fs.Value);
                    w.Part(5, VerifiedReplicasCodec, m.Keeping);
                    w.Part(6, OrderWire.Condition, m.Condition);
                    w.Flag(7, m.IsUnregistered);
                },
                r => new DropReplica(To(r), CallOf(r), r.Text(3), new FsId(r.UInt32(4)))
                {
                    Keeping = r.OptionalPart(5, VerifiedReplicasCodec),
                    Condition = r.OptionalPart(6, OrderWire.Condition),
                    IsUnregistered = r.Flag(7),
                }
            ),
            Command<AskRemoved>(
                "dir.ask-removed",
                (m, w) =>
                {
                    w.UInt(3, m.Child.Value);
                    w.Value(4, KernelShapes.Op, m.Removal);
                },
                r => new AskRemoved(To(r), CallOf(r), new DirectoryId(r.UInt(3)), r.Part(4, KernelShapes.Op))
            ),
            // Queries. Field 1 is the directory, and field 2 the operation id.
            Query<Lookup>(
                "dir.lookup",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    if (m.Earlier is { } op)
                        w.Value(4, KernelShapes.Op, op);
                    w.Optional(5, m.Writer?.Value);
                    w.Flag(6, m.InSleep);
                },
                r => new Lookup(To(r), OpOf(r), r.Text(3), r.OptionalValue(4, KernelShapes.Op))
                {
                    Writer = r.Optional(5) is { } fs ? new FsId((uint)fs) : null,
                    InSleep = r.Flag(6),
                }
            ),
            Query<Condense>("dir.condense", (_, _) => { }, r => new Condense(To(r), OpOf(r))),
            Query<Peek>(
                "dir.peek",
                (m, w) =>
                {
                    w.Text(3, m.After);
                    w.UInt(4, m.Limit);
                },
                r => new Peek(To(r), OpOf(r), r.Text(3), r.UInt32(4))
            ),
            Query<ReadPage>(
                "dir.read-page",
                (m, w) =>
                {
                    w.Text(3, m.After);
                    w.UInt(4, m.Limit);
                },
                r => new ReadPage(To(r), OpOf(r), r.Text(3), r.UInt32(4))
            ),
            // Replies. Field 1 is the directory, and field 2 the operation id.
            Reply<Done>(
                "dir.done",
                (m, w) =>
                {
                    w.Text(3, m.Stranded);
                    w.Flag(10, m.IsDeferred);
                    w.Part(11, RecordShapes.File, m.Created);
                    w.Part(12, RecordShapes.Directory, m.Self);
                },
                r => new Done(To(r), OpOf(r))
                {
                    Stranded = r.Text(3),
                    IsDeferred = r.Flag(10),
                    Created = r.OptionalPart(11, RecordShapes.File),
                    Self = r.OptionalPart(12, RecordShapes.Directory),
                }
            ),
            Reply<Refused>(
                "dir.refused",
                (m, w) =>
                {
                    w.UInt(3, (ulong)m.Why);
                    w.Text(4, m.Text);
                    w.UInt(5, (ulong)m.Reason);
                },
                r => new Refused(To(r), OpOf(r), (Errno)r.UInt(3), r.Text(4)) { Reason = (ErrorReason)r.UInt(5) }
            ),
            Reply<Unknown>("dir.unknown", (_, _) => { }, r => new Unknown(To(r), OpOf(r))),
            Reply<Unborn>("dir.unborn", (_, _) => { }, r => new Unborn(To(r), OpOf(r))),
            Reply<Gone>(
                "dir.gone",
                (m, w) => w.UInt(3, m.Snapshots.Value),
                r => new Gone(To(r), OpOf(r)) { Snapshots = new(r.UInt(3)) }
            ),
            Reply<ChildMade>(
                "dir.child-made",
                (m, w) => w.Part(3, RecordShapes.Directory, m.Seed),
                r => new ChildMade(To(r), OpOf(r), r.Part(3, RecordShapes.Directory))
            ),
            Reply<FileOpened>(
                "dir.opened",
                (m, w) =>
                {
                    w.Part(3, Open, m.Open);
                    w.Text(4, m.Receipt);
                    w.Part(5, RecordShapes.File, m.Stored);
                },
                r => new FileOpened(To(r), OpOf(r), r.Part(3, Open))
                {
                    Receipt = r.Text(4),
                    Stored = r.OptionalPart(5, RecordShapes.File),
                }
            ),
            Reply<OpenNeeded>("dir.open-needed", (_, _) => { }, r => new OpenNeeded(To(r), OpOf(r))),
            Reply<RemovalDecided>(
                "dir.removal-decided",
                (m, w) =>
                {
                    w.Value(3, KernelShapes.Op, m.Removal);
                    w.Flag(4, m.Removed);
                },
                r => new RemovalDecided(To(r), OpOf(r), r.Part(3, KernelShapes.Op), r.Flag(4))
            ),
            Reply<Found>(
                "dir.found",
                (m, w) =>
                {
                    w.Part(3, RecordShapes.Directory, m.Self);
                    w.Value(4, Counts, m.Counts);
                    w.Part(5, Entry, m.Entry);
                    w.Part(6, Remembered, m.Earlier);
                    w.Value(7, Tree, m.Tree);
                    w.Optional(8, m.Writer?.Value);
                    w.Flag(9, m.IsBeingWritten);
                    w.UInt(10, m.Epoch);
                },
                r => new Found(
                    To(r),
                    OpOf(r),
                    r.Part(3, RecordShapes.Directory),
                    r.Part(4, Counts),
                    r.OptionalPart(5, Entry),
                    r.OptionalPart(6, Remembered)
                )
                {
                    Tree = r.Part(7, Tree),
                    Writer = r.Optional(8) is { } fs ? new FsId((uint)fs) : null,
                    IsBeingWritten = r.Flag(9),
                    Epoch = r.UInt(10),
                }
            ),
            Reply<Page>(
                "dir.page",
                (m, w) =>
                {
                    w.Part(3, RecordShapes.Directory, m.Self);
                    w.Parts(4, Entry, m.Entries);
                    w.Flag(5, m.More);
                    w.Value(6, Counts, m.Counts);
                    w.Value(7, Tree, m.Tree);
                },
                r => new Page(To(r), OpOf(r), r.Part(3, RecordShapes.Directory), r.Parts(4, Entry), r.Flag(5))
                {
                    Counts = r.Part(6, Counts),
                    Tree = r.Part(7, Tree),
                }
            ),
        ];

    internal static DirectoryId To(FieldReader r) => new(r.UInt(1));

    internal static Call CallOf(FieldReader r) => r.Part(2, CallCodec);

    internal static OpId OpOf(FieldReader r) => r.Part(2, KernelShapes.Op);

    internal static Manifest Command<T>(string name, Action<T, FieldWriter> write, Func<FieldReader, T> read)
        where T : class, ICommand =>
        Manifest.Create(
            name,
            (m, w) =>
            {
                w.UInt(1, m.Directory.Value);
                w.Value(2, CallCodec, m.Call);
                write(m, w);
            },
            read
        );

    internal static Manifest Query<T>(string name, Action<T, FieldWriter> write, Func<FieldReader, T> read)
        where T : class, IQuery =>
        Manifest.Create(
            name,
            (m, w) =>
            {
                w.UInt(1, m.Directory.Value);
                w.Value(2, KernelShapes.Op, m.Op);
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
                w.UInt(1, m.Directory.Value);
                w.Value(2, KernelShapes.Op, m.Op);
                write(m, w);
            },
            read
        );
}
