using Eos.Tests.Support;
using Eos.Tests.Support.Chaos;

namespace Eos.Tests.Processes;

public sealed class ProtocolModelTests
{
    [FuseFact("python3", "xrdcp", "zstdcat")]
    public Task All_interfaces_behave_as_one_model() =>
        Seeds.RunAsync(async seed =>
        {
            var outcome = await ProtocolModel.RunAsync(seed, "6");
            Assert.True(outcome.Code == 0, outcome.Output + outcome.Error);
        });
}
