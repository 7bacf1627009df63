using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Globalization;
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

    public static string ParentIn(DataFolder folder) => Path.Combine(folder.Path, "fst");

    /// <summary>The folders of filesystems. A copy under another name, such as `1.old`, is none.</summary>
    public static List<string> FoldersIn(DataFolder folder) =>
        Directory.Exists(ParentIn(folder))
            ? [.. Directory.EnumerateDirectories(ParentIn(folder)).Where(path => NumberOf(path) > 0)]
            : [];

    /// <summary>
    /// The paths of the filesystems that exist, by the ids in their labels. They are at most as many as are wanted.
    /// </summary>
    /// <param name="wanted">The ids that follow from the settings and the node's name. They are preferred.</param>
    public static Dictionary<FsId, string> Find(DataFolder folder, ImmutableArray<uint> wanted)
    {
        var found =
            from path in FoldersIn(folder)
            let number = NumberOf(path)
            let label = StoreCheck.LabelOf(path)?.Id.Value
            // another node's disk in the place of one of ours is refused when it is attached
            let id = label is { } own && (wanted.Contains(own) || !wanted.Contains(number)) ? own : number
            orderby wanted.Contains(id) descending, label == id descending, number == id descending, id
            select KeyValuePair.Create(new FsId(id), path);
        return found.DistinctBy(filesystem => filesystem.Key).Take(wanted.Length).ToDictionary();
    }

    /// <summary>The same, with new folders for the wanted ids until there are enough.</summary>
    public static Dictionary<FsId, string> Plan(DataFolder folder, ImmutableArray<uint> wanted)
    {
        var paths = Find(folder, wanted);
        foreach (var id in wanted.Where(_ => paths.Count < wanted.Length))
            paths.TryAdd(new FsId(id), folder.Filesystem(id));
        return paths;
    }

    /// <param name="template">See <see cref="TemplateOf"/>.</param>
    public static FrozenDictionary<FsId, EosFilesystem> Start(
        ActorSystem system,
        EosHandles eos,
        FstProtocol.FsIdentity template,
        Dictionary<FsId, string> paths
    )
    {
        return paths.ToFrozenDictionary(path => path.Key, path => StartOne(path.Key, path.Value));

        EosFilesystem StartOne(FsId id, string path)
        {
            var disk = new FolderDisk(path);
            var identity = template with
            {
                Id = id,
                Uuid = FindUuid(disk) ?? Guid.NewGuid().ToString("d"),
                Path = path,
            };
            return EosNode.StartFilesystem(system, eos, identity, FstProtocol.ConfigStatus.ReadWrite, disk);
        }
    }

    /// <summary>0: the name is no number.</summary>
    private static uint NumberOf(string path) =>
        uint.TryParse(Path.GetFileName(path), NumberStyles.None, CultureInfo.InvariantCulture, out var n) ? n : 0;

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
