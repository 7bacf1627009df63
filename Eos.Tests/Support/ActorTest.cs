using Akka.Configuration;
using Akka.TestKit.Xunit2;

namespace Eos.Tests.Support;

/// <summary>
/// Base class for tests with their own actor system. Timeouts are long, because the default of 3 s is too short on a
/// busy machine. Snapshots are in memory, like the journal, so that the next test cannot find them.
/// </summary>
public abstract class ActorTest(Config config) : TestKit(config.WithFallback(LongTimeouts))
{
    private static readonly Config LongTimeouts = ConfigurationFactory.ParseString(
        """
        akka.logger-startup-timeout = 60s
        akka.persistence.snapshot-store.plugin = "akka.persistence.snapshot-store.inmem"
        akka.test { single-expect-default = 30s, default-timeout = 30s, filter-leeway = 30s }
        """
    );

    protected ActorTest(string config = "")
        : this(ConfigurationFactory.ParseString(config)) { }
}
