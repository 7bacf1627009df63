using System.Text;
using System.Text.Json.Nodes;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests <c>deploy/notices</c> on a NuGet cache with two packages.</summary>
public sealed class NoticesTests : IDisposable
{
    private const string Dependencies = """
        {
          "targets": {
            ".NETCoreApp,Version=v11.0": {
              "eos/1.0.0": {
                "dependencies": {
                  "Build.Tool": "1.0.0",
                  "Some.Library": "2.0.0"
                }
              },
              "Some.Library/2.0.0": {
                "dependencies": {
                  "runtimepack.Base": "3.0.0"
                }
              }
            }
          },
          "libraries": {
            "eos/1.0.0": {
              "type": "project"
            },
            "Some.Library/2.0.0": {
              "type": "package"
            },
            "runtimepack.Base/3.0.0": {
              "type": "runtimepack"
            }
          }
        }
        """;

    private const string OwnLicense = "<license type=\"file\">terms.txt</license>";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("<license type=\"expression\">BSD-2-Clause</license>", "Redistributions in binary form")]
    [InlineData(OwnLicense, "its own terms")]
    public async Task A_library_is_listed_with_its_copyright_license_and_notices(string license, string text)
    {
        var outcome = await RunAsync(license);

        Assert.True(outcome.Code == 0, $"{outcome}");
        var notices = await File.ReadAllTextAsync(_folder.Of("THIRD-PARTY-NOTICES.txt"));
        foreach (var part in (string[])["Some.Library 2.0.0\n  Ann & Bob\n", text, "its own notice"])
            Assert.Contains(part, notices, StringComparison.Ordinal);
        var urls = ReadBill()["components"]!.AsArray().Select(component => $"{component!["purl"]}");
        Assert.Matches(
            @"^pkg:nuget/Some\.Library@2\.0\.0 pkg:nuget/Base@3\.0\.0 pkg:npm/uplot@[\d.]+ pkg:npm/marked@[\d.]+$",
            string.Join(' ', urls)
        );
    }

    [Fact]
    public async Task The_bill_has_the_given_time_and_the_suppliers_and_dependencies()
    {
        await RunAsync(OwnLicense, sourceDate: "86400");

        var bill = ReadBill();
        Assert.Equal("1970-01-02T00:00:00Z", $"{bill["metadata"]!["timestamp"]}");
        Assert.Equal("The Eos authors", $"{bill["metadata"]!["supplier"]!["name"]}");
        Assert.Equal("Ann \"A\" & Co", $"{bill["components"]![0]!["supplier"]!["name"]}");
        var uses = bill["dependencies"]!
            .AsArray()
            .ToDictionary(one => $"{one!["ref"]}", one => one!["dependsOn"]!.AsArray().GetValues<string>());
        Assert.Equal(
            [
                "pkg:nuget/Some.Library@2.0.0",
                .. bill["components"]!.AsArray().Skip(2).Select(one => $"{one!["bom-ref"]}"),
            ],
            uses["eos"]
        );
        Assert.Equal(["pkg:nuget/Base@3.0.0"], uses["pkg:nuget/Some.Library@2.0.0"]);
        Assert.Empty(uses["pkg:nuget/Base@3.0.0"]);
    }

    [Fact]
    public async Task Without_a_given_time_the_bill_has_that_of_the_sources()
    {
        var root = RepositoryFile.Path("");
        var sources = Path.Exists(RepositoryFile.Path(".git"))
            ? await Child.RunAsync("git", ["-c", "safe.directory=*", "-C", root, "log", "-1", "--format=%ct"])
            : await Child.RunAsync("date", ["-r", RepositoryFile.Path("CHANGELOG.md"), "+%s"]);

        await RunAsync(OwnLicense);

        var time = ReadBill()["metadata"]!["timestamp"]!.GetValue<DateTimeOffset>();
        Assert.Equal(sources.Output.Trim(), $"{time.ToUnixTimeSeconds()}");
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

    private JsonNode ReadBill() => JsonNode.Parse(File.ReadAllText(_folder.Of("eos.cdx.json")))!;

    private async Task<Outcome> RunAsync(string license, string sourceDate = "")
    {
        var metadata =
            $"<metadata>{license}\r\n<copyright>Ann &amp; Bob</copyright><authors>Ann \"A\" &amp; Co</authors></metadata>";
        foreach (var (name, version) in new[] { ("some.library", "2.0.0"), ("base", "3.0.0") })
        {
            var package = Directory.CreateDirectory(_folder.Of($"{name}/{version}")).FullName;
            await File.WriteAllTextAsync($"{package}/{name}.nuspec", metadata);
            await File.WriteAllTextAsync($"{package}/terms.txt", "its own terms");
            await File.WriteAllTextAsync($"{package}/NOTICE", "its own notice");
        }

        return await Child.RunAsync(
            RepositoryFile.Path("deploy/notices"),
            ["1.0.0", _folder.Path],
            [("NUGET_PACKAGES", _folder.Path), ("SOURCE_DATE_EPOCH", sourceDate)],
            Encoding.UTF8.GetBytes(Dependencies)
        );
    }
}
