using Akka.Actor;
using Eos.Wire;

namespace Eos.Remoting;

/// <summary>
/// A message of Hyperion for a node that may not know Hyperion. <see cref="MessageSerializer"/> writes the message
/// alone, by its manifest.
/// </summary>
internal sealed record AsProtobuf(object Message)
{
    /// <summary>The message as nodes of that level read it.</summary>
    public static object Below(int level, object message, ManifestTable table) =>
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
