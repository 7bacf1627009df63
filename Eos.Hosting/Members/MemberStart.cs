using Akka.Actor;
using Akka.Event;
using Eos.Journal;
using Eos.Raft;
using static Eos.Raft.RaftNodeProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>
/// Starts and repairs a node's Raft member. A member that detects corruption restarts the node, because its files are
/// replaced only at startup. A member with a corrupt log leaves the group and rejoins with an empty folder.
/// </summary>
internal sealed class MemberStart(ActorSystem system, DataFolder folder, PeerCard info)
{
    /// <summary>The name of an actor that exists only while the member has no files and knows of no group.</summary>
    private const string EmptyMemberName = "empty-member";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);

    public async Task<QdbMember.Started> RunAsync(CancellationToken cancel)
    {
        if (HostSettings.From(new Settings(system.Settings.Config, "eos.node")).ReplacesLost)
            await PrepareEmptyMemberAsync(cancel);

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
        var requests = Connect(others);
        if (await StoreCheck.RetryAsync(() => requests.IsRemovedAsync(self), cancel))
            return false;

        await requests.LeaveAsync(self, cancel);
        files.MoveAside();
        return true;
    }

    /// <summary>
    /// Decides how a listed member without files starts. It may have voted before, so it joins as a new member. Only
    /// the first in the list founds a group, and only if no other member has files.
    /// </summary>
    private async Task PrepareEmptyMemberAsync(CancellationToken cancel)
    {
        var qdb = QdbSettings.From(new Settings(system.Settings.Config, "eos.qdb"));
        var self = QdbMember.Self(system, qdb);
        var files = new MemberFolder(Path.Combine(folder.Qdb, qdb.Group));
        if (!files.IsEmpty || !qdb.Members.Contains(self))
            return;

        var others = qdb.Members.Where(member => member != self).ToList();
        var requests = Connect(others);
        var marker = system.ActorOf(Props.Empty, EmptyMemberName);
        var mustFound = await MustFoundAsync(self == qdb.Members[0], others, requests, cancel);
        system.Stop(marker);
        if (mustFound)
        {
            files.MarkSoleFounder();
            return;
        }

        system.Log.Info("this member is empty: waiting for the metadata store to add it as a new member");
        await requests.LeaveAsync(self, cancel);
        files.MarkRejoined();
    }

    /// <summary>Waits until this member must found the group, or returns false once the others serve one.</summary>
    private async Task<bool> MustFoundAsync(
        bool isFirst,
        List<MemberId> others,
        RejoinRequests requests,
        CancellationToken cancel
    )
    {
        using var timer = new PeriodicTimer(PollInterval);
        var logged = "";
        while (true)
        {
            var areEmpty = await Task.WhenAll(others.Select(IsEmptyAsync));
            var awaited = string.Join(", ", others.Where((_, index) => !areEmpty[index]));
            if (isFirst && awaited.Length == 0)
                return true;
            if (await requests.IsServedAsync())
                return false;

            if (awaited.Length > 0 && awaited != logged)
                system.Log.Warning("this member is empty and finds no leader; unreachable or not empty: {0}", awaited);
            logged = awaited;
            await timer.WaitForNextTickAsync(cancel);
        }
    }

    private async Task<bool> IsEmptyAsync(MemberId member)
    {
        var protocol = ((ExtendedActorSystem)system).Provider.DefaultAddress.Protocol;
        var marker = system.ActorSelection($"{protocol}://{system.Name}@{member.Value}/user/{EmptyMemberName}");
        try
        {
            await marker.ResolveOne(ProbeTimeout);
            return true;
        }
        catch (Exception e) when (e is AskTimeoutException or ActorNotFoundException)
        {
            return false;
        }
    }

    private RejoinRequests Connect(List<MemberId> others)
    {
        var group = KvGroup.Get(system);
        group.Serve(null, others);
        return new RejoinRequests(new GroupRows(group.Client));
    }
}
