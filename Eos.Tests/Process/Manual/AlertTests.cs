using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Evaluates the alert rules with Prometheus's own tool.</summary>
public sealed class AlertTests
{
    [SiteFact("promtool")]
    public async Task Alerts_fire_for_lasting_faults_and_not_for_brief_ones()
    {
        var cases = RepositoryFile.Path("Eos.Tests/Support/Site/alert-tests.yml");

        var result = await Child.RunAsync("promtool", ["test", "rules", cases]);

        Assert.True(result.Code == 0, $"{result}");
    }
}
