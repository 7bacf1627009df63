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

    [Fact]
    public async Task The_manual_states_the_glibc_that_the_native_libraries_need()
    {
        var native = Path.Combine(AppContext.BaseDirectory, "runtimes/linux-x64/native");
        var needed = (await Child.RunAsync(RepositoryFile.Path("deploy/glibc-version"), [native])).Output.Trim();
        foreach (var page in (string[])["docs/reference/packages.md", "docs/guides/install.md"])
            Assert.Contains($"need glibc {needed} or later", await File.ReadAllTextAsync(RepositoryFile.Path(page)));
    }

    /// <summary>Runs a shell command in the repository, and returns its output. It must succeed.</summary>
    internal static async Task<string> RunAsync(string line)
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
        return outcome.Output.Trim();
    }
}
