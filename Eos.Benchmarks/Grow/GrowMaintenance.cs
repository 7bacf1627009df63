using System.Globalization;
using Eos.Api;
using AdminRecord = Eos.Gateway.GatewayProtocol.AdminRecord;

namespace Eos.Benchmarks;

/// <summary>Measures whole-database operations while a client creates files and records its max latency.</summary>
internal sealed class GrowMaintenance(GrowNode node)
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Measures the cost and latency of the client alone, as a baseline for this machine.</summary>
    public Task BaselineAsync() => MeasureAsync("client alone", GrowNode.SettleAsync);

    public async Task CheckAsync()
    {
        var files = 0ul;
        await MeasureAsync("ns check --sample 1", async () =>
        {
            var sample = CheckSample.Choose(percent: 1, (uint)Guid.NewGuid().GetHashCode());
            var done = await node.Client.ResumeNamespaceCheckAsync($"{sample}@", _ => { });
            files =
                done.Faults == 0
                    ? done.Files
                    : throw new InvalidOperationException($"the namespace check found faults: {done}");
        });
        Console.WriteLine($"    {files:N0} files checked, no differences");
    }

    public Task ScrubAsync() => MeasureAsync("scrub", () => RunCommandAsync("quarkdb-verify-checksum"));

    public async Task CompactAsync()
    {
        await MeasureAsync("compaction", () => RunCommandAsync("quarkdb-manual-compaction"));
        Console.WriteLine($"    {new FileInfo(node.StateFile).Length >> 20:N0} MiB remain");
    }

    public async Task BackupAsync()
    {
        var folder = Path.Combine(node.Folder, "backup");
        var options = new Dictionary<string, string> { ["job"] = $"{Guid.NewGuid():n}", ["node"] = "" };
        await MeasureAsync("backup", () => PollAsync(async () =>
            {
                var report = await node.Client.AdministerAsync("backup", "", [folder], options);
                return ValueOf(report.Records.Single(), "running").Length == 0;
            }));
        Directory.Delete(folder, recursive: true);
    }

    public async Task CatchUpAsync()
    {
        var data = Path.Combine(node.Folder, "member");
        await RemoveMemberAsync(data); // An interrupted run may have left one.
        await PollAsync(IsLogTrimmedAsync);

        var port = ServerProcess.FreePorts(1)[0];
        await using (var member = node.StartMember(data, port))
        {
            await MeasureAsync("catch-up of a new member", async () =>
            {
                await node.Client.AdministerAsync("qdb", "add", [$"127.0.0.1:{port}"], [new("observer", "")]);
                await PollAsync(HasCaughtUpAsync);
            });
            Console.WriteLine($"    the new member used {member.CpuTime.TotalSeconds:N1} s of CPU time");
        }
        await RemoveMemberAsync(data);
    }

    private async Task<bool> HasCaughtUpAsync() =>
        (await node.Client.AdministerAsync("qdb", "ls", [])).Records.All(member =>
            long.Parse(ValueOf(member, "behind"), CultureInfo.InvariantCulture) < GrowNode.LogEntriesKept
        );

    private async Task<bool> IsLogTrimmedAsync() =>
        (await node.RedisAsync("raft-info")).Any(line => line.Split(' ') is ["LOG-START", not ("0" or "1")]);

    private async Task RemoveMemberAsync(string data)
    {
        var members = (await node.Client.AdministerAsync("qdb", "ls", [])).Records;
        foreach (var observer in members.Where(member => ValueOf(member, "role") == "observer"))
            await node.Client.AdministerAsync("qdb", "rm", [ValueOf(observer, "member")]);
        if (Directory.Exists(data))
            Directory.Delete(data, recursive: true);
    }

    private async Task RunCommandAsync(string command)
    {
        var reply = await node.RedisAsync(command);
        if (reply is not ["OK" or "state-machine: OK"])
            throw new InvalidOperationException($"{command} failed: {string.Join(' ', reply)}");
    }

    private static string ValueOf(AdminRecord record, string key) =>
        record.Pairs.FirstOrDefault(pair => pair.Key == key).Value ?? "";

    private static async Task PollAsync(Func<Task<bool>> isDone)
    {
        using var timer = new PeriodicTimer(PollInterval);
        while (!await isDone())
            await timer.WaitForNextTickAsync();
    }

    private async Task MeasureAsync(string name, Func<Task> start)
    {
        var directory = $"/eos/dev/created/{Guid.NewGuid():n}";
        await node.Client.MakeDirectoryAsync(directory, parents: true);
        var created = 0;
        await CreateAsync();
        node.EvictState();

        var maxWalBytes = 0L;
        var meter = new GrowMeter(node);
        var work = start();
        using var timer = new PeriodicTimer(ProbeInterval);
        while (!work.IsCompleted && await timer.WaitForNextTickAsync())
        {
            await meter.RequestAsync(CreateAsync);
            if (new FileInfo(node.StateFile + "-wal") is { Exists: true } wal)
                maxWalBytes = Math.Max(maxWalBytes, wal.Length);
        }
        await work;
        meter.PrintTotal(name);
        Console.WriteLine($"    {created:N0} files created meanwhile, write-ahead file up to {maxWalBytes >> 20} MiB");

        Task CreateAsync() => node.Client.TouchAsync($"{directory}/{GrowLayout.FileName(created++)}", placed: false);
    }
}
