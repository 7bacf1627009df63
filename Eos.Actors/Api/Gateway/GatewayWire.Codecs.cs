using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

public static partial class GatewayWire
{
    private static readonly Shape<Claim> ClaimCodec = new(
        "claim",
        (v, w) =>
        {
            w.UInt(1, v.Uid);
            w.UInt(2, v.Gid);
            w.Text(3, v.Name);
            w.Text(4, v.Host);
            w.Text(5, v.App);
            w.Optional(6, v.RoleUid);
            w.Optional(7, v.RoleGid);
            w.Text(8, v.Token);
            w.Text(9, v.Key);
            w.Text(10, v.Ticket);
            w.Text(11, v.Door);
            w.Text(20, v.Comment);
            w.Text(21, v.LockIds);
            w.Flag(22, v.HasNoModes);
            w.Text(30, v.Login);
            w.Part(31, KeyWire.Grant, v.Grant);
        },
        r => new Claim(r.UInt32(1), r.UInt32(2), r.Text(3), r.Text(4), r.Text(5))
        {
            RoleUid = (uint?)r.Optional(6),
            RoleGid = (uint?)r.Optional(7),
            Token = r.Text(8),
            Key = r.Text(9),
            Ticket = r.Text(10),
            Door = r.Text(11),
            Comment = r.Text(20),
            LockIds = r.Text(21),
            HasNoModes = r.Flag(22),
            Login = r.Text(30),
            Grant = r.OptionalPart(31, KeyWire.Grant),
        }
    );

    private static readonly Shape<Head> HeadCodec = new(
        "head",
        (v, w) =>
        {
            w.Value(1, KernelShapes.Op, v.Op);
            w.UInt(2, v.AnsweredBelow);
            w.Part(3, ClaimCodec, v.Claim);
            w.Parts(4, Anchor.Codec, v.Anchors);
            w.Part(5, OpenHandle.Codec, v.Open);
        },
        r => new Head(r.Part(1, KernelShapes.Op), r.UInt(2), r.Part(3, ClaimCodec))
        {
            Anchors = r.Parts(4, Anchor.Codec),
            Open = r.OptionalPart(5, OpenHandle.Codec),
        }
    );

    private static readonly Shape<NamespaceCounts> NamespaceCodec = new(
        "namespace-counts",
        (v, w) =>
        {
            w.UInt(1, v.FilesCreated);
            w.UInt(2, v.DirectoriesCreated);
            w.UInt(3, v.CurrentFile.Value);
            w.UInt(4, v.CurrentDirectory.Value);
        },
        r => new NamespaceCounts(r.UInt(1), r.UInt(2), new FileId(r.UInt(3)), new DirectoryId(r.UInt(4)))
    );

    private static readonly Shape<ProcessCounts> ProcessCodec = new(
        "process-counts",
        (v, w) =>
        {
            w.Span(1, v.Uptime);
            w.Span(2, v.BootTime);
            w.UInt(3, v.Resident);
            w.UInt(4, v.Virtual);
            w.UInt(5, v.Threads);
            w.UInt(6, v.Handles);
        },
        r => new ProcessCounts(r.Span(1), r.Span(2), r.UInt(3), r.UInt(4), r.UInt32(5), r.UInt32(6))
    );

    private static readonly Shape<CommandCounts> CommandCodec = new(
        "command-counts",
        (v, w) =>
        {
            w.Text(1, v.Command);
            w.UInt(2, v.Total);
            w.UInts(3, v.Windows);
            w.Real(4, v.MeanMs);
            w.Real(5, v.SigmaMs);
            w.Real(6, v.P99Ms);
            w.Real(7, v.MaxMs);
        },
        r => new CommandCounts(r.Text(1), r.UInt(2), r.UInts(3), r.Real(4), r.Real(5), r.Real(6), r.Real(7))
    );

    internal static readonly Shape<string> LineCodec = new("line", (v, w) => w.Text(1, v), r => r.Text(1));

    private static readonly Shape<Leadership> LeadershipCodec = new(
        "leadership",
        (v, w) =>
        {
            w.Text(1, v.Local);
            w.Text(2, v.Master);
            w.Parts(3, LineCodec, v.Followers);
            w.Text(4, v.QdbLeader);
            w.Parts(5, LineCodec, v.QdbFollowers);
        },
        r => new Leadership(r.Text(1), r.Text(2), r.Parts(3, LineCodec), r.Text(4), r.Parts(5, LineCodec))
    );

    private static readonly Shape<ReplicaWork> WorkCodec = new(
        "replica-work",
        (v, w) =>
        {
            w.UInt(1, (ulong)v.Deed);
            w.UInt(2, v.Fs.Value);
            w.Optional(3, v.Source?.Value);
            w.Text(4, v.Job ?? "");
            w.Text(5, v.Unfinished ?? "");
        },
        r => new ReplicaWork((ReplicaDeed)r.UInt(1), new FsId(r.UInt32(2)), FsOf(r, 3))
        {
            Job = r.Text(4) is { Length: > 0 } job ? job : null,
            Unfinished = r.Text(5) is { Length: > 0 } why ? why : null,
        }
    );
}
