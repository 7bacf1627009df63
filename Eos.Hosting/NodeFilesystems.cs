using System.Collections.Frozen;
using Akka.Actor;
using Akka.Cluster;
using Eos.Api;
using Eos.Fst;
using Eos.Gateway;
using Eos.Kernel;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>The filesystems of a node, which lie in its data folder.</summary>
internal static class NodeFilesystems
{
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(20);

    /// <summary>Starts as many as `eos.fst.filesystems` says.</summary>
    /// <param name="node">Its name, which may number the first of them.</param>
    /// <param name="dataPort">Where clients reach their bytes by HTTP.</param>
    /// <param name="rootPort">The same for `root://`; 0: nowhere.</param>
    public static FrozenDictionary<FsId, EosFilesystem> Start(
        ActorSystem system,
        EosHandles eos,
        HostSettings settings,
        string node,
        DataFolder folder,
        int dataPort,
        int rootPort
    )
    {
        var count = FilesystemSettings.From(new Settings(system.Settings.Config, "eos.fst")).Filesystems;
        return settings.FilesystemsOf(node, count).ToFrozenDictionary(id => new FsId(id), StartOne);

        EosFilesystem StartOne(uint id)
        {
            var path = folder.Filesystem(id);
            var disk = new FolderDisk(path);
            var uuid = FindUuid(disk) ?? Guid.NewGuid().ToString("d");
            var identity = TemplateOf(settings, dataPort, rootPort) with
            {
                Id = new FsId(id),
                Uuid = uuid,
                Path = path,
            };
            return EosNode.StartFilesystem(system, eos, identity, FstProtocol.ConfigStatus.ReadWrite, disk);
        }
    }

    /// <summary>What all filesystems of a node have in common.</summary>
    public static FstProtocol.FsIdentity TemplateOf(HostSettings settings, int dataPort, int rootPort) =>
        new(
            default,
            "",
            settings.Host,
            dataPort,
            "",
            settings.Space,
            $"{settings.Space}.{settings.Group}",
            settings.Geotag
        )
        {
            RootPort = rootPort,
        };

    /// <summary>A disk that fails does not keep its node from starting: its filesystem says what is wrong.</summary>
    private static string? FindUuid(FolderDisk disk)
    {
        try
        {
            StableStorage.CreateFolder(disk.Root);
            return disk.ReadLabel().Uuid;
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            return null;
        }
    }

    /// <summary>
    /// Returns when the namespace answers through this node, its filesystems are known, and its view has heard of as
    /// many of each other member, or waited long enough for them.
    /// </summary>
    public static async Task ServingAsync(
        ActorSystem system,
        EosHandles eos,
        IReadOnlyDictionary<FsId, EosFilesystem> filesystems,
        CancellationToken cancel
    )
    {
        var config = system.Settings.Config;
        var cluster = Cluster.Get(system);
        var reports = FilesystemSettings.From(new Settings(config, "eos.fst")).ReportInterval;
        var claim = new GatewayProtocol.Claim(0, 0, "root", "localhost", "host");
        await using var root = EosNode.Connect(system, eos, claim);
        await root.StatAsync($"/eos/{new Settings(config, "eos").Text("instance")}", cancel);

        using var timer = new PeriodicTimer(Look);
        var begun = SystemClock.Instance.Now;
        while (filesystems.Count > 0)
        {
            var rows = (await root.FilesystemsAsync(cancel)).Rows;
            var others = cluster.State.Members.Count(IsOtherStore);
            var isHeard = rows.Length >= (others + 1) * filesystems.Count;
            var isLate = SystemClock.Instance.Now - begun > 2 * reports;
            var waited = filesystems.Keys.Except(rows.Where(HasBooted).Select(row => row.Id));
            if ((isHeard || isLate) && (await Task.WhenAll(waited.Select(IsOutAsync))).All(isOut => isOut))
                return;
            await timer.WaitForNextTickAsync(cancel);
        }

        async Task<bool> IsOutAsync(FsId id)
        {
            try
            {
                return await filesystems[id].Actor.Ask<bool>(new FilesystemProtocol.AskIsOut(), reports, cancel);
            }
            catch (AskTimeoutException)
            {
                return false;
            }
        }

        bool IsOtherStore(Member member) =>
            member.Status == MemberStatus.Up
            && member.HasRole(EosNode.Fst)
            && member.UniqueAddress != cluster.SelfUniqueAddress;

        static bool HasBooted(FsView row) =>
            row.Active == Activity.Online
            || row.Report.Health.Boot is FstProtocol.BootStatus.BootFailure or FstProtocol.BootStatus.OperationError;
    }
}
