using System.ComponentModel;
using Eos.Wire;

namespace Eos.Logs;

/// <summary>Defines the wire format of log requests and responses.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LogWire
{
    public static IEnumerable<Manifest> Manifests => LogProtocol.Manifests;
}
