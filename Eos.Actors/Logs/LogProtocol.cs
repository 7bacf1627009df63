using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Logs;

/// <summary>
/// Defines the messages between a gateway and the log actors. The gateway queries all nodes, and each checks whether it
/// is addressed. There are no retries: a node that does not reply in time is omitted.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LogProtocol
{
    /// <summary>The name of the log actor under <c>/user</c> on every node.</summary>
    public const string Name = "log";

    /// <summary>
    /// A request to the nodes that <c>Node</c> selects: <c>*</c> for all, <c>.</c> for the sender's node,
    /// <c>host:port</c>, a node name, or EOS's <c>/eos/host:port/fst</c> or <c>…/mgm</c>.
    /// </summary>
    public interface IQuestion
    {
        string Node { get; }
    }

    /// <param name="Severity">The min severity to log from now on.</param>
    /// <param name="Ignored">Comma-separated substrings of the sources whose lines are not buffered.</param>
    public sealed record SetLevel(string Node, Severity Severity, string Ignored) : IQuestion;

    public sealed record AskLevel(string Node) : IQuestion;

    /// <summary>Requests recent <see cref="Lines"/> that have a min severity and contain a given text.</summary>
    public sealed record Read(string Node, TimeSpan Age, Severity Least, string Word) : IQuestion;

    /// <param name="Node">The node's <c>host:port</c>.</param>
    /// <param name="Name">The node's name, which may be empty.</param>
    public sealed record Level(string Node, string Name, Severity Severity) : INodeReply;

    public sealed record Lines(string Node, ImmutableArray<LogLine> Found) : INodeReply;

    /// <summary>Indicates that the request does not address this node.</summary>
    public sealed record NotMeant(string Node) : INodeReply;
}
