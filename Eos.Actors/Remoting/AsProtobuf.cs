using Akka.Actor;
using Eos.Wire;

namespace Eos.Remoting;

/// <summary>
/// Wraps a message that normally uses Hyperion, for a node that may not support Hyperion.
/// <see cref="MessageSerializer"/> writes only the inner message, using its manifest.
/// </summary>
internal sealed record AsProtobuf(object Message)
{
    /// <summary>Returns the message in a form that nodes at the given message level can read.</summary>
    public static object ForLevel(int level, object message, ManifestTable table) =>
        level >= MessageLevels.Hyperion
            ? message
            : message switch
            {
                ActorSelectionMessage selected when table.IsForHyperion(selected.Message) => selected.Copy(
                    new AsProtobuf(selected.Message)
                ),
                _ when table.IsForHyperion(message) => new AsProtobuf(message),
                _ => message,
            };

    public static object Unwrap(object message) => message is AsProtobuf wrapped ? wrapped.Message : message;
}
