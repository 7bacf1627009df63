using Eos.Kernel;

namespace Eos.Tests.Unit;

public sealed class ProcessLimitsTests
{
    [Fact]
    public void The_open_file_limit_matches_the_one_that_the_kernel_reports()
    {
        var line = File.ReadLines("/proc/self/limits").Single(line => line.StartsWith("Max open files"));
        var soft = long.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[3]);

        Assert.Equal(Math.Min(soft, 1 << 20), ProcessLimits.OpenFiles);
    }
}
