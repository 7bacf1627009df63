using Eos.Raft;

namespace Eos.Host;

/// <summary>
/// Stores the requests of members with a corrupt log to be removed and added again. The leader deletes a request after
/// the removal is committed. Only then may the member discard its vote and its log.
/// </summary>
internal sealed class RejoinRequests(GroupRows rows)
{
    private const string Prefix = "qdb/rejoining/";

    public async Task<List<MemberId>> ReadAsync() =>
        [.. (await rows.ReadAsync(Prefix)).Keys.Select(place => new MemberId(place))];

    /// <summary>Requests a rejoin. Returns false for a member that an administrator has removed for good.</summary>
    public async Task<bool> AskAsync(MemberId member)
    {
        var members = (await rows.ReadAsync(Roster.RosterState.MembersRow)).GetValueOrDefault("");
        if (members?.Split(' ').Contains(member.Value) == false)
            return (await ReadAsync()).Contains(member);

        await rows.SetAsync(Prefix + member.Value, "asked");
        return true;
    }

    public Task CompleteAsync(MemberId member) => rows.SetAsync(Prefix + member.Value, null);
}
