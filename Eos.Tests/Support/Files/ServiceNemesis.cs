using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>Gives the services of a run more to do than faults do, and lets their master fail.</summary>
internal sealed class ServiceNemesis(SimServers world, FileModel model)
{
    private SimMaster _master = SimMaster.Start(world);
    private FsId? _drained;

    /// <summary>Before a step.</summary>
    /// <returns>True: a filesystem takes nothing any more.</returns>
    public bool Strike()
    {
        var chances = world.Chances;
        if (chances.Of(0.03))
            _master = _master.Fail();
        if (model.Files.Count > 0 && chances.Of(0.1))
            Convert(
                chances.Pick(model.Files.Keys),
                chances.Pick(["plain", "replica:2", "replica:3", "rs:2+2", "rs:3+1"])
            );
        if (_drained is not null || !chances.Of(0.02))
            return false;

        _drained = chances.Pick(world.Nodes).Id;
        Configure("drain");
        return true;
    }

    public void EndDrain()
    {
        if (_drained is not null)
            Configure("rw");
        _drained = null;
    }

    /// <summary>
    /// As `fsck clean_orphans` does: a refused copy stays where its file has left the directory meanwhile.
    /// </summary>
    public void CleanOrphans()
    {
        var rows = world.Eos.Do(context => context.ReadRowsAsync(ServiceRows.Strays, default, default, 100))!.Rows;
        foreach (var stray in rows.Select(Stray.Read))
            _master.Queue(RunnerProtocol.Fsck, new StoredJob(stray.File, $"{stray.Fs}", "clean", default, default));
    }

    private void Configure(string status)
    {
        world.Note($"filesystem {_drained} is set to {status}");
        Assert.IsType<Report>(
            world.Ask(h => new Administer(h, "fs", "config", [$"{_drained}", $"configstatus={status}"], NoOptions))
        );
    }

    private void Convert(string name, string layout)
    {
        var file = world.Find(name)!;
        var text = Conversion.Parse(layout, "default", "", file.Content.Layout).Conversion!.TextFor(file.Id);
        world.Note($"{name} is to become {layout}");
        _master.Queue(RunnerProtocol.Converter, new StoredJob(file.Id, "", text, file.Open, default));
    }
}
