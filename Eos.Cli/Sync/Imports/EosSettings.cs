using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;
using Attributes = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace Eos.Cli.Sync;

/// <summary>What the entries of a directory need to know about the settings above them.</summary>
/// <param name="Source">The attributes of the directory in the source.</param>
/// <param name="Printed">The values that the printed commands give to the subtree. Null means removed.</param>
internal sealed record SettingsScope(Attributes Source, ImmutableDictionary<string, string?> Printed)
{
    public static SettingsScope Top { get; } = new(NoOptions, []);
}

/// <summary>A scheduling group of the target, which holds all replicas or stripes of a file.</summary>
internal sealed record TargetGroup(string Space, int Nodes, int Filesystems);

/// <summary>
/// Prints the commands that give a copy those attributes of its source that make an instance act, once for each
/// subtree. It leaves out the ones that would not work in the target.
/// </summary>
/// <param name="bin">The path of the target's recycle bin.</param>
internal sealed class EosSettings(ImportContext context, ImportPaths top, string bin, IReadOnlyList<TargetGroup> groups)
{
    private const string PrintedKind = "attributes that act",
        LeftOutKind = "settings of the old instance";

    /// <summary>The prefixes of keys whose values name programs, hosts, ids or disks of the old instance.</summary>
    private static readonly string[] BoundPrefixes = (
        "sys.archive. sys.bucket. sys.conversion. sys.cta. sys.file. sys.forced.cachespace sys.forced.group "
        + "sys.forced.placementpolicy sys.forced.recycleid sys.http. sys.lru.conver sys.mirror. sys.proc sys.quota. "
        + "sys.recycle. sys.redirect. sys.s3. sys.stall. sys.wfe. sys.workflow. user.file. user.forced.placementpolicy "
        + "user.stall."
    ).Split(' ');

    public static async Task<EosSettings> CreateAsync(ImportContext context, ImportPaths top, CancellationToken cancel)
    {
        var instance = (await context.Client.VersionAsync(cancel)).Instance["eos".Length..];
        var filesystems = context.Options.CopiesAll ? (await context.Client.FilesystemsAsync(cancel)).Rows : [];
        var groups =
            from filesystem in filesystems
            group filesystem.Report.Identity by filesystem.Report.Identity.Group into members
            select new TargetGroup(members.First().Space, members.DistinctBy(one => one.Node).Count(), members.Count());
        return new(context, top, $"/eos/{instance}/proc/recycle/", [.. groups]);
    }

    /// <summary>Handles one entry. A directory must come before the entries below it.</summary>
    /// <param name="copy">The attributes that the copy has now.</param>
    public SettingsScope Visit(string path, SyncEntry source, Attributes copy, SettingsScope parent)
    {
        var scope = source.IsDirectory ? parent : SettingsScope.Top;
        var (wanted, printed) = (new Dictionary<string, string>(), scope.Printed);
        foreach (var (key, value) in source.Attributes.Where(one => EosAccessMap.MayAct(one.Key)))
        {
            var isFirst = scope.Source.GetValueOrDefault(key) != value && !copy.ContainsKey(key);
            if (!context.Options.CopiesAll)
                context.Omissions.Add(PrintedKind, isFirst ? 1 : 0);
            else if (FindObstacle(key, value, source.Attributes) is not { } obstacle)
                wanted[key] = Translate(key, value);
            else if (isFirst)
                context.Report.Drop(path, new(LeftOutKind, $"has no command for {key}={value}, because {obstacle}"));
        }

        string[] depth = source.IsDirectory ? ["-r"] : [];
        foreach (var key in wanted.Keys.Union(printed.Keys).Order(StringComparer.Ordinal))
        {
            var value = wanted.GetValueOrDefault(key);
            if (value == (printed.TryGetValue(key, out var inherited) ? inherited : copy.GetValueOrDefault(key)))
                continue;

            printed = printed.SetItem(key, value);
            context.Omissions.Add(PrintedKind);
            context.Report.Suggest(
                value is null
                    ? ["eos", "attr", "rm", .. depth, key, path]
                    : ["eos", "attr", "set", .. depth, $"{key}={value}", path]
            );
        }

        return new(source.Attributes, printed);
    }

    private string Translate(string key, string value) =>
        key == "sys.recycle" ? bin
        : IsInTree(value) ? top.To + value[top.From.TrimEnd('/').Length..]
        : value;

    private bool IsInTree(string value) => value.StartsWith('/') && RemotePath.IsWithin(value, top.From);

    /// <summary>Returns why a setting would not work in the target, or null if it would.</summary>
    private string? FindObstacle(string key, string value, Attributes all)
    {
        var isBound = BoundPrefixes.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal));
        if (isBound || (key != "sys.recycle" && !IsInTree(value) && value.Contains("/eos/", StringComparison.Ordinal)))
            return "it refers to the old instance";
        if (!EosAccessMap.IsValid(key, value) || key.Split('.') is not ["sys" or "user", _, ..])
            return "Eos does not accept it";
        return key.Split('.') switch
        {
            [_, "forced", "space"] when !groups.Any(group => group.Space == value) => "the instance has no such space",
            [var owner, "forced", "layout" or "nstripes"] when !HasRoomFor($"{owner}.forced.", all) =>
                "the instance has too few nodes or disks for that layout",
            _ => null,
        };
    }

    /// <summary>Replicas need a node each, and stripes a filesystem each.</summary>
    private bool HasRoomFor(string prefix, Attributes all)
    {
        var isCoded = all.GetValueOrDefault($"{prefix}layout") is not (null or "plain" or "replica");
        if (!Digits.TryParse(all.GetValueOrDefault($"{prefix}nstripes", ""), out uint stripes))
            return !isCoded;

        var named = all.GetValueOrDefault($"{prefix}space");
        var space = groups.Any(group => group.Space == named) ? named : "default";
        return groups.Any(group => group.Space == space && (isCoded ? group.Filesystems : group.Nodes) >= stripes);
    }
}
