using Eos.Kernel;
using Eos.Raft;

namespace Eos.Host;

/// <summary>A member's request to be removed and added again.</summary>
/// <param name="Id">Distinguishes the request from a later one of the same member.</param>
/// <param name="StaysObserver">Whether a leader has found the member to be an observer that is no candidate.</param>
internal sealed record RejoinRequest(MemberId Member, string Id, bool StaysObserver)
{
    private const string ObserverSuffix = " observer";

    public string Row => StaysObserver ? Id + ObserverSuffix : Id;

    public static RejoinRequest Parse(string member, string row) =>
        new(new MemberId(member), row.Split(' ')[0], row.EndsWith(ObserverSuffix, StringComparison.Ordinal));
}

/// <summary>
/// Stores the requests of members without their log to be removed and added again. The leader deletes a request after
/// the removal is committed. Only then may the member discard its vote and its log.
/// </summary>
internal sealed class RejoinRequests(GroupRows rows)
{
    private const string Prefix = "qdb/rejoining/";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    public async Task<List<RejoinRequest>> ReadAsync() =>
        [.. (await rows.ReadAsync(Prefix)).Select(row => RejoinRequest.Parse(row.Key, row.Value))];

    /// <summary>Checks whether an administrator has removed a member for good.</summary>
    public async Task<bool> IsRemovedAsync(MemberId member)
    {
        // The leader lists the member again before it deletes the request, so the order of the reads matters.
        if (await IsPendingAsync(member))
            return false;
        var members = (await rows.ReadAsync(Roster.RosterState.MembersRow)).GetValueOrDefault("");
        return members?.Split(' ').Contains(member.Value) == false;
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
        await StoreCheck.RetryAsync(() => AskAsync(member), cancel);
        using var timer = new PeriodicTimer(PollInterval);
        while (await StoreCheck.RetryAsync(() => IsPendingAsync(member), cancel))
            await timer.WaitForNextTickAsync(cancel);
    }

    /// <summary>Stores a new request in place of an earlier one, and returns its id.</summary>
    public async Task<string> AskAsync(MemberId member)
    {
        var id = $"{Guid.NewGuid():n}";
        await rows.ChangeAsync(Prefix, all =>
        {
            var earlier = RejoinRequest.Parse(member.Value, all.GetValueOrDefault(member.Value) ?? "");
            return all.SetItem(member.Value, (earlier with { Id = id }).Row);
        });
        return id;
    }

    public Task MarkObserverAsync(MemberId member) =>
        ChangeAsync(member, stored => stored with { StaysObserver = true });

    /// <summary>Deletes a request, unless the member has made a new one, which needs a removal of its own.</summary>
    public Task CompleteAsync(RejoinRequest request) =>
        ChangeAsync(request.Member, stored => stored.Id == request.Id ? null : stored);

    private async Task<bool> IsPendingAsync(MemberId member) =>
        (await rows.ReadAsync(Prefix)).ContainsKey(member.Value);

    private Task ChangeAsync(MemberId member, Func<RejoinRequest, RejoinRequest?> change) =>
        rows.ChangeAsync(Prefix, all =>
            all.GetValueOrDefault(member.Value) is { } row
                ? all.SetItem(member.Value, change(RejoinRequest.Parse(member.Value, row))?.Row)
                : all
        );
}
