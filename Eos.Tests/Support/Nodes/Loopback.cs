using Akka.Configuration;

namespace Eos.Tests.Support;

/// <summary>A quiet actor system that others reach on loopback, as nodes reach each other.</summary>
internal static class Loopback
{
    /// <param name="hocon">What the test wants otherwise.</param>
    public static Config At(int port, params string[] hocon) =>
        hocon
            .Aggregate(Config.Empty, (config, text) => config.WithFallback(ConfigurationFactory.ParseString(text)))
            .WithFallback(
                ConfigurationFactory.ParseString(
                    $$"""
                    akka {
                      loglevel = OFF
                      stdout-loglevel = OFF
                      log-dead-letters = off
                      actor.provider = "Eos.Remoting.ClientRefProvider, Eos.Actors"
                      remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
                    }
                    """
                )
            )
            .WithFallback(NodeTransport.WithKey)
            .WithFallback(EosNode.Configuration);
}
