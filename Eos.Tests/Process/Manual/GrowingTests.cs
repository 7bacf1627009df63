using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>
/// Runs the README and the installation guide with the real <c>./eos</c>: a single-node instance is used, grows to
/// three nodes, and survives the loss of its first node.
/// </summary>
public sealed class GrowingTests : IAsyncLifetime
{
    private readonly StartScript _script = StartScript.OfThisBuild();

    public Task InitializeAsync()
    {
        File.Copy(RepositoryFile.Path("README.md"), _script.Of("README.md"));
        Directory.CreateDirectory(_script.Of("docs"));
        foreach (var page in Directory.GetFiles(RepositoryFile.Path(Guide.Folder), "*.md"))
            File.Copy(page, _script.Of($"docs/{Path.GetFileName(page)}"));
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        await _script.RunAsync("./eos down");
        _script.Dispose();
    }

    [Fact]
    public async Task The_quick_start_works_as_written_and_a_grown_instance_survives_losing_its_first_node()
    {
        foreach (var line in Examples.Of("README.md", "Store a file and read it back"))
            await SucceedsAsync(line);
        Assert.Contains("hello\n", await FollowAsync(Guide.Install, "One machine"), StringComparison.Ordinal);
        await SucceedsAsync("diff -r docs copy");

        var grown = await FollowAsync(Guide.Install, "Three nodes on one machine");
        foreach (var node in (string[])["node2", "node3"])
            Assert.Contains($"{node} is up to date and votes in the metadata store\n", grown, StringComparison.Ordinal);
        await Eventually.Is(
            () => SucceedsAsync("./eos find -f --nrep /eos/dev/me"),
            files => files.Contains(" nrep=2") && !files.Contains(" nrep=1"),
            "each file has a second replica"
        );
        Assert.DoesNotContain("votes", await SucceedsAsync("./eos up"), StringComparison.Ordinal);
        await SucceedsAsync("echo later | ./eos cp - /eos/dev/me/later");
        await SucceedsAsync("eos file check /eos/dev/me/hello");
        await SucceedsAsync("eos ns check");

        await SucceedsAsync("kill -9 $(cat .eos/data/node1/host.pid)");
        Assert.Equal("hello\n", await SucceedsAsync("./eos cat /eos/dev/me/hello"));
        Assert.Equal("later\n", await SucceedsAsync("./eos cat /eos/dev/me/later"));
        await SucceedsAsync("echo last | ./eos cp - /eos/dev/me/last");
        Assert.Equal("last\n", await SucceedsAsync("./eos cat /eos/dev/me/last"));
        await FollowAsync(Guide.Install, "Stop the instance");
    }

    private async Task<string> FollowAsync(string page, string heading)
    {
        var output = "";
        foreach (var line in Guide.Section(page, heading))
            output += await SucceedsAsync(line);
        return output;
    }

    /// <summary>
    /// Runs a command that must succeed and returns its output. Retries <c>ns check</c>, because tree totals lag.
    /// </summary>
    private async Task<string> SucceedsAsync(string line)
    {
        var outcome = await _script.RunAsync(line);
        if (outcome.Code != 0 && line.StartsWith("eos ns check", StringComparison.Ordinal))
            await Eventually.Is(async () => outcome = await _script.RunAsync(line), found => found.Code == 0, line);
        Assert.True(outcome.Code == 0, $"{line}: {outcome.Code}\n{outcome.Output}{outcome.Error}");
        return outcome.Output;
    }
}
