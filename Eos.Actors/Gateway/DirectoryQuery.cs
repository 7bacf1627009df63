using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Gateway;

/// <summary>A worker's message to a directory that has not been answered yet.</summary>
/// <param name="IsTimed">Whether the query has a timeout.</param>
internal sealed record DirectoryQuery(IForDirectory Message, bool IsTimed)
{
    public TaskCompletionSource<DirectoryProtocol.IReply?> Reply { get; } = new();

    /// <summary>The fence of a command that was addressed by a leased path, or null.</summary>
    public CommandFence? Fence { get; init; }

    /// <summary>Returns the operation id that correlates a message with its reply.</summary>
    public static OpId OpOf(IForDirectory message) =>
        message switch
        {
            DirectoryProtocol.ICommand command => command.Call.Op,
            DirectoryProtocol.IQuery query => query.Op,
            _ => throw new ArgumentException(
                $"{message.GetType().Name} is not a message that gets a reply",
                nameof(message)
            ),
        };
}
