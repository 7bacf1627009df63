using System.ComponentModel;

namespace Eos.Kernel;

/// <summary>One node's response to a query that was sent to all nodes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface INodeReply
{
    /// <summary>The responding node, as <c>host:port</c>.</summary>
    [Field(1)]
    string Node { get; }
}
