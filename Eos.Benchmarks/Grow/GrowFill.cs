using System.Diagnostics;
using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Raft;
using static Eos.Benchmarks.GrowLayout;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Benchmarks;

/// <summary>
/// Fills a node up to a number of files. The node creates one directory per stage and is stopped while these are
/// filled. A stage is done if its directory has entries, so an interrupted fill resumes.
/// </summary>
internal sealed class GrowFill(GrowNode node)
{
    private const string TemplatePath = "/eos/dev/template";
    private const int StagesPerReport = 100;

    /// <returns>False if the node already has more than the requested number of files.</returns>
    public async Task<bool> RunAsync(int files)
    {
        var stages = files / FilesPerStage;
        await node.Client.MakeDirectoryAsync(Root, parents: true);
        var root = await ReadDirectoryAsync(Root);
        if (root.Directories > (ulong)stages && (await ReadDirectoryAsync(StagePath(stages))).Directories > 0)
            return false;
        if (root.Tree.Files == (ulong)files)
            return true;

        string[] lastIds = [$"{FileIdOf(MaxFiles).Value}", $"{DirectoryIdOf(MaxFiles).Value}"];
        await node.Client.AdministerAsync("ns", "reserve-ids", lastIds);
        await node.Client.TouchAsync(TemplatePath, placed: false);
        var template = ((FileInformation)await node.Client.InfoAsync(TemplatePath)).File;
        var directories = await OpenStagesAsync(stages);
        await node.RestartAsync(() => WriteAsync(template, directories));

        await OpenStagesAsync(stages); // Loading a directory makes it report its totals.
        await ServerProcess.UntilAsync(
            async () => (await ReadDirectoryAsync(Root)).Tree.Files == (ulong)files,
            "the totals of the new files"
        );
        await GrowNode.SettleAsync();
        return true;
    }

    private async Task<DirectoryInformation[]> OpenStagesAsync(int stages)
    {
        var directories = new DirectoryInformation[stages];
        await Parallel.ForAsync(0, stages, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (stage, cancel) =>
        {
            await node.Client.MakeDirectoryAsync(StagePath(stage), parents: true, cancel: cancel);
            directories[stage] = await ReadDirectoryAsync(StagePath(stage));
        });
        return directories;
    }

    private async Task<DirectoryInformation> ReadDirectoryAsync(string path) =>
        (DirectoryInformation)await node.Client.InfoAsync(path);

    private async Task WriteAsync(FileRecord template, DirectoryInformation[] stages)
    {
        var settings = StateSettings.From(new Settings(Settings.Reference, "eos.qdb.state"));
        var logSettings = RaftLogSettings.From(new Settings(Settings.Reference, "eos.raft.log"));
        var cluster = StateDatabase.OwnerOf(node.StateFile, settings);
        await OfflineReplay.RunAsync(node.StateFile, node.LogFile, cluster, settings, logSettings);

        using var store = new GrowStore(node.StateFile, settings);
        var encoder = new GrowEncoder(template, store.Mark.Applied);
        var clock = Stopwatch.StartNew();
        var cpuBefore = Environment.CpuUsage.TotalTime;
        foreach (var (stage, directory) in stages.Index().Where(stage => stage.Item.Directories == 0))
        {
            new GrowStage(store).Write(directory.Directory, encoder, stage * FilesPerStage);
            var done = stage + 1;
            if (done % StagesPerReport != 0 && done != stages.Length)
                continue;

            var cpu = (Environment.CpuUsage.TotalTime - cpuBefore).TotalSeconds;
            Console.WriteLine(
                $"filled to {done * FilesPerStage:N0} files in {cpu:N0} / {clock.Elapsed.TotalSeconds:N0} s"
            );
        }
    }
}
