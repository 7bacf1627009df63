using Eos.Tests.Support.Files;

namespace Eos.Tests.Simulation;

public class OpenFilesSimulation
{
    [Fact]
    public async Task Every_name_has_what_was_answered_whatever_fails()
    {
        var commits = 0;
        for (var seed = 1ul; seed <= 60; seed++)
            commits += await OpenFilesFilm.ShowAsync(seed);
        Assert.InRange(commits, 400, int.MaxValue);
    }
}
