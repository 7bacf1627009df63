using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Logs;

/// <summary>
/// Defines the messages between a gateway and the log actors. The gateway queries all nodes, and each checks whether it
/// is addressed. There are no retries: a node that does not reply in time is omitted.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class LogProtocol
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
    [Message("log.set")]
    public sealed partial record SetLevel(
        [Field(1)] string Node,
        [Field(2)] Severity Severity,
        [Field(3)] string Ignored
    ) : IQuestion;

    [Message("log.ask")]
    public sealed partial record AskLevel([Field(1)] string Node) : IQuestion;

    /// <summary>Requests recent <see cref="Lines"/> that have a min severity and contain a given text.</summary>
    [Message("log.read")]
    public sealed partial record Read(
        [Field(1)] string Node,
        [Field(2)] TimeSpan Age,
        [Field(3)] Severity Least,
        [Field(4)] string Word
    ) : IQuestion;

    /// <param name="Node">The node's <c>host:port</c>.</param>
    /// <param name="Name">The node's name, which may be empty.</param>
    [Message("log.level")]
    public sealed partial record Level(string Node, [Field(2)] string Name, [Field(3)] Severity Severity) : INodeReply;

    [Message("log.lines")]
    public sealed partial record Lines(string Node, [Field(2)] ImmutableArray<LogLine> Found) : INodeReply;

    /// <summary>Indicates that the request does not address this node.</summary>
    [Message("log.not-meant")]
    public sealed partial record NotMeant(string Node) : INodeReply;
}
