using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Builds the samples as a user would: from the packages alone, without the repository.</summary>
[Collection(PackagesCollection.Name)]
public sealed class SampleTests : IDisposable
{
    /// <summary>The build configuration of the tests, so that packing uses the existing build output.</summary>
    private static readonly string Configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task An_application_built_on_the_packages_writes_a_file_and_reads_it_back()
    {
        var version = $"0.1.0-sample.{Environment.ProcessId}";
        foreach (var package in new[] { "Eos.Actors", "Eos.Hosting" })
        {
            await DotnetAsync(
                "pack",
                RepositoryFile.Path(package),
                "--no-build",
                "-c",
                Configuration,
                "-o",
                _folder.Of("packages"),
                $"-p:PackageVersion={version}",
                $"-p:NuspecOutputPath={_folder.Of("nuspec")}/"
            );
        }

        var sample = Directory.CreateDirectory(_folder.Of("letters")).FullName;
        foreach (var file in new[] { "Letters.csproj", "Program.cs" })
            File.Copy(RepositoryFile.Path($"samples/letters/{file}"), Path.Combine(sample, file));

        // Take third-party packages from the global cache, but keep the Eos packages out of it.
        await DotnetAsync(
            "build",
            sample,
            "-o",
            _folder.Of("program"),
            $"-p:EosVersion={version}",
            $"-p:EosPackages={_folder.Of("packages")}",
            $"-p:RestorePackagesPath={_folder.Of("restored")}",
            $"-p:RestoreFallbackFolders={await PackagesAsync()}"
        );
        var output = await DotnetAsync(Path.Combine(_folder.Of("program"), "Letters.dll"), _folder.Of("data"));
        Assert.Contains("5 bytes: hello", output);
    }

    private static async Task<string> PackagesAsync() =>
        (await DotnetAsync("nuget", "locals", "global-packages", "--list")).Split(": ", 2)[1].Trim();

    private static async Task<string> DotnetAsync(params string[] args)
    {
        (string, string?)[] environment = [("DOTNET_CLI_UI_LANGUAGE", "en"), ("MSBUILDDISABLENODEREUSE", "1")];
        var (code, output, error) = await Child.RunAsync("dotnet", args, environment);
        Assert.True(code == 0, $"dotnet {string.Join(' ', args)}: {code}\n{output}{error}");
        return output;
    }
}
