using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Gateway;

/// <summary>
/// Defines the requests that a client sends to `/user/gateway`, and their responses.
/// <para>
/// The client starts each exchange. Any message may be lost, so a client retries an unanswered request with the same
/// operation id for as long as it needs the result; a change is still applied only once. Each request has one final
/// response (<see cref="IFinal"/>): the result, <see cref="Refused"/> (nothing changed) or <see cref="Unknown"/> (retry
/// with the same operation id). Before that, tree requests stream <see cref="TreePart"/> messages, a few at a time, and
/// wait for <see cref="Acknowledge"/>. Listings are paged: the client requests the next page with the last name it
/// received, which works across concurrent changes.
/// </para>
/// </summary>
public static partial class GatewayProtocol
{
    /// <summary>Where the gateway is registered with the cluster-client receptionist.</summary>
    public const string Path = "/user/gateway";

    /// <summary>Among the query keys of an upload: the modification time that the file gets.</summary>
    public const string ModifiedOption = "eos.mtime";

    /// <summary>No query keys.</summary>
    public static readonly ImmutableSortedDictionary<string, string> NoOptions = ImmutableSortedDictionary.Create<
        string,
        string
    >(StringComparer.Ordinal);

    /// <summary>
    /// Holds the identity that a caller states. It is trusted if the caller has the cluster's client key;
    /// unauthenticated callers are mapped to nobody (99, 99).
    /// </summary>
    public sealed record Claim(uint Uid, uint Gid, string Name, string Host, string App)
    {
        public static readonly Claim Nobody = new(99, 99, "nobody", "localhost", "");

        /// <summary>As whom it wants to act; null: as itself.</summary>
        public uint? RoleUid { get; init; }

        /// <inheritdoc cref="RoleUid"/>
        public uint? RoleGid { get; init; }

        /// <summary>The text of a token (EOSAUTHZ); empty: none.</summary>
        public string Token { get; init; } = "";

        /// <summary>A key that stands for a user; empty: none.</summary>
        public string Key { get; init; } = "";

        /// <summary>
        /// The signed word of an endpoint of a node that has seen who the caller is: counts instead of
        /// what is claimed. Empty: none.
        /// </summary>
        public string Ticket { get; init; } = "";

        /// <summary>
        /// By what endpoint the caller comes that has no ticket, and is believed nothing: `unix`, `http`. Empty: it
        /// holds
        /// the client key, which is a credential.
        /// </summary>
        public string Door { get; init; } = "";

        /// <summary>Why it asks, for the logbook; empty: it does not say, and nothing is written there.</summary>
        public string Comment { get; init; } = "";

        /// <summary>The locks of WebDAV that it holds, with blanks between.</summary>
        internal string LockIds { get; init; } = "";

        /// <summary>`user:password`, which counts instead of any other credential. Empty: none.</summary>
        internal string Login { get; init; } = "";

        /// <summary>
        /// The grant of S3 that would allow the request. Null: only the caller's own permissions count.
        /// </summary>
        internal Api.GrantQuery? Grant { get; init; }
    }

    /// <summary>
    /// Represents the header of every request. The client has received responses to all of its operations numbered
    /// below <paramref name="AnsweredBelow"/>.
    /// </summary>
    public sealed record Head(OpId Op, ulong AnsweredBelow, Claim Claim)
    {
        /// <summary>What the client means by paths of the request, or by the directories of their last names.</summary>
        internal ImmutableArray<Api.Anchor> Anchors { get; init; } = [];

        /// <summary>The open file that the request is about; null: it is about a path.</summary>
        internal Api.OpenHandle? Open { get; init; }
    }

    /// <summary>Represents a request from a client to a gateway.</summary>
    public interface IRequest
    {
        Head Head { get; }

        /// <summary>Its name in statistics, in rules of access and in the logbook: EOS's, if EOS has one.</summary>
        string Command { get; }

        /// <summary>What the logbook says of it, in order.</summary>
        ImmutableArray<(string Key, string Text)> Subject { get; }
    }

    /// <summary>A request about one path.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public interface IPathRequest : IRequest
    {
        string Path { get; }

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("path", Path)];
    }

    /// <summary>A request that changes nothing.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public interface ILook : IRequest;

    // replies

    public interface IReply
    {
        OpId Op { get; }
    }

    /// <summary>Represents the final response to a request, which ends the exchange for its operation.</summary>
    public interface IFinal : IReply;

    /// <summary>A change was made. Its warning says what keeps it from having its effect now; empty: nothing.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public interface IMade : IFinal
    {
        string Warning { get; }
    }

    /// <summary>Indicates that a request succeeded.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Done(OpId Op) : IMade
    {
        public string Warning { get; init; } = "";
    }

    /// <summary>Indicates that a request was rejected and nothing was changed.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Refused(OpId Op, Errno Why, string Text) : IFinal
    {
        internal ErrorReason Reason { get; init; }

        internal Refusal Refusal => new(Why, Text) { Reason = Reason };

        internal static Refused For(OpId op, Refusal error) => new(op, error.Why, error.Text) { Reason = error.Reason };
    }

    /// <summary>Indicates that the outcome is unknown. The client should retry with the same operation id.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Unknown(OpId Op, string Text) : IFinal;
}
