using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Messages for commands that one specific node must execute, because they concern its disks, folders or Raft member. A
/// gateway asks its own node first, then all others.
/// </summary>
internal static partial class NodeAdminProtocol
{
    /// <summary>The actor's name under <c>/user</c>.</summary>
    public const string Name = "node-admin";

    /// <param name="IsFirst">Whether the receiver is the node whose gateway got the request.</param>
    [Message("node.order")]
    public sealed partial record Order(
        [Field(1)] string Noun,
        [Field(2)] string Verb,
        [Field(3, As = nameof(GatewayWire.LineCodec))] ImmutableArray<string> Words,
        [Field(4)] ImmutableSortedDictionary<string, string> Options,
        [Field(5)] bool IsFirst
    )
    {
        /// <summary>Returns the argument at the index, or an empty string if there is none.</summary>
        public string Argument(int index) => index < Words.Length ? Words[index] : "";

        public string Option(string name) => Options.GetValueOrDefault(name, "");
    }

    /// <summary>The reply of a node that is not the target of the command.</summary>
    [Message("node.not-mine")]
    public sealed partial record NotMine(string Node) : INodeReply;

    [Message("node.answer")]
    public sealed partial record Answer(
        string Node,
        [Field(2)] ImmutableArray<AdminRecord> Records,
        [Field(3, As = nameof(GatewayWire.LineCodec))] ImmutableArray<string> Lines
    ) : INodeReply;

    [Message("node.failed")]
    public sealed partial record Failed(string Node, [Field(2)] Errno Why, [Field(3)] string Text) : INodeReply;
}
