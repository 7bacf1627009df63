using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests <c>eos demo</c> as it runs from an installed program.</summary>
[Collection(AloneCollection.Name)]
public sealed class DemoTests
{
    [Fact]
    public async Task The_demo_loses_no_files_prints_a_short_report_and_cleans_up()
    {
        using var script = StartScript.OfThisBuild();
        script["EOS_CHECKOUT"] = "";
        script["EOS_UP_TIMEOUT"] = "180";

        var (code, output, error) = await script.RunAsync($"'{StartScript.Dotnet}' '{Child.PathOf("eos.dll")}' demo");

        Assert.True(code == 0, output + error);
        var lines = output.TrimEnd().Split('\n');
        Assert.True(lines.Length <= 55, output);
        Assert.All(lines, line => Assert.True(line.Length <= 100, line));
        Assert.Matches(
            @"(?s)configstatus=draindead.* 0 more disks may fail.*health: OK.* 1 more disk may fail",
            output
        );
        Assert.Matches(@"^demo: \d+ files survived", lines[^1]);
        Assert.Empty(Directory.GetDirectories(script.Of("tmp"), "eos-demo.*"));
    }
}
