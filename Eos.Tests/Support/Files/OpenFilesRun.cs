using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support.Raft;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>
/// One seeded run in which clients open, write, truncate, read, sync, close, rename, remove and disconnect, partly
/// concurrently, while disks, links and servers fail. <see cref="FileModel"/> is checked after each step. All services
/// run, and seeds that are multiples of four use two groups.
/// </summary>
internal sealed class OpenFilesRun
{
    private const int Steps = 120;
    private const int Block = BlockTable.UsualBlockSize;
    private static readonly string[] Folders = ["/eos/dev/d", "/eos/dev/e"];
    private static readonly string[] Names = ["/eos/dev/d/a", "/eos/dev/d/b", "/eos/dev/e/c"];
    private static readonly byte[] Noise = HttpFiles.Bytes(1, 2 * Block);

    private readonly List<SimClient> _clients = [];
    private readonly List<HandleClient> _handles = [];
    private readonly FileNemesis _nemesis;

    /// <summary>The approximate max file size in blocks; 0 means a few bytes.</summary>
    private readonly int _blocks;
    private int _step;

    private OpenFilesRun(ulong seed, Func<object, object> tamper)
    {
        Chances = new SimRandom(seed);
        World = new SimServers(
            Chances,
            SimNode.GroupSize * (seed % 4 == 0 ? 2 : 1),
            hasServices: true,
            itemBytes: seed % 3 == 0 ? 0 : Capability.SmallBytes
        )
        {
            Tamper = tamper,
        };
        Model = new FileModel(World, Folders.ToDictionary(MakeFolder));
        _nemesis = new FileNemesis(World, Model);
        _blocks = Chances.Pick([0, 0, 0, 0, 0, 0, 0, 2, 2, 6]);
        World.Loop.DelayProbability = Chances.Pick([0.9, 0.1, 0.5]);
    }

    public SimRandom Chances { get; }

    public SimServers World { get; }

    public FileModel Model { get; }

    /// <summary>Whether no fault has been injected since the last recovery.</summary>
    public bool IsFaultFree => _nemesis.IsFaultFree;

    public int FaultCount => _nemesis.FaultCount;

    public bool HasDamagedDraft { get; set; }

    public bool Damages => _nemesis.Damages;

    /// <param name="tamper">See <see cref="SimServers.Tamper"/>.</param>
    /// <exception cref="Violation">A check failed. The message has the seed, the step and the trace.</exception>
    public static OpenFilesRun Execute(ulong seed, Func<object, object>? tamper = null)
    {
        var simulation = new OpenFilesRun(seed, tamper ?? (message => message));
        try
        {
            simulation.World.Loop.Run(simulation.RunAsync);
            return simulation;
        }
        catch (Exception fault)
        {
            var story = string.Join('\n', simulation.World.TraceLines);
            var what = fault is Xunit.Sdk.XunitException ? fault.Message : fault.ToString();
            throw new Violation($"seed {seed}, step {simulation._step}: {what}\n{story}");
        }
    }

    public ReadOnlyMemory<byte> SomeBytes()
    {
        var isLong = _blocks > 0 && Chances.Chance(0.4);
        var length = isLong ? Chances.Pick([Block, 1 + Chances.Below(Block)]) : 1 + Chances.Below(40);
        return Noise.AsMemory(Chances.Below(Block), length);
    }

    /// <summary>Returns a random change, usually near a block or cell boundary.</summary>
    public FileChange SomeChange()
    {
        var border =
            Chances.Pick([Block, Block, Block / 4, Chances.Chance(0.2) ? 2 * Block : 0]) * Chances.Below(_blocks + 1);
        var at = Math.Max(0, border + (_blocks > 0 && Chances.Chance(0.3) ? 0 : Chances.Below(140) - 20));
        return new FileChange(at, Chances.Chance(0.15) ? (ReadOnlyMemory<byte>?)null : SomeBytes());
    }

    private DirectoryId MakeFolder(string path)
    {
        var (layout, stripes) = Chances.Pick([
            ("plain", 1),
            ("replica", 2),
            ("replica", 3),
            ("rs:2+2", 4),
            ("rs:3+1", 4),
        ]);
        var attributes = NoOptions
            .SetItem("sys.forced.layout", layout)
            .SetItem("sys.forced.nstripes", $"{stripes}")
            .SetItem("sys.forced.checksum", Chances.Pick(["adler", "adler", "crc32c", "crc64", "md5"]));
        World.Eos.Must(h => new MakeDirectory(h, path, false, 0x1ff));
        World.Eos.Must(h => new ChangeAttributes(h, path, attributes, "", false));
        World.Note($"{path}: {string.Join(' ', attributes.Values)}");
        return Assert.IsType<DirectoryInformation>(World.Ask(h => new Inform(h, path))).Directory.Id;
    }

    private async Task RunAsync()
    {
        for (; _step < Steps; _step++)
        {
            World.Note($"step {_step}");
            await PauseAsync();
            if (Chances.Chance(0.03))
                await RecoverAsync();
            _nemesis.InjectFaults();
            var first = Chances.Chance(0.75) && _clients.Count > 0 ? Chances.Pick(_clients) : null;
            var second = Chances.Chance(0.25) && _clients.Count > 0 ? Chances.Pick(_clients) : null;
            await Task.WhenAll(
                first?.StepAsync() ?? BeginAsync(),
                second == first ? Task.CompletedTask : InterleaveAsync(second)
            );
            _nemesis.MaybeEndFaults();
            Check();
        }
        foreach (var client in _clients.Where(client => !client.IsOver))
            await client.EndAsync();
        await RecoverAsync();
        await _nemesis.CheckHealsAsync();
        Check();
    }

    /// <summary>Pauses before a step, often until a job is busy, as services are much slower than steps.</summary>
    private async Task PauseAsync()
    {
        if (Chances.Chance(0.3))
            await Task.WhenAny(World.WhenJobIsBusyAsync(), World.Loop.PauseAsync(TimeSpan.FromSeconds(2)));
        await World.Loop.PauseAsync(Chances.Between(1, Chances.Chance(0.05) ? 8000 : 30));
    }

    private void Check()
    {
        _clients.RemoveAll(client => client.IsOver);
        _handles.ForEach(handle => handle.NoteNames());
        Model.Check(Names);
        _nemesis.CheckServices();
    }

    private async Task RecoverAsync()
    {
        await _nemesis.RecoverAsync();
        _handles.ForEach(handle => handle.CheckIsKept());
    }

    /// <summary>Runs another client's step, a rename or a removal concurrently with the current step.</summary>
    private async Task InterleaveAsync(SimClient? client)
    {
        if (client is null && Chances.Chance(0.92))
            return;
        await World.Loop.PauseAsync(Chances.Between(0, 30));
        if (client is not null)
            await client.StepAsync();
        else
            ChangeNames();
    }

    private void ChangeNames()
    {
        var (name, other) = (Chances.Pick(Names), Chances.Pick(Names));
        var removes = name == other;
        if (World.Ask(h => removes ? new RemoveFile(h, name) : new Rename(h, name, other, true)) is not Done)
            return;
        World.Note(removes ? $"{name} is removed" : $"{name} becomes {other}");
        if (Model.Files.Remove(name, out var file) && !removes)
            Model.Files[other] = file;
        _handles.ForEach(handle => handle.NoteNames());
    }

    private async Task BeginAsync()
    {
        var path = Chances.Pick(Names);
        var isWhole = !Model.Files.ContainsKey(path) || Chances.Chance(0.15);
        var isRead = !isWhole && Chances.Chance(0.25);
        var opening = Chances.Pick([
            Opening.Transfer,
            Opening.Transfer,
            Opening.Handle,
            Opening.Handle,
            Opening.Handle,
            Opening.HandleAllOrNothing,
        ]);
        var options = Chances.Chance(0.5) ? NoOptions.SetItem("eos.bookingsize", "100") : NoOptions;
        IRequest Open(Head h) =>
            (isRead, isWhole) switch
            {
                (true, _) => new OpenRead(h, path),
                (_, true) => new OpenWrite(h, path, null, true, null)
                {
                    Options = options,
                    Intent = new() { Opening = opening },
                },
                _ => new OpenUpdate(h, path) { Opening = opening },
            };
        if (_clients.Count >= 5 || World.Ask(Open) is not Redirect redirect)
            return;
        SimClient client = (isRead, opening, isWhole) switch
        {
            (true, _, _) => new ReadingClient(this, redirect, $"reader {_step}"),
            (_, Opening.Transfer, true) => new UploadingClient(this, redirect, $"uploader {_step}"),
            (_, Opening.Transfer, _) => new UpdatingClient(this, redirect, $"updater {_step}"),
            _ => new HandleClient(this, redirect, $"handle {_step}"),
        };
        if (client is HandleClient handle)
            _handles.Add(handle);
        await client.OpenAsync();
        _clients.Add(client);
    }
}
