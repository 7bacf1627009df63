using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>One mount, from its beginning to its end.</summary>
internal static class MountSession
{
    /// <summary>How long the beginning waits for a node, and the end for commits.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>Serves until the folder is unmounted, or unmounts it when it is told to stop.</summary>
    /// <param name="logins">Null: processes don't log in by themselves.</param>
    /// <param name="mounted">Is called when programs can use the folder.</param>
    public static async Task RunAsync(
        MountOptions options,
        EosClient client,
        OwnLogins? logins,
        Action mounted,
        Action<string> log,
        CancellationToken stop
    )
    {
        CheckSpool(options.Spool);
        var top = await InTimeAsync(NodeTable.LookAsync(client, NodeTable.Join(options.Path, "")), stop);
        var distrust = options.AllowsOthers ? await InTimeAsync(FindDistrustAsync(client), stop) : null;
        if (distrust is not null && logins is null)
            throw distrust;

        var channel = new FuseChannel(await Fusermount.MountAsync(options.Folder, FlagsOf(options, top)));
        var parts = new MountParts(options, client, channel, new NodeTable(top), log);
        var system = new FileSystem(parts, new Callers(client, options.AllowsOthers, distrust is null, logins));
        var evicted = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var renewals = new LeaseRenewals(parts, reason => evicted.TrySetResult(reason));
        var loop = new TaskFactory(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);
        var receiving = Task.Factory.StartNew(
            ReceiveAll,
            default,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        await using var timer = new Timer(_ => loop.StartNew(Tick), null, 0, 250);
        mounted();

        var end = await Task.WhenAny(receiving, evicted.Task, Task.Delay(Timeout.Infinite, stop));
        if (end == evicted.Task)
            log($"an administrator has evicted it: {await evicted.Task}");
        if (end != receiving)
            await LeaveAsync(options.Folder, log);
        var ending = loop.StartNew(system.EndAsync).Unwrap();
        if (await Task.WhenAny(ending, Task.Delay(Patience, CancellationToken.None)) != ending)
            throw new EosException(Errno.TimedOut, "the instance does not answer: changes of open files may be lost");
        await ending;

        Task Tick()
        {
            system.Tick();
            return renewals.RenewIfDueAsync();
        }

        void ReceiveAll()
        {
            while (channel.Receive() is { } request)
                loop.StartNew(() => system.Take(request));
        }
    }

    private static IEnumerable<string> FlagsOf(MountOptions options, Status top)
    {
        yield return $"fsname={top.Path}";
        yield return options.IsReadOnly ? "ro" : "rw";
        if (options.AllowsOthers)
            yield return "allow_other";
        if (options.ChecksModes)
            yield return "default_permissions";
    }

    private static async Task LeaveAsync(string folder, Action<string> log)
    {
        try
        {
            await Fusermount.UnmountAsync(folder, isLazy: true);
        }
        catch (EosException stays)
        {
            log(stays.Message);
        }
    }

    private static void CheckSpool(string folder)
    {
        try
        {
            new Spool(folder).Dispose();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new EosException(
                e is IOException ? Errno.NoEntry : Errno.AccessDenied,
                $"--spool: no file can be made in {folder}"
            );
        }
    }

    private static async Task<T> InTimeAsync<T>(Task<T> answer, CancellationToken stop)
    {
        try
        {
            return await answer.WaitAsync(Patience, stop);
        }
        catch (TimeoutException)
        {
            throw new EosException(Errno.NoNetwork, $"no node has answered within {Patience.TotalSeconds} s");
        }
    }

    /// <returns>Why the mount can't act as other users; null: it can.</returns>
    private static async Task<EosException?> FindDistrustAsync(EosClient client)
    {
        if (client.Claim.Token.Length > 0)
            return new EosException(Errno.Invalid, "--allow-other would give the token's rights to all users");

        try
        {
            await NodeTable.LookAsync(client.As(client.Claim with { RoleUid = 65533, RoleGid = 65533 }), "/");
            return null;
        }
        catch (EosException refused) when (refused.Why == Errno.NotPermitted)
        {
            return new EosException(Errno.NotPermitted, "--allow-other needs root or a sudoer of the instance");
        }
    }
}
