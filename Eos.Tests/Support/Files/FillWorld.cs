using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support.Raft;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>The reason why a file needs a new copy.</summary>
public enum CopyCause
{
    Absence,
    Damage,
    Drain,
    Move,
}

/// <summary>A simulated instance with one file, a steady writer, and the real jobs that copy the file slowly.</summary>
internal sealed class FillWorld
{
    private const string Folder = "/eos/dev/d";
    private const string Path = $"{Folder}/f";

    private static readonly byte[] Initial = HttpFiles.Bytes(1, SteadyWriter.UntouchedBytes + 50_000);
    private static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan JobTimeout = TimeSpan.FromMinutes(5);

    private readonly FileModel _model;
    private readonly ServiceAudit _audit;
    private readonly HashSet<FsId> _lost = [];
    private readonly OwnOperationIds _ids;

    private FillWorld(ulong seed, string layout, WritePattern pattern, int nodes)
    {
        Servers = new SimServers(new SimRandom(seed), nodes);
        var attributes = NoOptions
            .SetItem("sys.forced.layout", layout)
            .SetItem("sys.forced.nstripes", $"{StripesOf(layout)}")
            .SetItem("sys.forced.checksum", ChecksumOf(seed));
        Servers.Eos.Must(h => new MakeDirectory(h, Folder, false, 0x1ff));
        Servers.Eos.Must(h => new ChangeAttributes(h, Folder, attributes, "", false));
        var folder = Assert.IsType<DirectoryInformation>(Servers.Ask(h => new Inform(h, Folder))).Directory.Id;
        _model = new FileModel(Servers, new() { [folder] = Folder });
        _audit = new ServiceAudit(Servers, _model);
        _ids = new OwnOperationIds { Lanes = new OpSequence { NewClient = Servers.NewSession } };
        Writer = new SteadyWriter(Servers, _model, Path, pattern) { Attempted = Check };
    }

    public SimServers Servers { get; }

    public SteadyWriter Writer { get; }

    public FileRecord File => _model.Find(Path)!;

    public Content Content => File.Content;

    /// <summary>The first node that has nothing of the file.</summary>
    public SimNode Spare => Servers.Nodes.First(node => !Content.Holders.Contains(node.Id));

    /// <summary>Returns the number of copies of <c>replica</c>, <c>rs:2+1</c> or <c>rs:2+2</c>.</summary>
    public static int StripesOf(string layout) => layout == "replica" ? 2 : 2 + (layout[^1] - '0');

    /// <summary>Runs a test on a file that has just been updated.</summary>
    /// <exception cref="Violation">A check failed. The message has the seed and the trace.</exception>
    public static void Run(
        string layout,
        WritePattern pattern,
        Func<FillWorld, Task> test,
        ulong seed = 1,
        int nodes = SimNode.GroupSize
    )
    {
        var world = new FillWorld(seed, layout, pattern, nodes);
        try
        {
            world.Servers.Loop.Run(async () =>
            {
                await world.PauseAsync(TimeSpan.FromSeconds(1));
                await world.Writer.CreateAsync(Initial);
                await world.Writer.WriteAsync(1);
                await world.PauseAsync(TimeSpan.FromSeconds(1));
                await test(world);
            });
        }
        catch (Exception fault)
        {
            var what = fault is Xunit.Sdk.XunitException ? fault.Message : fault.ToString();
            var story = string.Join('\n', world.Servers.TraceLines);
            throw new Violation($"seed {seed}, {layout}, steady {pattern}: {what}\n{story}");
        }
    }

    /// <summary>Runs <see cref="CheckCatchesUpAsync"/> with random choices and delayed messages.</summary>
    public static void RunSeed(ulong seed)
    {
        var chances = new SimRandom(~seed);
        var layout = chances.Pick(["replica", "replica", "rs:2+1", "rs:2+2"]);
        // An update reads the whole file for some checksums, and would wait for the repair of any damaged block.
        var allowsDamage = ChecksumOf(seed) is "adler" or "crc32c";
        var cause = chances.Pick([
            .. Enum.GetValues<CopyCause>().Where(one => allowsDamage || one != CopyCause.Damage),
        ]);
        Run(layout, chances.Pick(Enum.GetValues<WritePattern>()), CheckAsync, seed);

        Task CheckAsync(FillWorld world)
        {
            world.Servers.Loop.DelayProbability = chances.Pick([0.1, 0.9]);
            return world.CheckCatchesUpAsync(cause, chances.Between(1000, 3000));
        }
    }

    public Task PauseAsync(TimeSpan time) => Servers.Loop.PauseAsync(time);

    /// <summary>Sets the time that it takes to read the whole file from one source.</summary>
    public void SetCopyTime(TimeSpan time) => Servers.CopyRate = Initial.Length / time.TotalSeconds;

    /// <summary>
    /// Checks that a copy that is slower than the longest allowed stall finishes beside the writer, and reads at most
    /// twice the file plus what is written meanwhile.
    /// </summary>
    public async Task CheckCatchesUpAsync(CopyCause cause, TimeSpan writeInterval)
    {
        SetCopyTime(3 * MaxStall);
        var (size, written, updates) = (Content.Size, Writer.Written, Writer.Updates);

        var copying = CopyAsync(cause);
        await Writer.WriteUntilAsync(() => copying.IsCompleted, writeInterval);
        await copying;

        Assert.InRange(Writer.Updates - updates, 3, int.MaxValue);
        Assert.InRange(Writer.MaxStall, TimeSpan.Zero, MaxStall);
        Assert.InRange(Servers.CopiedBytes, 1, (2 * (long)size) + Writer.Written - written);
        await CheckIsWholeAsync();
    }

    /// <summary>Makes a location need a new copy, and runs jobs until the file has it.</summary>
    public async Task CopyAsync(CopyCause cause)
    {
        var source = Servers[Servers.Chances.Pick(Content.Locations)];
        var target = Spare.Id;
        Servers.Note($"{cause} of filesystem {source.Id}");
        switch (cause)
        {
            case CopyCause.Absence:
                Lose(source);
                await RepairAsync();
                break;
            case CopyCause.Damage:
                Damage(source);
                await RunJobsAsync(
                    () => IsWhole && Content.Locations.Contains(source.Id),
                    (item, start) => new RepairJob(item, start) { Examines = OrderKind.Verify }
                );
                break;
            default:
                await RunJobsAsync(
                    () => IsWhole && !Content.Locations.Contains(source.Id),
                    (item, start) =>
                        cause == CopyCause.Drain
                            ? new RepairJob(item, start) { DrainedFilesystem = source.Id }
                            : new CopyJob(item, source.Id, target, moves: true, start)
                );
                break;
        }
    }

    /// <summary>Runs repair jobs until the file has all its copies on filesystems that are online.</summary>
    public Task RepairAsync() => RunJobsAsync(() => IsWhole, (item, start) => new RepairJob(item, start));

    /// <summary>Cuts a node's power, and lets the cluster notice it.</summary>
    public void Lose(SimNode node)
    {
        node.LosesPower = true;
        node.Kill();
        _lost.Add(node.Id);
        Servers.Eos.View = Servers.Eos.View.WithLost([node.Id], Servers.Eos.Now);
    }

    public void Restart(SimNode node)
    {
        _lost.Remove(node.Id);
        node.Restart();
    }

    /// <summary>Checks that all copies have the acknowledged bytes, also after more updates and a power cut.</summary>
    public async Task CheckIsWholeAsync()
    {
        Check();
        await Writer.WriteAsync(2);
        await PauseAsync(TimeSpan.FromSeconds(1));
        foreach (var fs in Content.Locations)
            Servers[fs].Disk.CutPower();
        Check();
        Assert.True(IsWhole, $"the file is on {string.Join(',', Content.Holders)}");
    }

    /// <summary>Checks every location, and that a fill's target shows no copy unless that is complete.</summary>
    public void Check()
    {
        _model.Check([Path]);
        if (Content.ActiveFill is not { Target: var target } || Content.Locations.Contains(target))
            return;
        if (Content.StaleCopies.Any(copy => copy.Fs == target))
            return;

        // The sweep, the scanner and salvage learn of copies only by these calls.
        IDisk disk = Servers[target].Inspector;
        var bare = disk.OpenBare(File.Id);
        (bare?.Bytes as IDisposable)?.Dispose();
        var surveyed = disk.Survey().SelectMany(folder => folder.Kept.Concat(folder.Complete));
        var listed = surveyed.Concat(disk.ListRecords(default)).Append(disk.FindRecord(File.Id));
        var versions = listed.OfType<ReplicaRecord>().Select(record => record.Open).ToHashSet();
        Assert.True(
            (bare is null && versions.Count == 0) || versions.Any(open => _model.HasVersion(target, File, open)),
            $"filesystem {target} shows an incomplete copy"
        );
    }

    private bool IsWhole =>
        Content is { Fills.IsEmpty: true } content
        && content.Locations.Length == content.Layout.Stripes
        && !_lost.Overlaps(content.Locations)
        && _model.CountGoodCopies(Path) == content.Layout.Stripes;

    private static string ChecksumOf(ulong seed) => ((string[])["crc32c", "adler", "crc64", "adler", "md5"])[seed % 5];

    private void Damage(SimNode node)
    {
        node.Disk.Names[node.Inspector.Folder.PathOf(File.Id)]!.Flip(100);
        node.Disk.Changes++;
        _model.Files[Path].Damaged = node.Id;
    }

    /// <summary>Repeats a job, as its service would.</summary>
    private async Task RunJobsAsync(Func<bool> isDone, Func<SourceItem, JobStart, Operation> create)
    {
        var eos = Servers.Eos;
        for (var deadline = eos.Now + JobTimeout; !isDone(); await PauseAsync(TimeSpan.FromSeconds(1)))
        {
            Assert.True(eos.Now < deadline, "the copy does not finish");
            var facts = eos.Facts with { OwnIds = _ids, Turn = Servers.Chances.Next() };
            var options = JobOptions.OfCommand with { Overdue = _lost.ToImmutableHashSet() };
            var job = new SimJob("job", eos.Now, facts.Places with { Overdue = options.Overdue });
            var item = new SourceItem(File.Id, eos.FindOwner(File.Id)!.Value, null);
            var operation = create(item, new JobStart(eos.HeadOfAnother(), facts, options));
            if (await operation.RunAsync(new SimJobContext(Servers, _audit, job)) is JobResult { Failure: { } failure })
                Servers.Note($"the job fails: {failure.Why}, {failure.Text}");
        }
    }
}
