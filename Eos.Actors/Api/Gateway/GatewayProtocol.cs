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
    /// <summary>The actor path under which the gateway is registered with the cluster client receptionist.</summary>
    public const string Path = "/user/gateway";

    /// <summary>The upload query key that sets the file's modification time.</summary>
    public const string ModifiedOption = "eos.mtime";

    /// <summary>An empty set of query parameters.</summary>
    public static readonly ImmutableSortedDictionary<string, string> NoOptions = ImmutableSortedDictionary.Create<
        string,
        string
    >(StringComparer.Ordinal);

    /// <summary>
    /// Holds the identity that a caller states. It is trusted if the caller has the cluster's client key;
    /// unauthenticated callers are mapped to nobody (99, 99).
    /// </summary>
    [Wire("claim")]
    public sealed partial record Claim(
        [Field(1)] uint Uid,
        [Field(2)] uint Gid,
        [Field(3)] string Name,
        [Field(4)] string Host,
        [Field(5)] string App
    )
    {
        public static readonly Claim Nobody = new(99, 99, "nobody", "localhost", "");

        /// <summary>The id of the role that the caller requests to act as, or null for its own identity.</summary>
        [Field(6)]
        public uint? RoleUid { get; init; }

        /// <inheritdoc cref="RoleUid"/>
        [Field(7)]
        public uint? RoleGid { get; init; }

        /// <summary>An access token (EOSAUTHZ), or empty if there is none.</summary>
        [Field(8)]
        public string Token { get; init; } = "";

        /// <summary>A key that maps to a user, or empty if there is none.</summary>
        [Field(9)]
        public string Key { get; init; } = "";

        /// <summary>
        /// A signed ticket from the endpoint that authenticated the caller, or empty. The ticket overrides the stated
        /// identity.
        /// </summary>
        [Field(10)]
        public string Ticket { get; init; } = "";

        /// <summary>
        /// The endpoint (<c>unix</c>, <c>http</c>) of a caller without a ticket, whose stated identity is not trusted.
        /// Empty if the caller is authenticated by the client key.
        /// </summary>
        [Field(11)]
        public string Door { get; init; } = "";

        /// <summary>The reason for the request, for the logbook. If empty, no logbook entry is written.</summary>
        [Field(20)]
        public string Comment { get; init; } = "";

        /// <summary>The space-separated ids of the WebDAV locks that the caller holds.</summary>
        [Field(21)]
        internal string LockIds { get; init; } = "";

        /// <summary>Whether the client's protocol cannot give a file a mode, as with WebDAV.</summary>
        [Field(22)]
        internal bool HasNoModes { get; init; }

        /// <summary>Whether entries get a <see cref="Api.SyncState"/>, and overwritten files go to the bin.</summary>
        [Field(300)]
        internal bool IsSyncClient { get; init; }

        /// <summary>The user agent of an S3 request that deletes objects, for their events. Otherwise empty.</summary>
        [Field(310)]
        internal string UserAgent { get; init; } = "";

        /// <summary>A <c>user:password</c> pair that overrides all other credentials, or empty.</summary>
        [Field(30)]
        internal string Login { get; init; } = "";

        /// <summary>The S3 grant that would allow the request, or null if only the caller's rights apply.</summary>
        [Field(31)]
        internal Api.GrantQuery? Grant { get; init; }
    }

    /// <summary>
    /// Represents the header of every request. The client has received responses to all of its operations numbered
    /// below <paramref name="AnsweredBelow"/>.
    /// </summary>
    [Wire("head")]
    public sealed partial record Head([Field(1)] OpId Op, [Field(2)] ulong AnsweredBelow, [Field(3)] Claim Claim)
    {
        /// <summary>The entries that the request's paths, or their parent directories, must resolve to.</summary>
        [Field(4)]
        internal ImmutableArray<Api.Anchor> Anchors { get; init; } = [];

        /// <summary>The open file that the request refers to, or null if it refers to a path.</summary>
        [Field(5)]
        internal Api.OpenHandle? Open { get; init; }
    }

    /// <summary>Represents a request from a client to a gateway.</summary>
    public interface IRequest
    {
        [Field(1)]
        Head Head { get; }

        /// <summary>The name used in statistics, access rules and the logbook. It matches EOS's, if any.</summary>
        string Command { get; }

        /// <summary>The ordered key-value pairs that describe the request in the logbook.</summary>
        ImmutableArray<(string Key, string Text)> Subject { get; }
    }

    /// <summary>A request that refers to one path.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public interface IPathRequest : IRequest
    {
        [Field(2)]
        string Path { get; }

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("path", Path)];
    }

    /// <summary>A read-only request.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public interface ILook : IRequest;

    public interface IReply
    {
        [Field(1)]
        OpId Op { get; }
    }

    /// <summary>Represents the final response to a request, which ends the exchange for its operation.</summary>
    public interface IFinal : IReply;

    /// <summary>
    /// A response to a successful change. The warning, unless empty, explains why the change cannot take effect yet.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public interface IMade : IFinal
    {
        string Warning { get; }
    }

    /// <summary>Indicates that a request succeeded.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.r.done")]
    public sealed partial record Done(OpId Op) : IMade, Api.IReportingResponse
    {
        [Field(2)]
        public string Warning { get; init; } = "";

        /// <summary>Whether a mount has created a directory that the caller may list.</summary>
        [Field(4)]
        internal bool IsListable { get; init; }

        [Field(3)]
        internal ImmutableArray<Api.ChangeReport> Reports { get; init; } = [];

        ImmutableArray<Api.ChangeReport> Api.IReportingResponse.Reports => Reports;

        IFinal Api.IReportingResponse.With(ImmutableArray<Api.ChangeReport> reports) => this with { Reports = reports };
    }

    /// <summary>Indicates that a request was rejected and nothing was changed.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.r.refused")]
    public sealed partial record Refused(OpId Op, [Field(2)] Errno Why, [Field(3)] string Text) : IFinal
    {
        [Field(4)]
        internal ErrorReason Reason { get; init; }

        /// <summary>
        /// Why the credentials were rejected. Released clients need <see cref="ErrorReason.Credentials"/> in
        /// <see cref="Reason"/> for all such errors.
        /// </summary>
        [Field(5)]
        internal ErrorReason CredentialsReason { get; init; }

        internal Refusal Refusal =>
            new(Why, Text)
            {
                Reason = ReleasedErrors.ReasonOf(RejectsCredentials ? CredentialsReason : Reason, Why, Text),
                RejectsCredentials = RejectsCredentials,
            };

        private bool RejectsCredentials => Reason == ErrorReason.Credentials;

        internal static Refused For(OpId op, Refusal error) =>
            error.RejectsCredentials
                ? new(op, error.Why, error.Text) { Reason = ErrorReason.Credentials, CredentialsReason = error.Reason }
                : new(op, error.Why, error.Text) { Reason = error.Reason };
    }

    /// <summary>Indicates that the outcome is unknown. The client should retry with the same operation id.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.r.unknown")]
    public sealed partial record Unknown(OpId Op, [Field(2)] string Text) : IFinal;
}
