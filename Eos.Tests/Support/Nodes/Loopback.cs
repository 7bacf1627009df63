using Akka.Configuration;

namespace Eos.Tests.Support;

/// <summary>Settings for a silent actor system that uses the node transport on loopback.</summary>
internal static class Loopback
{
    /// <param name="hocon">Settings that override the defaults.</param>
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
