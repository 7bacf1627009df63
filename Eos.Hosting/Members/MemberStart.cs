using Akka.Actor;
using Akka.Event;
using Eos.Journal;
using Eos.Kernel;
using Eos.Raft;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Host;

/// <summary>
/// Starts and repairs a node's Raft member. A member that detects corruption restarts the node, because its files are
/// replaced only at startup. A member with a corrupt log leaves the group and rejoins with an empty folder.
/// </summary>
internal sealed class MemberStart(ActorSystem system, DataFolder folder, PeerCard info)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    public async Task<QdbMember.Started> RunAsync(CancellationToken cancel)
    {
        try
        {
            return await StartAsync();
        }
        catch (RaftLogRefused damage) when (damage.IsDamage)
        {
            if (!await RejoinAsync(damage, cancel))
                throw;
            return await StartAsync();
        }
    }

    /// <summary>This process owns the data folder, so only an earlier incarnation can hold the log.</summary>
    private Task<QdbMember.Started> StartAsync() =>
        QdbMember.StartAsync(system, folder.Qdb, info, OnStopped, inUse =>
            system.Log.Info("waiting for the previous incarnation to finish writing its state: {0}", inUse.What)
        );

    private void OnStopped(Exception reason)
    {
        system.Log.Error(reason, "the metadata store member has stopped itself");
        if (reason is not MemberDamagedException)
            return;
        system.Log.Warning("restarting the node to repair its metadata store member");
        _ = CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
    }

    /// <summary>Returns false if there is no group to rejoin. Keeps the files until the other members agree.</summary>
    private async Task<bool> RejoinAsync(RaftLogRefused damage, CancellationToken cancel)
    {
        var (self, files, known) = QdbMember.ReadPeers(system, folder.Qdb);
        var recorded = NodeRecord.Read(folder.Path).Members.Select(member => new MemberId(member));
        var others = known.Union(recorded).Where(member => member != self).ToList();
        if (others.Count == 0)
            return false;

        system.Log.Error("{0}", damage.Message);
        system.Log.Warning(
            "waiting for a majority of the other members to remove this member, so that it can be added again"
        );
        var group = KvGroup.Get(system);
        group.Serve(null, others);
        var requests = new RejoinRequests(new GroupRows(group.Client));
        if (!await RetryAsync(() => requests.AskAsync(self), cancel))
            return false;

        using var timer = new PeriodicTimer(PollInterval);
        while ((await RetryAsync(requests.ReadAsync, cancel)).Contains(self))
            await timer.WaitForNextTickAsync(cancel);
        files.MoveAside();
        return true;
    }

    private static async Task<T> RetryAsync<T>(Func<Task<T>> request, CancellationToken cancel)
    {
        using var timer = new PeriodicTimer(PollInterval);
        while (true)
        {
            try
            {
                return await request();
            }
            catch (EosException e) when (e.Why == Errno.TryAgain)
            {
                await timer.WaitForNextTickAsync(cancel);
            }
        }
    }
}
