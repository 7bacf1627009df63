using Eos.Fst;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Tests.Support.Raft;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>Enables all services, gives them more work than faults alone would, and makes their master fail.</summary>
internal sealed class ServiceNemesis
{
    private static readonly string[] Layouts = ["plain", "replica:2", "replica:3", "rs:2+2", "rs:3+1"];

    private static readonly string[] SpaceSettings =
    [
        "balancer=on",
        "balancer.update.interval=5",
        "groupbalancer=on",
        "groupbalancer.min_file_size=1",
        "geobalancer=on",
        "groupdrainer=on",
        "lru=on",
        "lru.interval=3",
        "inspector=on",
    ];

    private readonly SimServers _world;
    private readonly FileModel _model;
    private readonly ServiceAudit _audit;
    private SimMaster _master;

    /// <summary>The filesystems being drained: a single one or a whole group.</summary>
    private List<SimNode> _drained = [];

    public ServiceNemesis(SimServers world, FileModel model)
    {
        _world = world;
        _model = model;
        _audit = new ServiceAudit(world, model);
        foreach (var key in (string[])["converter.status", "fsck.collect", "fsck.repair"])
            world.Eos.Instance.Set(ServiceKeys.Section, key, "on");
        world.Eos.Instance.Set(ServiceKeys.Section, "fsck.collect-interval-min", "0.3");
        foreach (var setting in SpaceSettings)
            Administer("space", "config", "default", $"space.{setting}");
        if (Chances.Chance(0.5))
            SetLruRules();
        world.OvertakeProbability = Chances.Pick([0, 0.3, 0.7]);
        _master = new SimMaster(world, _audit, token: 1);
    }

    private SimRandom Chances => _world.Chances;

    /// <summary>Injects random service events. Called before each step.</summary>
    /// <returns>Whether a drain has started, so that a filesystem accepts no more data.</returns>
    public bool InjectFaults()
    {
        if (Chances.Chance(_world.Nodes.Any(IsCopying) ? 0.4 : 0.03))
            _master = _master.Fail();
        if (Chances.Chance(0.05))
            ShiftFill();
        if (_model.Files.Count > 0 && Chances.Chance(0.15))
            Chances.Pick<Action<string>>([Convert, Copy])(Chances.Pick(_model.Files.Keys));
        if (_drained.Count > 0 || !Chances.Chance(0.02))
            return false;

        Drain(Chances.Pick(_world.Nodes));
        return true;
    }

    public void Check() => _audit.CheckDrained();

    public void EndDrain()
    {
        if (_drained.Count > 1)
            Administer("group", "set", _drained[0].Identity.Group, "on");
        foreach (var node in _drained)
        {
            if (_world.Eos.View.Filesystems[node.Id].Configured.Status == FstProtocol.ConfigStatus.Empty)
                _world.NoteWork("drained", $"filesystem {node.Id}");
            Administer("fs", "config", $"{node.Id}", "configstatus=rw");
        }

        _drained = [];
    }

    /// <summary>Stops delaying jobs and evens out disk usage, which the files are too small to balance.</summary>
    public void EndFaults()
    {
        _world.OvertakeProbability = 0;
        foreach (var node in _world.Nodes)
            node.Disk.ForeignShare = 0;
    }

    public void CheckIsIdleFor(TimeSpan time) =>
        Assert.True(_world.Eos.Now - _audit.LastChange >= time, "the services do not come to rest");

    /// <summary>
    /// Acts like <c>fsck clean_orphans</c>. A rejected copy is left behind if its file has left the directory.
    /// </summary>
    public void CleanOrphans()
    {
        foreach (var stray in _world.ReadRows(ServiceRows.Strays, []).Select(Stray.Read))
            _master.Queue(RunnerProtocol.Fsck, new StoredJob(stray.File, $"{stray.Fs}", "clean", default, default));
    }

    private static bool IsCopying(SimNode node) =>
        !node.Process.IsDead && node.Process.Gate.State.Transfers.Values.Any(transfer => transfer.Restores);

    private void Administer(string noun, string verb, params string[] args)
    {
        _world.Note($"{noun} {verb} {string.Join(' ', args)}");
        var answer = _world.Ask(h => new Administer(h, noun, verb, [.. args], NoOptions));
        Assert.True(answer is Report, $"{answer}");
    }

    /// <summary>Makes files named <c>c</c> expire, and files named <c>b</c> be converted.</summary>
    private void SetLruRules()
    {
        var age = $"{ServiceAudit.ExpiryAge.Seconds}s";
        var rules = NoOptions
            .SetItem("sys.lru.expire.match", $"c:{age}")
            .SetItem("sys.lru.convert.match", $"b:{age}")
            .SetItem("sys.conversion.b", Chances.Pick(Layouts));
        foreach (var folder in _model.Folders)
            _world.Eos.Must(h => new ChangeAttributes(h, folder, rules, "", false));
    }

    /// <summary>Simulates other programs using part of one disk, of a group's disks, or of a geotag's disks.</summary>
    private void ShiftFill()
    {
        var placeOf = Chances.Pick<Func<FstProtocol.FsIdentity, string>>([
            fs => fs.Node,
            fs => fs.Group,
            fs => fs.Geotag,
        ]);
        var place = placeOf(Chances.Pick(_world.Nodes).Identity);
        _world.Note($"{place} is fuller than the others");
        foreach (var node in _world.Nodes)
            node.Disk.ForeignShare = placeOf(node.Identity) == place ? 0.6 : 0;
    }

    private void Drain(SimNode node)
    {
        var group = _world.Nodes.Where(other => other.Identity.Group == node.Identity.Group).ToList();
        _drained = group.Count < _world.Nodes.Count && Chances.Chance(0.5) ? group : [node];
        if (_drained.Count > 1)
            Administer("group", "set", node.Identity.Group, "drain");
        else
            Administer("fs", "config", $"{node.Id}", $"configstatus={Chances.Pick(["drain", "drain", "draindead"])}");
    }

    private void Convert(string name)
    {
        var file = _model.Find(name)!;
        var text = Conversion.Parse(Chances.Pick(Layouts), "default", "", file.Content.Layout).Conversion!;
        Request(RunnerProtocol.Converter, new StoredJob(file.Id, "", text.TextFor(file.Id), file.Open, default));
    }

    /// <summary>Queues a copy job, as <c>file move</c> and <c>file replicate</c> do for a slow copy.</summary>
    private void Copy(string name)
    {
        var file = _model.Find(name)!;
        var source = _world[Chances.Pick(file.Content.Locations)];
        var target = Chances.Pick(_world.Nodes.Where(node => node.Identity.Group == source.Identity.Group).ToList());
        Request(RunnerProtocol.Clone, new QueuedCopy(source.Id, target.Id, Chances.Chance(0.3)).JobFor(file, default));
    }

    private void Request(string service, StoredJob job)
    {
        if (!_world.ReadRows(ServiceRows.Jobs, ServiceRows.Key(service, job.File, "")).IsEmpty)
            return;

        _world.Note($"{service} is asked for file {job.File}: {job.Text}");
        _audit.NoteRequest(service, job.File);
        _master.Queue(service, job);
    }
}
