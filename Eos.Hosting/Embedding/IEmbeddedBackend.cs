using Eos.Host;

namespace Eos.Hosting;

/// <summary>Runs an application's node with one kind of metadata store.</summary>
internal interface IEmbeddedBackend
{
    /// <summary>The node's ports, available once it serves.</summary>
    NodePorts Ports { get; }

    /// <summary>Runs the steps that need no other node, so that their errors fail the application's startup.</summary>
    Task PrepareAsync();

    /// <summary>
    /// Opens the gateway when the node serves. Returns when the node has stopped, and throws if it fails.
    /// </summary>
    Task RunAsync(NodeGateway gateway, CancellationToken stop);

    /// <summary>Releases the ports and the data directory.</summary>
    Task CloseAsync();
}
