using Eos.Kernel;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Records that another client renamed a directory whose old name the kernel may still cache.</summary>
/// <param name="RetriedThreads">The threads that have already received ESTALE to resolve their paths again.</param>
internal sealed record RemoteRename(Instant Until, HashSet<uint> RetriedThreads);

/// <summary>
/// Sends requests about names in directories that another machine may have renamed or replaced. A program's working
/// directory must follow the rename, whereas a path must resolve to its current target. A FUSE request does not
/// distinguish the two, but after ESTALE the kernel resolves the path once more.
/// </summary>
internal sealed class DirectoryWalker(NodeTable nodes, NodeLocator finder, TimeSpan cache)
{
    /// <summary>Runs a change or an open in the given directories. Fails with ESTALE if one was removed.</summary>
    public Task<T> RunInAsync<T>(Node[] directories, FuseRequest request, Func<Task<T>> ask) =>
        FollowAsync(directories, request, ask, walksAgain: true);

    /// <summary>
    /// Looks up a name. Calls such as <c>mkdir</c> do not retry their lookup, so it fails with ESTALE only if the name
    /// also exists under the directory's old path.
    /// </summary>
    /// <returns>The status, or null if the directory has not moved and does not contain the name.</returns>
    public async Task<Status?> LookUpAsync(Node directory, string name, FuseRequest request)
    {
        var before = NodeTable.PathOf(directory);
        try
        {
            var at = Address.In(directory, name);
            var answer = await request.Caller.AskAsync<IFinal>(
                head => new Look(at.ApplyTo(head), at.Path, Rights.None),
                default,
                Errno.NoEntry
            );
            return answer is Refused missing && before != NodeTable.PathOf(directory)
                ? throw missing.Refusal.ToException()
                : answer as Status;
        }
        catch (EosException moved) when (moved.Why == Errno.Stale)
        {
            await nodes.AwaitRenamesAsync();
        }

        var isTaken =
            before is not null
            && before == NodeTable.PathOf(directory)
            && await NodeLocator.FindAsync(request.Caller, Address.In(directory, name).Path, Rights.None) is not null;
        try
        {
            return await FollowAsync([directory], request, LookAsync, walksAgain: isTaken);
        }
        catch (EosException gone) when (gone.Why == Errno.Stale && !isTaken)
        {
            throw new EosException(Errno.NoEntry, "the directory was removed");
        }

        Task<Status> LookAsync()
        {
            var now = Address.In(directory, name);
            return request.Caller.AskAsync<Status>(head => new Look(now.ApplyTo(head), now.Path, Rights.None), default);
        }
    }

    /// <summary>Returns the given directories and their known ancestors, top down, without the mount's root.</summary>
    private static List<Node> WithAncestors(Node[] directories)
    {
        var ways = new List<Node>();
        foreach (var directory in directories)
        {
            var start = ways.Count;
            for (var at = directory; at is { Id: not NodeTable.RootId } && !ways.Contains(at); )
            {
                ways.Insert(start, at);
                at = at.Names is [.., var named] ? named.Parent : null;
            }
        }

        return ways;
    }

    private static bool MustResolveAgain(Node[] directories, uint thread)
    {
        var now = BootClock.Instance.Now;
        return WithAncestors(directories)
                .FindAll(at => at.RemoteRename?.Until > now && at.RemoteRename.RetriedThreads.Add(thread))
                .Count > 0;
    }

    private async Task<T> FollowAsync<T>(Node[] directories, FuseRequest request, Func<Task<T>> ask, bool walksAgain)
    {
        for (var moves = 0; ; moves++)
        {
            if (walksAgain && MustResolveAgain(directories, request.Pid))
                throw NodeTable.StaleError();

            var before = Array.ConvertAll(directories, NodeTable.PathOf);
            try
            {
                return await ask();
            }
            catch (EosException moved) when (moved.Why == Errno.Stale && moves < NodeLocator.MaxMoves)
            {
                await nodes.AwaitRenamesAsync();
                if (before.SequenceEqual(directories.Select(NodeTable.PathOf)))
                    await LocateAsync(directories, request);
            }
        }
    }

    /// <summary>Locates directories top down, so that those below a renamed directory keep their names.</summary>
    private async Task LocateAsync(Node[] directories, FuseRequest request)
    {
        foreach (var directory in WithAncestors(directories))
        {
            var wasNamed = directory.Names.Count > 0;
            try
            {
                await finder.LocateAsync(directory, request.Caller);
            }
            catch (EosException gone) when (gone.Why == Errno.Stale && !directories.Contains(directory))
            {
                // The ancestor was removed, but its former subdirectories may still exist.
            }

            if (wasNamed && directory.Names.Count == 0)
                directory.RemoteRename = new RemoteRename(BootClock.Instance.Now + cache, []);
        }
    }
}
