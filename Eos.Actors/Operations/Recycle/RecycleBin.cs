using System.Collections.Immutable;
using System.ComponentModel;
using System.Text.Json.Nodes;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Provides pure functions that derive the behavior of the recycle bin from the configuration and from directory
/// attributes.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RecycleBin
{
    /// <summary>The configuration section with the bin's settings, named as in <c>recycle config</c>.</summary>
    public const string Section = "recycle";

    /// <summary>The attribute that enables the bin for a directory. Its value is the bin's path.</summary>
    public const string Key = "sys.recycle";

    /// <summary>The attribute that selects a project's bin. Its value is the id of the project's directory.</summary>
    public const string ProjectKey = "sys.forced.recycleid";

    /// <summary>The mode of everything in the bin, which users access only through <c>eos recycle</c>.</summary>
    public const uint Mode = Modes.OwnerBits;

    /// <summary>The max number of entries in one dated directory; further entries go to the next index.</summary>
    public const ulong FolderSize = 100_000;

    /// <summary>The max number of entries in a listing that a node holds as a whole.</summary>
    public const int MostListed = 100_000;

    /// <summary>The root identity that is used to fill, read and empty the bin.</summary>
    public static readonly VirtualIdentity Keeper = new(Caller.Root, "root", "localhost", Proof.ClusterKey);

    public static RecyclePolicy PolicyOf(InstanceState instance) => RecyclePolicy.Parse(instance.Section(Section));

    /// <summary>Returns <c>/eos/INSTANCE/proc/recycle</c>.</summary>
    public static EosPath Root(string instance) =>
        EosPath.Root.Child("eos").Child(instance).Child("proc").Child("recycle");

    /// <summary>Returns the directory in which mirrors keep the entries that they have replaced or removed.</summary>
    internal static EosPath RootOfMirrors(string instance) => Root(instance).Parent.Child("mirror");

    public static bool IsInside(EosPath path, EosPath root) =>
        path.Names.Length >= root.Names.Length
        && path.Names.AsSpan(0, root.Names.Length).SequenceEqual(root.Names.AsSpan());

    /// <summary>
    /// Checks whether entries removed from a directory go to the bin. Returns ENODEV if the directory's attribute names
    /// a path other than the bin.
    /// </summary>
    public static (bool Takes, Refusal? Refusal) Takes(
        RecyclePolicy policy,
        EosPath root,
        EosPath path,
        DirectoryRecord directory
    )
    {
        if (!policy.Enabled || IsInside(path, root) || path.Role.IsFileHistory())
            return (false, null);
        if (policy.Enforced)
            return (true, null);
        if (!directory.Attributes.TryGetValue(Key, out var place))
            return (false, null);
        return place.TrimEnd('/') == root.ToString()
            ? (true, null)
            : (false, new Refusal(Errno.NoDevice, $"{Key} is '{place}', but the recycle bin is {root}"));
    }

    /// <summary>Returns the name of the project or user bin for an owner's entries in a directory.</summary>
    public static string BinOf(DirectoryRecord directory, Owner owner) =>
        directory.Attributes.TryGetValue(ProjectKey, out var text) && ulong.TryParse(text, out var project)
            ? RecycleNames.ProjectBin(new DirectoryId(project))
            : RecycleNames.UserBin(owner.Uid);

    /// <summary>Checks whether the caller owns an entry in the bin. The user <c>nobody</c> never does.</summary>
    public static bool IsOwn(VirtualIdentity who, Owner owner) =>
        who.Uid == owner.Uid && who.Uid != VirtualIdentity.NobodyId;

    /// <summary>Returns ENOSPC if the additional bytes or inodes would exceed the bin's limits.</summary>
    public static Refusal? Full(RecyclePolicy policy, TreeCounts used, ulong bytes, ulong inodes) =>
        (policy.Size > 0 && used.Bytes + bytes > policy.Size)
        || (policy.Inodes > 0 && used.Files + used.Directories + inodes > policy.Inodes)
            ? new Refusal(Errno.NoSpace, "the recycle bin is full")
            : null;

    /// <summary>
    /// Returns ENOSPC if the additional usage would exceed the project quota (gid 99) of the bin's directory.
    /// </summary>
    public static Refusal? Exceeded(QuotaNode book, ImmutableArray<OwnerUsage> usage, ulong physical, ulong inodes)
    {
        var limit = book.Limits.GetValueOrDefault(QuotaSubject.Project);
        var used = book.UsageOf(QuotaSubject.Project, usage);
        return
            (limit.Volume > 0 && used.Physical + physical > limit.Volume)
            || (limit.Inodes > 0 && used.Files + inodes > limit.Inodes)
            ? new Refusal(Errno.NoSpace, "the quota of the recycle bin is exceeded")
            : null;
    }

    /// <summary>
    /// Returns the max bytes to purge: 0 if usage is within the ratio, or null to purge all expired entries.
    /// </summary>
    public static ulong? TooMuch(RecyclePolicy policy, TreeCounts used)
    {
        if (policy.Ratio is not { } ratio || (policy.Size == 0 && policy.Inodes == 0))
            return null;
        var volume = Share(used.Bytes, policy.Size);
        var inodes = Share(used.Files + used.Directories, policy.Inodes);
        if (Math.Max(volume, inodes) <= ratio)
            return 0;
        return volume > ratio ? used.Bytes - (ulong)Math.Min(used.Bytes, policy.LowMark!.Value * policy.Size) : null;
    }

    private static double Share(ulong part, ulong whole) => whole == 0 ? 0 : (double)part / whole;

    /// <summary>Returns a JSON record of who removed an entry, and when.</summary>
    public static string Trace(VirtualIdentity who, Instant now) =>
        new JsonObject
        {
            ["uid"] = who.Uid,
            ["gid"] = who.Gid,
            ["host"] = who.Host,
            ["app"] = who.App,
            ["time"] = now.Seconds,
        }.ToJsonString();

    /// <summary>Returns the attributes that are set on an entry when it moves to the bin.</summary>
    internal static ImmutableSortedDictionary<string, string> AttributesForRecycledEntry(
        EosPath path,
        VirtualIdentity who,
        Instant now
    ) =>
        Gateway
            .GatewayProtocol.NoOptions.Add(RecycleNames.PathKey, $"{path}")
            .Add(RecycleNames.TraceKey, Trace(who.Author, now));

    /// <summary>Returns the removal time in a trace, or null if it has none.</summary>
    public static long? TimeOf(string trace) => Read<long?>(trace, "time");

    /// <summary>Returns the uid in a trace, or null if it has none.</summary>
    internal static long? RemoverOf(string trace) => Read<long?>(trace, "uid");

    internal static T? Read<T>(string trace, string key)
    {
        try
        {
            return JsonNode.Parse(trace)?[key] is { } value ? value.GetValue<T>() : default;
        }
        catch (Exception broken)
            when (broken is System.Text.Json.JsonException or InvalidOperationException or FormatException)
        {
            return default;
        }
    }
}
