using Eos.Tests.Support.Raft;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>Injects the faults of a run. Each run uses only some kinds, so that none masks the others.</summary>
internal sealed class FileNemesis
{
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(90);

    private readonly SimServers _world;
    private readonly FileModel _model;
    private readonly Action[] _faults;
    private readonly double _faultProbability;
    private readonly ServiceNemesis? _services;

    /// <summary>If no services run, this class repairs files with commands instead.</summary>
    public FileNemesis(SimServers world, FileModel model)
    {
        _services = world.HasServices ? new ServiceNemesis(world, model) : null;
        _world = world;
        _model = model;
        Action[] all = [FailCalls, FailSyncs, Fill, Unmount, BreakLinks, Stall, () => Kill(false), () => Kill(true)];
        _faults = [.. all.Where(_ => Chances.Chance(0.4))];
        _faultProbability = Chances.Pick([0.03, 0.1, 0.3]);
        Damages = Chances.Chance(0.5);
    }

    public bool IsFaultFree { get; private set; } = true;

    public int FaultCount { get; private set; }

    /// <summary>Whether this run silently corrupts disks. That alone must not make requests fail.</summary>
    public bool Damages { get; }

    private SimRandom Chances => _world.Chances;

    /// <summary>Injects random faults. Called before each step.</summary>
    public void InjectFaults()
    {
        foreach (var node in _world.Nodes.Where(node => node.Process.IsDead && Chances.Chance(0.3)))
            node.Restart();
        if (Damages && _model.Files.Count > 0 && Chances.Chance(0.1))
            Damage(Chances.Pick(_model.Files.Keys));
        // A surplus copy is about to be dropped, and it must not be the good one.
        foreach (var name in _model.Files.Keys.Where(name => Damages && _model.HasSurplus(name) && Chances.Chance(0.5)))
            Damage(name);
        if (_services?.InjectFaults() == true)
            RecordFault();
        if (_services is null && _model.Files.Count > 0 && Chances.Chance(0.06))
            Chances.Pick<Action<string>>([Adjust, Verify])(Chances.Pick(_model.Files.Keys));
        if (_faults.Length == 0 || !Chances.Chance(_faultProbability))
            return;
        RecordFault();
        do Chances.Pick(_faults)();
        while (Chances.Chance(0.3));
    }

    /// <summary>Ends the faults after a step, or sometimes lets them last for another step.</summary>
    public void MaybeEndFaults()
    {
        if (Chances.Chance(0.6))
            EndFaults();
    }

    public void CheckServices() => _services?.Check();

    /// <summary>Ends all faults, restarts dead nodes, and gives the nodes time to finish pending work.</summary>
    public async Task RecoverAsync()
    {
        EndFaults();
        foreach (var node in _world.Nodes)
        {
            node.Process.Volume.CallsUntilCrash = 0;
            if (node.Process.IsDead)
                node.Restart();
        }
        _world.Note("all is well for a while");
        await _world.Loop.PauseAsync(Recovery / 3);
        CheckServices();
        _services?.EndDrain();
        foreach (var name in _model.Files.Keys.Where(_ => _services is null))
            Adjust(name);
        await _world.Loop.PauseAsync(Recovery * 2 / 3);
        IsFaultFree = true;
    }

    /// <summary>Checks that services or commands repair every file, and a restart leaves no stray files.</summary>
    public async Task CheckHealsAsync()
    {
        foreach (var node in _world.Nodes)
        {
            node.LosesPower = Chances.Chance(0.5);
            node.Kill();
        }
        _services?.EndFaults();
        await RecoverAsync();
        foreach (var repair in (Action<string>[])[Adjust, Verify])
        {
            foreach (var name in _model.Files.Keys.Where(_ => _services is null))
                repair(name);
            _services?.CleanOrphans();
            await _world.Loop.PauseAsync(Recovery / 3);
        }
        _services?.CheckIsIdleFor(Recovery / 3);
        foreach (var node in _world.Nodes)
            node.Disk.SyncFolder(SimDisk.Replicas);
        _model.Check([.. _model.Files.Keys]);
        foreach (var (name, file) in _model.Files)
        {
            var content = _world.Find(name)!.Content;
            Assert.True(file.Damaged is null, $"{name} is not healed on filesystem {file.Damaged}");
            Assert.True(content.Locations.Length >= content.Layout.Stripes, $"{name} lacks a copy");
            Assert.True(_model.CountGoodCopies(name) >= content.Layout.Stripes, $"{name} has a stripe twice");
        }
        foreach (var node in _world.Nodes)
            if (string.Join(' ', LeftoversOf(node)) is { Length: > 0 } left)
                Assert.Fail($"filesystem {node.Id} has {left} for ever");
    }

    private void RecordFault()
    {
        IsFaultFree = false;
        FaultCount++;
    }

    private void Adjust(string name) =>
        _world.Note($"adjust {name}: {_world.Ask(h => new AdjustReplicas(h, name, KeepsAll: true)) as Refused}");

    private void Verify(string name) => _world.Ask(h => new VerifyReplicas(h, name, null));

    /// <summary>Returns a node's stray files. Fsck keeps a file's copies during a dead writer's open.</summary>
    private IEnumerable<string> LeftoversOf(SimNode node)
    {
        var open = _model.Files.Where(file => _services is not null && _model.FindOpen(file.Key) is not null);
        var files = _world.Eos.FilesOn(node.Id).Concat(open.Select(file => file.Value.Id)).ToList();
        var items = node
            .Inspector.Survey()
            .SelectMany(folder => folder.Kept.Concat(folder.Complete))
            .Where(record => !files.Contains(record.File))
            .Select(record => $"the bytes of {record.File}");
        var copies = files.Select(node.Inspector.Folder.PathOf);
        var wanted = copies.SelectMany(path => (string[])[path, $"{path}.rec", $"{path}.pages"]);
        return node
            .Disk.Names.Keys.Where(path => SimDisk.IsIn(path, SimDisk.Replicas))
            .Except(wanted)
            .Concat(items)
            .Concat(
                files.Where(node.Inspector.Folder.PatchJournals.HasLeftovers).Select(file => $"an update of {file}")
            )
            .Concat(node.Disk.MountPoint.Names.Keys.Skip(1));
    }

    private void EndFaults()
    {
        _world.LossProbability = _world.Loop.StallProbability = 0;
        foreach (var node in _world.Nodes)
        {
            node.Disk.IsUnmounted = false;
            node.Disk.FailureProbability = 0;
            node.Disk.FailsSyncOf = null;
            node.Disk.LimitFreeSpace(null);
        }
    }

    private List<SimNode> SomeNodes(string fault)
    {
        var some = _world.Nodes.Where(_ => Chances.Chance(0.5)).ToList();
        _world.Note($"{fault}: {string.Join(',', some.Select(node => node.Id))}");
        return some;
    }

    private void FailCalls()
    {
        var chance = Chances.Pick([0.005, 0.02, 0.1]);
        SomeNodes("disks fail calls").ForEach(node => node.Disk.FailureProbability = chance);
    }

    private void FailSyncs() =>
        SomeNodes("disks fail a sync")
            .ForEach(node => node.Disk.FailsSyncOf = Chances.Pick(["", ".part", ".rec", ".eospacks"]));

    private void Fill() =>
        SomeNodes("disks are full")
            .ForEach(node => node.Disk.LimitFreeSpace(Chances.Pick([0, SimInode.PageSize, Chances.Below(1 << 20)])));

    private void Unmount()
    {
        var node = Chances.Pick(_world.Nodes);
        _world.Note($"the disk of node {node.Id} is unmounted");
        node.Disk.IsUnmounted = true;
    }

    private void BreakLinks()
    {
        _world.Note("links break");
        _world.LossProbability = Chances.Pick([0.02, 0.1, 0.5]);
    }

    private void Stall()
    {
        _world.Note("messages stall");
        _world.Loop.StallProbability = 0.2;
    }

    /// <summary>Kills nodes, either now or during a later disk call.</summary>
    private void Kill(bool cutsPower)
    {
        foreach (var node in Chances.Chance(0.2) ? _world.Nodes : [Chances.Pick(_world.Nodes)])
        {
            node.LosesPower = cutsPower;
            if (Chances.Chance(0.25))
                node.Kill();
            else
                node.Process.Volume.CallsUntilCrash = 1 + Chances.Below(80);
        }
    }

    /// <summary>Damages one copy of a file, if the file has redundancy and the copy is not being written.</summary>
    private void Damage(string name)
    {
        var file = _model.Files[name];
        var content = _world.Find(name)!.Content;
        var node = _world[Chances.Pick(content.Locations)];
        var path = node.Inspector.Folder.PathOf(file.Id);
        var isWritten =
            node.Disk.Names.Keys.Any(other =>
                other.StartsWith($"{path}.", StringComparison.Ordinal) && other.Contains('-')
            ) || node.Inspector.Survey().Any(folder => folder.Complete.Any(record => record.File == file.Id));
        file.IsBeingVerified &= _model.HasSurplus(name);
        if (
            file.Damaged is not null
            || file.IsBeingVerified
            || content.Locations.Length <= content.Layout.Needed
            || isWritten
        )
            return;
        var item = node.Inspector.Locate(file.Id);
        var victim = item?.Path ?? path + Chances.Pick(["", "", "", ".rec", ".pages"]);
        victim = node.Disk.Names.Keys.LastOrDefault(segment => SimDisk.IsIn(segment, victim)) ?? victim;

        // The tail of a running update is being written too, and has no checksum yet.
        var tail = victim == path && !content.Layout.IsCoded ? (long?)content.Size : null;
        if (item is null && Chances.Chance(0.2) && node.Disk.Names.ContainsKey(victim))
            node.Disk.Remove(victim);
        else if (!node.Disk.Flip(victim, item?.Place, tail))
            return;
        node.Disk.SyncFolder(SimDisk.Replicas);
        file.Damaged = node.Id;
        if (content.Layout.IsCoded && content.Locations.Length < content.Layout.Stripes)
            RecordFault(); // The bad stripe may be identified only when the missing one is rebuilt.
        _world.Note($"{(item is null ? victim : $"the item of {file.Id}")} is damaged on {node.Id}");
    }
}
