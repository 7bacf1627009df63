using System.Runtime.CompilerServices;
using Eos.Host;

// Programs built against earlier releases expect these types in this assembly.
[assembly: TypeForwardedTo(typeof(HostOptions))]
[assembly: TypeForwardedTo(typeof(Node))]
[assembly: TypeForwardedTo(typeof(NodeConfig))]
[assembly: TypeForwardedTo(typeof(NodeLoop))]
[assembly: TypeForwardedTo(typeof(NodePorts))]
[assembly: TypeForwardedTo(typeof(RemotingPort))]
[assembly: TypeForwardedTo(typeof(WorkQueueExecutor))]
