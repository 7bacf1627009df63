namespace Eos.Tests.Support;

/// <summary>Settings that make a test's actor system use the node transport.</summary>
public static class NodeTransport
{
    /// <summary>Transport settings without a key, so all connections are rejected.</summary>
    public const string Hocon =
        """akka.remote.dot-netty.tcp { transport-class = "Eos.Remoting.TlsTransport, Eos.Actors", client = off }""";

    public const string WithKey = Hocon + "\nakka.remote.embedded.client-key = test";
}
