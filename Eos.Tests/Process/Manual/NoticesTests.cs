using System.Text;
using System.Text.Json.Nodes;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests <c>deploy/notices</c> on a NuGet cache with one package.</summary>
public sealed class NoticesTests : IDisposable
{
    private const string Dependencies = """
        {
          "libraries": {
            "eos/1.0.0": {
              "type": "project"
            },
            "Some.Library/2.0.0": {
              "type": "package"
            }
          }
        }
        """;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("<license type=\"expression\">BSD-2-Clause</license>", "Redistributions in binary form")]
    [InlineData("<license type=\"file\">terms.txt</license>", "its own terms")]
    public async Task A_library_is_listed_with_its_copyright_license_and_notices(string license, string text)
    {
        var outcome = await RunAsync(license);

        Assert.True(outcome.Code == 0, $"{outcome}");
        var notices = await File.ReadAllTextAsync(_folder.Of("THIRD-PARTY-NOTICES.txt"));
        foreach (var part in (string[])["Some.Library 2.0.0\n  Ann & Bob\n", text, "its own notice"])
            Assert.Contains(part, notices, StringComparison.Ordinal);
        var bill = JsonNode.Parse(await File.ReadAllTextAsync(_folder.Of("eos.cdx.json")))!;
        var urls = bill["components"]!.AsArray().Select(component => $"{component!["purl"]}");
        Assert.Matches(@"^pkg:nuget/Some\.Library@2\.0\.0 pkg:npm/uplot@[\d.]+$", string.Join(' ', urls));
    }

    [Theory]
    [InlineData("")]
    [InlineData("<license type=\"expression\">GPL-3.0-only</license>")]
    public async Task An_unknown_license_stops_the_packaging(string license)
    {
        var outcome = await RunAsync(license);

        Assert.Equal(1, outcome.Code);
        Assert.Contains("Some.Library 2.0.0 has an unknown license", outcome.Error, StringComparison.Ordinal);
    }

    private async Task<Outcome> RunAsync(string license)
    {
        var package = Directory.CreateDirectory(_folder.Of("some.library/2.0.0")).FullName;
        var metadata = $"<metadata>{license}\r\n<copyright>Ann &amp; Bob</copyright></metadata>";
        await File.WriteAllTextAsync($"{package}/some.library.nuspec", metadata);
        await File.WriteAllTextAsync($"{package}/terms.txt", "its own terms");
        await File.WriteAllTextAsync($"{package}/NOTICE", "its own notice");
        return await Child.RunAsync(
            RepositoryFile.Path("deploy/notices"),
            ["1.0.0", _folder.Path],
            [("NUGET_PACKAGES", _folder.Path)],
            Encoding.UTF8.GetBytes(Dependencies)
        );
    }
}
