using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Messages for commands that one specific node must execute, because they concern its disks, folders or Raft member. A
/// gateway asks its own node first, then all others.
/// </summary>
internal static class NodeAdminProtocol
{
    /// <summary>The actor's name under <c>/user</c>.</summary>
    public const string Name = "node-admin";

    public static IEnumerable<Manifest> Manifests =>
        [
            Manifest.Create<Order>(
                "node.order",
                (m, w) =>
                {
                    w.Text(1, m.Noun);
                    w.Text(2, m.Verb);
                    w.Parts(3, GatewayWire.LineCodec, m.Words);
                    w.Map(4, m.Options);
                    w.Flag(5, m.IsFirst);
                },
                r => new Order(r.Text(1), r.Text(2), r.Parts(3, GatewayWire.LineCodec), r.Map(4), r.Flag(5))
            ),
            Manifest.Create<NotMine>("node.not-mine", (m, w) => w.Text(1, m.Node), r => new NotMine(r.Text(1))),
            Manifest.Create<Answer>(
                "node.answer",
                (m, w) =>
                {
                    w.Text(1, m.Node);
                    w.Parts(2, AdminWire.Record, m.Records);
                    w.Parts(3, GatewayWire.LineCodec, m.Lines);
                },
                r => new Answer(r.Text(1), r.Parts(2, AdminWire.Record), r.Parts(3, GatewayWire.LineCodec))
            ),
            Manifest.Create<Failed>(
                "node.failed",
                (m, w) =>
                {
                    w.Text(1, m.Node);
                    w.UInt(2, (ulong)m.Why);
                    w.Text(3, m.Text);
                },
                r => new Failed(r.Text(1), (Errno)r.UInt(2), r.Text(3))
            ),
        ];

    /// <param name="IsFirst">Whether the receiver is the node whose gateway got the request.</param>
    public sealed record Order(
        string Noun,
        string Verb,
        ImmutableArray<string> Words,
        ImmutableSortedDictionary<string, string> Options,
        bool IsFirst
    )
    {
        /// <summary>Returns the argument at the index, or an empty string if there is none.</summary>
        public string Argument(int index) => index < Words.Length ? Words[index] : "";

        public string Option(string name) => Options.GetValueOrDefault(name, "");
    }

    /// <summary>The reply of a node that is not the target of the command.</summary>
    public sealed record NotMine(string Node) : INodeReply;

    public sealed record Answer(string Node, ImmutableArray<AdminRecord> Records, ImmutableArray<string> Lines)
        : INodeReply;

    public sealed record Failed(string Node, Errno Why, string Text) : INodeReply;
}
