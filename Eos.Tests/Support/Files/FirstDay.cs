using Eos.Api;
using Eos.Identity;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>The cost of some work in an <see cref="InlineWorld"/>.</summary>
/// <param name="Requests">The requests that clients and data servers sent to a gateway.</param>
/// <param name="Messages">The messages to and from <see cref="InlineWorld.Gateway"/>.</param>
/// <param name="Commits">The journal writes of all directories. Each costs one Raft entry.</param>
/// <param name="Syncs">The syncs of files and folders on all filesystems.</param>
/// <param name="Bytes">The bytes written to all filesystems, including records and padding.</param>
internal sealed record StepCount(int Requests, int Messages, int RoundTrips, int Commits, int Syncs, long Bytes);

/// <summary>
/// Counts steps with the settings of the first-day guide: the folder is the home of a user with a quota, has POSIX
/// permissions, and is in a tree with one snapshot. The simulated links have no TLS, which adds no step.
/// </summary>
internal static class FirstDay
{
    public const uint User = 1001;

    private const string Tree = "/eos/dev";

    /// <summary>Runs a test, which can take further snapshots with its second argument.</summary>
    public static void Run(Func<InlineWorld, SnapshotsInMemory, Task> test, int nodes = 2, ulong seed = 1) =>
        InlineWorld.Run(world => test(world, Configure(world)), seed, nodes: nodes);

    public static void Run(Func<InlineWorld, Task> test, int nodes = 2, ulong seed = 1) =>
        Run((world, _) => test(world), nodes, seed);

    public static DirectoryRecord Home(this InlineWorld world) =>
        Assert.IsType<DirectoryInformation>(world.Eos.Do(h => new Inform(h, InlineWorld.Folder))).Directory;

    /// <summary>Returns the steps taken until the work ends. To include later steps, the work must pause.</summary>
    public static async Task<StepCount> CountAsync(this InlineWorld world, Func<Task> work)
    {
        var before = Total(world);
        await work();
        var after = Total(world);
        return new(
            after.Requests - before.Requests,
            after.Messages - before.Messages,
            after.RoundTrips - before.RoundTrips,
            after.Commits - before.Commits,
            after.Syncs - before.Syncs,
            after.Bytes - before.Bytes
        );
    }

    private static StepCount Total(InlineWorld world) =>
        new(
            world.Servers.Requests,
            world.Gateway.Messages,
            world.Gateway.RoundTrips,
            world.Eos.Commits,
            world.Servers.Nodes.Sum(node => node.Disk.Syncs),
            world.Servers.Nodes.Sum(node => node.Disk.BytesWritten)
        );

    private static SnapshotsInMemory Configure(InlineWorld world)
    {
        var eos = world.Eos;
        eos.Must(h => new MakeDirectory(h, $"{Tree}/proc/recycle", true, null));
        world.Set(InlineWorld.Folder, PosixRules.Key, PosixRules.Posix);
        eos.Must(h => new ChangeOwner(h, InlineWorld.Folder, $"{User}", $"{User}", OfLink: false));
        var home = world.Home().Id;
        var call = new DirectoryProtocol.Call(eos.Head().Op, 0, Caller.Root);
        var user = new QuotaSubject(QuotaKind.User, User);
        eos.Tell(new QuotaProtocol.SetQuota(home, call, user, 1ul << 36, null, false) { Enforces = true });

        // The simulated filesystems delete the replicas.
        var deleting = eos.Deleting;
        var snapshots = new SnapshotsInMemory(eos, Tree);
        eos.Deleting = deleting;
        snapshots.Enable().Create("first");
        eos.ClearPathCache();
        return snapshots;
    }
}
