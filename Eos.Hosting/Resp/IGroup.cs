using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Eos.Kv;

namespace Eos.Host.Resp;

/// <summary>The Redis endpoint's non-blocking interface to the Raft group, through the local member.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IGroup
{
    /// <summary>The most recent leadership state that this member has observed.</summary>
    GroupView View { get; }

    /// <summary>Appends the commands to the log as one entry.</summary>
    void Write(ImmutableArray<Request> requests, IGroupCall call);

    /// <summary>
    /// Removes a bounded range of keys, starting at <c>from</c>, as one log entry. The reply is the key to continue
    /// from, or nil if no keys remain.
    /// </summary>
    void Clear(ReadOnlyMemory<byte> from, ClearBounds most, IGroupCall call);

    /// <summary>
    /// Runs read-only commands on one consistent state that includes all acknowledged writes. Returns the replies to as
    /// many leading commands as fit in the caller's memory budget.
    /// </summary>
    /// <param name="stale">Whether to read this member's possibly stale state, even if it is not the leader.</param>
    void Read(ImmutableArray<Request> requests, bool stale, IGroupQuestion call);

    /// <summary>Runs one of the <c>raft-*</c> and <c>quarkdb-*</c> commands in <see cref="AdminCommands"/>.</summary>
    /// <param name="connection">Canceled when the client's connection closes.</param>
    Task<Reply> AdministerAsync(Request request, CancellationToken connection);

    /// <summary>Returns this member's view of the membership and the leader.</summary>
    /// <param name="connection">Canceled when the client's connection closes.</param>
    Task<ClusterView> ClusterAsync(CancellationToken connection);
}

/// <summary>
/// Receives the result of a request to the group. Exactly one method is called, once, on any thread. It must return
/// quickly.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IGroupCall
{
    void Done(ImmutableArray<Reply> replies);

    /// <summary>Reports that the request was not executed, because this member is not the leader.</summary>
    /// <param name="leader">The leader's Redis endpoint, or null if unknown.</param>
    void Refused(string? leader);

    /// <summary>Reports that the request may or may not have been executed.</summary>
    void Unknown();
}

/// <summary>Receives the result of read-only commands, and limits the size of their replies.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IGroupQuestion : IGroupCall, IReplyRoom;

/// <summary>Indicates whether this member is the leader, and gives the leader's Redis endpoint if known.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GroupView(bool Leads, string? Leader)
{
    /// <summary>The error for a request that requires the leader but has reached another member.</summary>
    public string Redirection => Redirect(Leader);

    /// <param name="slot">
    /// The hash slot of the requested key (<see cref="KeySlots"/>), or 0 if there is no key. QuarkDB always sends 0,
    /// and its clients read only the address.
    /// </param>
    public static string Redirect(string? leader, int slot = 0) =>
        leader is null ? RespErrors.Unavailable : string.Create(CultureInfo.InvariantCulture, $"MOVED {slot} {leader}");
}

/// <summary>Error messages that are used in several places. Clients depend on their exact text.</summary>
internal static class RespErrors
{
    public const string Unavailable = "ERR unavailable";
    public const string NotAuthenticated = "NOAUTH Authentication required.";
    public const string Syntax = "ERR syntax error";

    public static string Arity(Request request) => $"ERR wrong number of arguments for '{request.Text(0)}' command";

    public static string Unknown(Request request) => $"ERR unknown command '{request.Text(0)}'";
}
