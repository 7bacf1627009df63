using Eos.Tests.Support;

namespace Eos.Tests.Processes;

public sealed class AnalysisFactAttribute : FactAttribute
{
    public AnalysisFactAttribute() =>
        Skip = File.Exists(Python)
            ? new FuseFactAttribute("wget", "openssl").Skip
            : "needs the libraries that .ci/analysis installs";

    internal static string Python => Path.Combine(Cache, "eos/analysis/bin/python");

    internal static string Cache =>
        Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } folder
            ? folder
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache");
}

/// <summary>Follows the guide "Analyze data in Eos" with the real libraries.</summary>
public sealed class GuideAnalysisTests(GuideNode node) : IClassFixture<GuideNode>
{
    private readonly PythonExamples _python = new(node);

    [AnalysisFact]
    public async Task Polars_pyarrow_and_zarr_use_a_bucket_over_TLS()
    {
        await node.FollowAsync(Guide.AnalyzeData, "S3");
        Assert.Equal(
            "30\n{'run': [1, 1, 2]}\n[500 501 502]\n",
            await _python.FollowAsync(Guide.AnalyzeData, "Use a bucket")
        );
    }

    [AnalysisFact]
    public async Task Data_written_on_a_mount_is_read_by_uproot_wget_zarr_and_h5py()
    {
        await node.FollowAsync(Guide.AnalyzeData, "Mount");
        Assert.Equal("[10 11 12]\n[(7,)]\n", await _python.FollowAsync(Guide.AnalyzeData, "Use files"));

        await node.FollowAsync(Guide.AnalyzeData, "XRootD");
        Assert.Equal("499500\n", await _python.FollowAsync(Guide.AnalyzeData, "Read a branch"));

        await node.FollowAsync(Guide.AnalyzeData, "HTTP");
        await node.RunAsync("diff -r data ~/eos/home/data");
        Assert.Equal(
            "['signal'] [20 21 22]\n[30 31 32]\n",
            await _python.FollowAsync(Guide.AnalyzeData, "Read by URL")
        );
    }

    private sealed class PythonExamples(GuideNode node)
    {
        /// <summary>Runs a section as one program. Its lines lose their indentation.</summary>
        public Task<string> FollowAsync(string page, string heading) =>
            node.RunAsync(
                $"'{AnalysisFactAttribute.Python}' - <<'END'\n{string.Join('\n', Guide.Section(page, heading))}\nEND"
            );
    }
}
