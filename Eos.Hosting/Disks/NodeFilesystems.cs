using System.Collections.Frozen;
using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Eos.Api;
using Eos.Fst;
using Eos.Gateway;
using Eos.Kernel;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>Finds and starts the filesystems in a node's data directory.</summary>
internal static class NodeFilesystems
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    public static string ParentIn(DataFolder folder) => Path.Combine(folder.Path, "fst");

    /// <summary>Returns the filesystem directories. Non-numeric names, such as <c>1.old</c>, are ignored.</summary>
    public static List<string> FoldersIn(DataFolder folder) =>
        Directory.Exists(ParentIn(folder))
            ? [.. Directory.EnumerateDirectories(ParentIn(folder)).Where(path => IdOf(path) > 0)]
            : [];

    /// <summary>
    /// Returns the paths of existing filesystems by the ids in their labels, at most one per expected id.
    /// </summary>
    /// <param name="wanted">The expected ids, derived from the settings and the node name. They are preferred.</param>
    public static Dictionary<FsId, string> Find(DataFolder folder, ImmutableArray<uint> wanted)
    {
        var found =
            from path in FoldersIn(folder)
            let number = IdOf(path)
            let label = StoreCheck.LabelOf(path)?.Id.Value
            // Keep the expected id for a foreign disk in a local disk's directory, so that attaching it fails.
            let id = label is { } own && (wanted.Contains(own) || !wanted.Contains(number)) ? own : number
            orderby wanted.Contains(id) descending, label == id descending, number == id descending, id
            select KeyValuePair.Create(new FsId(id), path);
        return found.DistinctBy(filesystem => filesystem.Key).Take(wanted.Length).ToDictionary();
    }

    /// <summary>Returns the result of <see cref="Find"/> plus new directories for the missing filesystems.</summary>
    public static Dictionary<FsId, string> Plan(DataFolder folder, ImmutableArray<uint> wanted)
    {
        var paths = Find(folder, wanted);
        foreach (var id in wanted.Where(_ => paths.Count < wanted.Length))
            paths.TryAdd(new FsId(id), folder.Filesystem(id));
        return paths;
    }

    /// <summary>Starts the filesystems, with a template from <see cref="TemplateOf"/>.</summary>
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

    /// <summary>Returns the id in the directory's name, or 0 if the name is not a number.</summary>
    private static uint IdOf(string path) => Digits.Parse<uint>(Path.GetFileName(path)) ?? 0;

    /// <summary>Returns the identity fields that all of a node's filesystems share.</summary>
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

    /// <summary>Returns the UUID, or null if the disk fails. The node starts; the filesystem reports why.</summary>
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
    /// Waits until the namespace responds through this node and its filesystems are in the view. Also waits, for a
    /// limited time, until every other fst has reported as many filesystems.
    /// </summary>
    public static async Task WaitUntilServingAsync(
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

        using var timer = new PeriodicTimer(PollInterval);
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
                return await filesystems[id].Actor.Ask<bool>(new FilesystemProtocol.AskIsRemoved(), reports, cancel);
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
