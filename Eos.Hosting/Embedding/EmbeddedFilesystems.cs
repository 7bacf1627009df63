using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Eos.Api;
using Eos.Client;
using Eos.Fst;
using Eos.Host;
using Eos.Kernel;
using Eos.Remoting;

namespace Eos.Hosting;

/// <summary>
/// Prepares the filesystems of an embedded node. All nodes of an application run the same code, so the instance assigns
/// the id of a new disk, unless <c>eos.node.filesystem</c> sets it.
/// </summary>
internal sealed class EmbeddedFilesystems(
    ActorSystem system,
    EosClient root,
    HostSettings settings,
    FilesystemSettings fst,
    DataFolder folder,
    FstProtocol.FsIdentity template
)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private bool InstanceAssignsIds => settings.Filesystem == 0;

    /// <summary>Returns the paths of the filesystems in the data directory, and creates any that are missing.</summary>
    /// <exception cref="ConfigurationException">Another node uses one of the ids.</exception>
    public async Task<Dictionary<FsId, string>> PlanAsync(string node, CancellationToken cancel)
    {
        var wanted = settings.FilesystemsOf(node, fst.Filesystems);
        var paths = InstanceAssignsIds ? NodeFilesystems.Find(folder, wanted) : NodeFilesystems.Plan(folder, wanted);
        await WaitForOlderNodesAsync(cancel);
        ThrowIfIdsTaken(paths, await ListAsync(cancel));
        while (paths.Count < wanted.Length)
        {
            var id = await AssignNewDiskIdAsync(cancel);
            paths[id] = folder.Filesystem(id.Value);
        }

        return paths;
    }

    /// <summary>Waits for older nodes to report; until then, their files and ids are not all available.</summary>
    private async Task WaitForOlderNodesAsync(CancellationToken cancel)
    {
        var cluster = Cluster.Get(system);

        var older = cluster.State.Members.Count(member =>
            member.Status == MemberStatus.Up && member.IsOlderThan(cluster.SelfMember) && system.MayHaveGateway(member)
        );
        var deadline = BootClock.Instance.Now + (2 * fst.ReportInterval);
        using var timer = new PeriodicTimer(PollInterval);
        while (BootClock.Instance.Now < deadline && await CountNodesAsync() < older)
            await timer.WaitForNextTickAsync(cancel);

        async Task<int> CountNodesAsync() =>
            (await ListAsync(cancel))
                .Where(fs => fs.Active == Activity.Online)
                .DistinctBy(fs => fs.Report.Identity.Node)
                .Count();
    }

    private void ThrowIfIdsTaken(Dictionary<FsId, string> paths, IEnumerable<FsView> known)
    {
        foreach (var fs in known.Where(fs => paths.ContainsKey(fs.Id)))
        {
            var other = fs.Report.Identity;
            var path = paths[fs.Id];
            var isThisDisk = StoreCheck.LabelOf(path) is var (_, uuid)
                ? uuid == other.Uuid
                : Directory.Exists(path) || (other.Host, other.Path) == (template.Host, path);
            if (!isThisDisk && (fs.Active == Activity.Online || IsRegistered(fs)))
                throw new ConfigurationException(
                    $"{path} is filesystem {fs.Id}, but that id is taken by {other.Node}:{other.Path}: give each node its own eos.node.filesystem, or unset it and use a new data folder"
                );
        }
    }

    /// <summary>Gets an id for a new disk. Stores the UUID first, so a retry after a crash gets the same id.</summary>
    private async Task<FsId> AssignNewDiskIdAsync(CancellationToken cancel)
    {
        var parent = NodeFilesystems.ParentIn(folder);
        var path = Path.Combine(parent, "new");
        StableStorage.CreateFolder(path);
        var uuid = StoreCheck.ReserveUuid(path);

        var id = await RegisterIdAsync(uuid, parent, [], cancel);
        Directory.Move(path, folder.Filesystem(id.Value));
        StableStorage.FlushFolder(parent);
        return id;
    }

    /// <summary>Registers disks from an earlier release, so that their ids are not given to new disks.</summary>
    public async Task RegisterAsync(CancellationToken cancel)
    {
        if (!InstanceAssignsIds)
            return;
        foreach (var fs in await ListAsync(cancel))
            if (fs.Report.Identity is var own && own.Node == template.Node && !IsRegistered(fs))
                await RegisterIdAsync(own.Uuid, own.Path, [new("m", $"{own.Id}")], cancel);
    }

    private async Task<FsId> RegisterIdAsync(
        string uuid,
        string path,
        KeyValuePair<string, string>[] options,
        CancellationToken cancel
    )
    {
        var report = await StoreCheck.RetryAsync(
            () => root.AdministerAsync("fs", "number", [uuid, template.Node, path, template.Group], options, cancel),
            cancel
        );
        return new FsId(uint.Parse(report.Records.Single().Pairs.Single(pair => pair.Key == "id").Value));
    }

    private async Task<IEnumerable<FsView>> ListAsync(CancellationToken cancel) =>
        (await StoreCheck.RetryAsync(() => root.FilesystemsAsync(cancel), cancel)).Rows;

    private static bool IsRegistered(FsView fs) => fs.Configured[FsConfiguration.UuidKey].Length > 0;
}
