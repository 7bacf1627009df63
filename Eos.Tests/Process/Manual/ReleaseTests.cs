using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests what users receive: the README's commands, the packages and the samples.</summary>
[Collection(PackagesCollection.Name)]
public sealed class ReleaseTests
{
    [Fact]
    public Task The_commands_of_the_readme_work_for_an_ordinary_user() =>
        RunAsync("./eos build && .ci/as-user .ci/readme");

    [Fact]
    public Task Every_package_installs_and_works_and_the_samples_run_on_the_libraries() => RunAsync(".ci/packages");

    private static async Task RunAsync(string line)
    {
        // Run these programs as users do, without the settings from ChildRuntime.
        (string, string?)[] environment = [("DOTNET_TC_CallCounting", null), ("DOTNET_TieredPGO", null)];
        var outcome = await Child.RunAsync(
            "bash",
            ["-c", $"cd \"$0\" && {line}", RepositoryFile.Root],
            environment,
            timeout: TimeSpan.FromMinutes(14)
        );
        Assert.True(outcome.Code == 0, $"{outcome.Code}: {outcome.Output}{outcome.Error}");
    }
}
