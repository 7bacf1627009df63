using Eos.Host;

namespace Eos.Hosting;

/// <summary>Runs an application's node with one kind of metadata store.</summary>
internal interface IEmbeddedBackend
{
    /// <summary>The ports of the node, once it serves.</summary>
    NodePorts Ports { get; }

    /// <summary>Does what needs no other node, so that its errors keep the application from starting.</summary>
    Task PrepareAsync();

    /// <summary>
    /// Opens the gateway when the node serves. Returns when the node has stopped, and throws if it fails.
    /// </summary>
    Task RunAsync(NodeGateway gateway, CancellationToken stop);

    /// <summary>Releases the ports and the data folder.</summary>
    Task CloseAsync();
}
