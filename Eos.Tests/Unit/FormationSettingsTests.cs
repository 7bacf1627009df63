using Akka.Configuration;
using Eos.Kernel;
using Eos.Master;

namespace Eos.Tests.Unit;

public class FormationSettingsTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(65537)]
    public void A_shard_count_out_of_range_is_rejected(int shards)
    {
        var config = ConfigurationFactory
            .ParseString($"eos.namespace.shards = {shards}")
            .SafeWithFallback(Settings.Reference);
        var refusal = Assert.Throws<ConfigurationException>(() =>
            FormationSettings.From(new Settings(config, "eos.formation"), new Settings(config, "eos.namespace"))
        );
        Assert.Contains("eos.namespace.shards", refusal.Message);
    }
}
