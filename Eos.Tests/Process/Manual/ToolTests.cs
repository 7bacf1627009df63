using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests the packaged command-line tool and the manual's examples against one node.</summary>
[Collection(PackagesCollection.Name)]
public sealed class ToolTests(OneNode one) : IClassFixture<OneNode>
{
    private static readonly string Configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;

    [Fact]
    public async Task The_command_line_installs_as_a_dotnet_tool_named_eos()
    {
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(
            folder.Of("nuget.config"),
            "<configuration><packageSources><clear/><add key=\"here\" "
                + "value=\"packages\"/></packageSources></configuration>"
        );
        await DotnetAsync(
            "pack",
            RepositoryFile.Path("Eos.Cli"),
            "--no-build",
            "-c",
            Configuration,
            "-o",
            folder.Of("packages"),
            "--nologo"
        );
        await DotnetAsync(
            "tool",
            "install",
            "Eos.Cli",
            "--tool-path",
            folder.Of("tools"),
            "--configfile",
            folder.Of("nuget.config")
        );

        var listed = await Child.RunAsync(
            folder.Of("tools/eos"),
            ["--mgm", one.Node.Status.Remoting, "--key", one.Node.Keytab, "ls", "/eos"]
        );
        Assert.Equal((0, "dev\n"), (listed.Code, listed.Output));
    }

    [Fact]
    public async Task The_examples_in_the_manual_run_on_one_node()
    {
        await using var line = new CommandLineInProcess([one.Node.Status.Remoting], one.Node.Keytab);
        foreach (
            var before in (string[])
                [
                    "mkdir /eos/dev/old /eos/dev/project /eos/dev/rules /eos/dev/big",
                    "cp - /eos/dev/checked",
                    "file check /eos/dev/checked",
                    "rm /eos/dev/checked",
                    "config replicas 1", // With one disk, adjustreplica has no place for a second replica.
                    "cp - /eos/dev/f",
                    "cp - /eos/dev/big/f",
                    "space define ssd",
                ]
        )
            Assert.Equal(0, (await line.RunAsync(before.Split(' '), "some bytes")).Code);
        var failed = new List<string>();
        foreach (
            var example in Examples.All.Where(e => Manual.Contains(e.File) && !IsLeftOut(e.Line)).Select(e => e.Line)
        )
            if (await line.RunAsync(Examples.ArgumentsOf(example)) is { Code: not 0 } outcome)
                failed.Add($"{example}: {outcome.Error}");
        Assert.True(failed.Count == 0, string.Join('\n', failed));
    }

    /// <summary>The manual pages to test. Examples on other pages need a key, a file or a second instance.</summary>
    private static readonly string[] Manual =
    [
        "docs/reference/namespace.md",
        "docs/reference/configuration.md",
        "docs/reference/permissions.md",
        "docs/reference/storage.md",
        "docs/reference/services.md",
        "docs/reference/repair.md",
    ];

    /// <summary>Skips examples that start or need other nodes, and <c>ns check</c>, because totals lag.</summary>
    private static bool IsLeftOut(string example) =>
        example.StartsWith("eos server ", StringComparison.Ordinal)
        || example.Contains(" node2 ", StringComparison.Ordinal)
        || example.Contains("drain", StringComparison.Ordinal)
        || example.Contains(" file drop ", StringComparison.Ordinal)
        || example.Contains(" ns check", StringComparison.Ordinal);

    private static async Task DotnetAsync(params string[] args)
    {
        var outcome = await Child.RunAsync(
            "dotnet",
            args,
            [("DOTNET_CLI_TELEMETRY_OPTOUT", "1"), ("DOTNET_NOLOGO", "1")]
        );
        Assert.True(outcome.Code == 0, $"dotnet {string.Join(' ', args)}\n{outcome.Output}{outcome.Error}");
    }
}
