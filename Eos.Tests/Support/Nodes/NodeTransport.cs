namespace Eos.Tests.Support;

/// <summary>Settings that let an actor system of a test talk as nodes do.</summary>
public static class NodeTransport
{
    /// <summary>Without a key nobody is let in.</summary>
    public const string Hocon =
        """akka.remote.dot-netty.tcp { transport-class = "Eos.Remoting.TlsTransport, Eos.Actors", client = off }""";

    public const string WithKey = Hocon + "\nakka.remote.embedded.client-key = test";
}
