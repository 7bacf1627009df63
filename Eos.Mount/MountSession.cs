using Eos.Client;
using Eos.Kernel;

namespace Eos.Mount;

/// <summary>Runs a worker, which creates or takes over a mount and serves it until it stops or is replaced.</summary>
/// <param name="logins">The clients for per-process credentials, or null if those are not used.</param>
internal sealed partial class MountSession(
    MountOptions options,
    EosClient client,
    ProcessLoginClients? logins,
    SupervisorLink supervisor,
    Action<string> log
)
{
    /// <summary>The timeout for committing changes at shutdown.</summary>
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    /// <summary>How long an outgoing worker waits for its requests. The next worker handles the rest.</summary>
    private static readonly TimeSpan HandoverTimeout = TimeSpan.FromSeconds(2);

    private readonly MountScheduler _scheduler = new();
    private readonly TaskCompletionSource _stopRequested = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Makes the mount commit its changes and exit. This method is thread-safe.</summary>
    public void Stop() => _stopRequested.TrySetResult();

    /// <param name="detach">Called when the folder is mounted, and again when a waiting mount begins to serve.</param>
    public async Task RunAsync(Action detach)
    {
        if (supervisor.TakeOver() is not { } inherited)
            return;

        var toldToLeave = AwaitHandoverAsync();
        var journal = new RestartJournal(inherited.GetValueOrDefault(MessageKind.Journal), file =>
            supervisor.Send(MessageKind.Journal, file)
        );
        var parts = inherited.TryGetValue(MessageKind.Device, out var device)
            ? Assemble(
                journal.Inherited(Table.Mount, MountRow.Codec)[0],
                new FuseChannel(device),
                NodeRow.Inherit(journal)
            )
            : await MountAsync(journal, Assemble, detach);
        if (parts is null)
            return;

        var system = new FileSystem(parts);
        if (device is not null)
            await _scheduler.Tasks.StartNew(system.TakeOver);
        journal.ReleaseInherited();
        detach();
        supervisor.Send(MessageKind.Serving);
        await ServeAsync(parts, system, toldToLeave);

        MountContext Assemble(MountRow mount, FuseChannel channel, NodeTable nodes)
        {
            (nodes.Ids, channel.MapsDirectFiles) = (mount.Ids, mount.MapsDirectFiles);
            logins?.Grid.OwnDevice = ProcessFiles.DeviceMountedOn(options.Folder);
            var callers = new Callers(client, options.AllowsOthers, mount.IsTrusted, logins, mount.Id);
            var spools = new Spools(options.Spool, supervisor, inherited);
            return new MountContext(mount.Id, options, client, callers, channel, nodes, journal, spools, log);
        }
    }

    private static Task RunOnDedicatedThread(Action blocking) =>
        Task.Factory.StartNew(blocking, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <returns>Null if the mount was ended while it waited for a node.</returns>
    private async Task<MountContext?> MountAsync(
        RestartJournal journal,
        Func<MountRow, FuseChannel, NodeTable, MountContext> assemble,
        Action detach
    )
    {
        var starter = new MountStarter(options, client, logins is not null, _stopRequested.Task, log);
        var started = await starter.StartAsync(() =>
        {
            detach();
            supervisor.Send(MessageKind.Waiting);
        });
        if (started is not var (device, (top, isTrusted, ids, hasOpenState)))
            return null;

        var channel = new FuseChannel(device);
        channel.Initialize();
        var mount = new MountRow(starter.MountId, isTrusted, ids, channel.MapsDirectFiles);
        var parts = assemble(mount, channel, new NodeTable(top with { Entry = ids.ToLocal(top.Entry) }));
        journal.Put(Table.Mount, 0, MountRow.Codec, mount);
        parts.Leases.HasOpenState = hasOpenState;
        parts.Save();
        supervisor.Send(MessageKind.Device, device);
        return parts;
    }

    private async Task ServeAsync(MountContext parts, FileSystem system, Task toldToLeave)
    {
        var evicted = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var renewals = new LeaseRenewals(parts, system.Waits, system.ReportOpensAsync, reason =>
            evicted.TrySetResult(reason)
        );
        parts.Leases.RequestRenewal = () => _ = renewals.RenewAsync();
        var receiving = RunOnDedicatedThread(ReceiveAll);
        await using var timer = new Timer(_ => _scheduler.Tasks.StartNew(Tick), null, 0, 250);

        var end = await Task.WhenAny(receiving, evicted.Task, AwaitStopAsync(), toldToLeave);
        if (toldToLeave.IsCompleted)
        {
            await CompletesWithinAsync(LeaveAsync(), HandoverTimeout);
            await toldToLeave;
            return;
        }

        // A worker that can no longer receive requests must fail, so that the supervisor starts another.
        if (receiving.IsFaulted)
            await receiving;

        if (end == evicted.Task)
            log($"evicted by an administrator: {await evicted.Task}");
        if (end != receiving && Fusermount.IsMounted(options.Folder))
            await Fusermount.TryUnmountAsync(options.Folder, log);
        var isStored = await CompletesWithinAsync(_scheduler.Tasks.StartNew(system.StopAsync).Unwrap(), WaitTimeout);
        await _scheduler.Tasks.StartNew(system.KeepChanges);
        supervisor.Send(MessageKind.Ended);
        if (!isStored)
            throw new EosException(
                Errno.TimedOut,
                $"the instance does not respond; unsaved writes are kept in {options.Spool}"
            );

        async Task LeaveAsync()
        {
            await receiving;
            await _scheduler.Tasks.StartNew(system.AwaitWorkAsync).Unwrap();
        }

        Task Tick()
        {
            try
            {
                system.Tick();
            }
            catch (Exception failure)
            {
                parts.LogError(failure, "the periodic work failed and starts again");
            }

            return renewals.RenewIfDueAsync();
        }

        void ReceiveAll()
        {
            while (parts.Channel.Receive(toldToLeave) is { } request)
                _scheduler.Run(() => system.Dispatch(request));
        }
    }

    private async Task AwaitStopAsync()
    {
        await _stopRequested.Task;
        await Systemd.WaitForProgramsAtShutdownAsync(options.Folder);
    }

    /// <summary>Completes when another worker is ready to take over, which requires a live supervisor.</summary>
    private async Task AwaitHandoverAsync()
    {
        var isToLeave = false;
        await RunOnDedicatedThread(() =>
        {
            while (!isToLeave && supervisor.Receive() is var (kind, _))
            {
                isToLeave = kind == MessageKind.Leave;
                if (kind == MessageKind.Stop)
                    Stop();
            }
        });
        if (isToLeave)
            return;

        log(
            $"the supervisor has died; the mount cannot be upgraded and ends when worker {Environment.ProcessId} exits"
        );
        await Task.Delay(Timeout.Infinite);
    }

    private static async Task<bool> CompletesWithinAsync(Task work, TimeSpan time)
    {
        if (await Task.WhenAny(work, Task.Delay(time)) != work)
            return false;

        await work;
        return true;
    }

    /// <summary>The journal record of what was determined when the file system was mounted.</summary>
    [Wire("mount")]
    private sealed partial record MountRow(
        [Field(1)] ulong Id,
        [Field(2)] bool IsTrusted,
        [Field(3, 4)] LocalIds Ids,
        [Field(5)] bool MapsDirectFiles
    );
}
