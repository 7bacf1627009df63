using Eos.Tests.Support;

namespace Eos.Tests.Architecture;

public sealed class ChildTests
{
    [Fact]
    public async Task A_timeout_ends_the_programs_that_a_script_has_started()
    {
        var run = Child.RunAsync("/bin/sh", ["-c", "sleep 600 & wait"], timeout: TimeSpan.FromSeconds(1));

        var error = await Assert.ThrowsAsync<TimeoutException>(() => run);

        Assert.EndsWith("did not end within 00:00:01\n", error.Message, StringComparison.Ordinal);
    }
}
