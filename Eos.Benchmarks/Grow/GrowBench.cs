using System.Globalization;
using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>
/// Fills one node with empty files, 1000 per directory, and measures at each power of ten. The node has less memory
/// than its state needs.
/// </summary>
public sealed class GrowBench : IBenchmark
{
    private const long HeapBytes = 512 << 20;

    private static readonly OrderedDictionary<string, Func<GrowNode, int, Task>> Steps = new()
    {
        ["size"] = PrintSizeAsync,
        ["requests"] = (node, files) => new GrowRequests(node, files).RunAsync(),
        ["baseline"] = (node, _) => new GrowMaintenance(node).BaselineAsync(),
        ["check"] = (node, _) => new GrowMaintenance(node).CheckAsync(),
        ["scrub"] = (node, _) => new GrowMaintenance(node).ScrubAsync(),
        ["backup"] = (node, _) => new GrowMaintenance(node).BackupAsync(),
        ["compaction"] = (node, _) => new GrowMaintenance(node).CompactAsync(),
        ["catch-up"] = (node, _) => new GrowMaintenance(node).CatchUpAsync(),
    };

    /// <param name="Folder">The data folder, or null for a temporary one that is deleted at the end.</param>
    private sealed record Options(int From, int To, string? Folder, string[] StepNames);

    public string Name => "grow";

    public string Purpose =>
        "one node at 10^5, 10^6, … files: [files, default 10^7] [--from FILES] [--folder PATH] [--steps A,B]";

    public async Task Run(string[] args)
    {
        var options = Parse(args, new Options(GrowLayout.FilesPerStage, 10_000_000, null, [.. Steps.Keys]));
        if (options.From > options.To)
            throw new EosException(Errno.Invalid, "--from is larger than the number of files");

        var folder = options.Folder ?? Directory.CreateTempSubdirectory("eos-bench-").FullName;
        Environment.SetEnvironmentVariable("DOTNET_GCHeapHardLimit", $"{HeapBytes:x}");
        try
        {
            await using var node = await GrowNode.StartAsync(folder);
            Console.WriteLine($"the node has a heap of {HeapBytes >> 20} MiB; times are CPU / wall clock");
            for (long files = options.From; files <= options.To; files *= 10)
                await MeasureAsync(node, (int)files, options.StepNames);
        }
        finally
        {
            if (options.Folder is null)
                Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task MeasureAsync(GrowNode node, int files, string[] steps)
    {
        if (!await new GrowFill(node).RunAsync(files))
        {
            Console.WriteLine($"{files:N0} files: skipped, because the folder has more");
            return;
        }

        Console.WriteLine($"{files:N0} files:");
        foreach (var step in steps)
        {
            if (step is "scrub" or "compaction" or "catch-up" && !ServerProcess.Exists("redis-cli"))
                Console.WriteLine($"  {step}: skipped, because redis-cli is not installed");
            else
                await Steps[step](node, files);
        }
    }

    private static async Task PrintSizeAsync(GrowNode node, int generated)
    {
        var all = (Gateway.GatewayProtocol.DirectoryInformation)await node.Client.InfoAsync("/eos/dev");
        var files = Math.Max(generated, (long)all.Tree.Files);
        var bytes = new FileInfo(node.StateFile).Length;
        Console.WriteLine($"  {bytes >> 20:N0} MiB, {bytes / files} bytes a file");
    }

    private static Options Parse(string[] args, Options options) =>
        args switch
        {
            [] => options,
            ["--from", var files, .. var rest] => Parse(rest, options with { From = ParseFiles(files) }),
            ["--folder", [_, ..] path, .. var rest] => Parse(rest, options with { Folder = Path.GetFullPath(path) }),
            ["--steps", var names, .. var rest] => Parse(rest, options with { StepNames = ParseSteps(names) }),
            [['-', '-', ..] option, ..] => throw new EosException(
                Errno.Invalid,
                $"{option} is unknown or lacks a value"
            ),
            [var files, .. var rest] => Parse(rest, options with { To = ParseFiles(files) }),
        };

    /// <summary>Parses a file count and rounds it down to whole stages.</summary>
    private static int ParseFiles(string text) =>
        int.TryParse(text, NumberStyles.AllowExponent, CultureInfo.InvariantCulture, out var files)
        && files is >= GrowLayout.FilesPerStage and <= GrowLayout.MaxFiles
            ? files - (files % GrowLayout.FilesPerStage)
            : throw new EosException(Errno.Invalid, $"'{text}': the number of files must be from 10^5 to 10^9");

    private static string[] ParseSteps(string text) =>
        text.Split(',') is var names && names.All(Steps.ContainsKey)
            ? names
            : throw new EosException(
                Errno.Invalid,
                $"'{text}': unknown step; the steps are {string.Join(", ", Steps.Keys)}"
            );
}
