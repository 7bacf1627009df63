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
    /// <param name="mounted">Is called when programs can use the folder.</param>
    public static async Task RunAsync(
        MountOptions options,
        EosClient client,
        Action mounted,
        Action<string> log,
        CancellationToken stop
    )
    {
        CheckSpool(options.Spool);
        var top = await FindTopAsync(options, client, stop);
        var channel = new FuseChannel(await Fusermount.MountAsync(options.Folder, FlagsOf(options, top)));
        var system = new FileSystem(new MountParts(options, client, channel, new NodeTable(top), log));
        var loop = new TaskFactory(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);
        var receiving = Task.Factory.StartNew(
            ReceiveAll,
            default,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        await using var timer = new Timer(_ => loop.StartNew(system.Tick), null, 0, 250);
        mounted();

        if (await Task.WhenAny(receiving, Task.Delay(Timeout.Infinite, stop)) != receiving)
            await LeaveAsync(options.Folder, log);
        var ending = loop.StartNew(system.EndAsync).Unwrap();
        if (await Task.WhenAny(ending, Task.Delay(Patience, CancellationToken.None)) != ending)
            throw new EosException(Errno.TimedOut, "the instance does not answer: changes of open files may be lost");
        await ending;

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

    private static async Task<Status> FindTopAsync(MountOptions options, EosClient client, CancellationToken stop)
    {
        try
        {
            var top = await NodeTable.LookAsync(client, NodeTable.Join(options.Path, "")).WaitAsync(Patience, stop);
            if (options.AllowsOthers)
                await CheckRolesAsync(client).WaitAsync(Patience, stop);
            return top;
        }
        catch (TimeoutException)
        {
            throw new EosException(Errno.NoNetwork, $"no node has answered within {Patience.TotalSeconds} s");
        }
    }

    private static async Task CheckRolesAsync(EosClient client)
    {
        if (client.Claim.Token.Length > 0)
            throw new EosException(Errno.Invalid, "--allow-other would give the token's rights to all users");

        try
        {
            await NodeTable.LookAsync(client.As(client.Claim with { RoleUid = 65533, RoleGid = 65533 }), "/");
        }
        catch (EosException refused) when (refused.Why == Errno.NotPermitted)
        {
            throw new EosException(Errno.NotPermitted, "--allow-other needs root or a sudoer of the instance");
        }
    }
}
