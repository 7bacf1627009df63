using Eos.Raft;

namespace Eos.Host;

/// <summary>
/// The members with a damaged log that ask the leader to remove them and add them again. The leader deletes a request
/// after the removal is committed. Only then may the member forget its vote and its entries.
/// </summary>
internal sealed class RejoinRequests(GroupRows rows)
{
    private const string Prefix = "qdb/rejoining/";

    public async Task<List<MemberId>> ReadAsync() =>
        [.. (await rows.ReadAsync(Prefix)).Keys.Select(place => new MemberId(place))];

    /// <summary>Returns false for a member that an administrator has removed: it must not come back.</summary>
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
