using Eos.Kernel;
using Eos.Raft;

namespace Eos.Host;

/// <summary>
/// Stores the requests of members without their log to be removed and added again. The leader deletes a request after
/// the removal is committed. Only then may the member discard its vote and its log.
/// </summary>
internal sealed class RejoinRequests(GroupRows rows)
{
    private const string Prefix = "qdb/rejoining/";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    public async Task<List<MemberId>> ReadAsync() =>
        [.. (await rows.ReadAsync(Prefix)).Keys.Select(place => new MemberId(place))];

    /// <summary>Checks whether an administrator has removed a member for good.</summary>
    public async Task<bool> IsRemovedAsync(MemberId member)
    {
        var members = (await rows.ReadAsync(Roster.RosterState.MembersRow)).GetValueOrDefault("");
        return members?.Split(' ').Contains(member.Value) == false && !(await ReadAsync()).Contains(member);
    }

    /// <summary>Checks whether the group responds, and a node has finished setting the instance up.</summary>
    public async Task<bool> IsServedAsync()
    {
        try
        {
            return !(await rows.ReadAsync(Roster.RosterState.MembersRow)).IsEmpty;
        }
        catch (EosException e) when (e.Why == Errno.TryAgain)
        {
            return false;
        }
    }

    /// <summary>Requests a rejoin, and waits until the group no longer counts the member as a voter.</summary>
    public async Task LeaveAsync(MemberId member, CancellationToken cancel)
    {
        await StoreCheck.RetryAsync(AskAsync, cancel);
        using var timer = new PeriodicTimer(PollInterval);
        while ((await StoreCheck.RetryAsync(ReadAsync, cancel)).Contains(member))
            await timer.WaitForNextTickAsync(cancel);

        async Task<bool> AskAsync()
        {
            await rows.SetAsync(Prefix + member.Value, "asked");
            return true;
        }
    }

    public Task CompleteAsync(MemberId member) => rows.SetAsync(Prefix + member.Value, null);
}
