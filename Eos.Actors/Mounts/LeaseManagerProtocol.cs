using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Mounts;

/// <summary>Defines the lease manager's messages, from its gateway, other nodes and administrators.</summary>
internal static partial class LeaseManagerProtocol
{
    public const string Name = "mounts";

    /// <summary>Renews a mount's leases. It is sent within a node, and the reply is <see cref="Granted"/>.</summary>
    public sealed record Grant(LeaseProtocol.Renewal Renewal, uint Uid, string Host);

    public sealed record Granted(string Node, LeaseProtocol.Terms Terms) : INodeReply;

    /// <summary>Requests a log's changes after the first <c>Seen</c>. The reply is <see cref="Changes"/>.</summary>
    /// <param name="Sent">The send time, by the sender's clock.</param>
    [Message("mounts.ask-changes")]
    public sealed partial record AskChanges([Field(1)] ulong Log, [Field(2)] ulong Seen, [Field(3)] Instant Sent)
    {
        /// <summary>The leases to register. A poll without them is never answered as whole.</summary>
        [Field(4)]
        public Registration? Leases { get; init; }
    }

    /// <summary>The directories that mounts leased between two positions of a lease manager's lease log.</summary>
    /// <param name="Book">The id of the lease log.</param>
    /// <param name="Confirmed">The number of the receiving node's changes that the mounts have seen.</param>
    [Wire("lease-registration")]
    public sealed partial record Registration(
        [Field(1)] ulong Book,
        [Field(2)] ulong From,
        [Field(3)] ulong To,
        [Field(4)] ImmutableArray<ulong> Directories,
        [Field(5)] ulong Confirmed
    )
    {
        /// <summary>The sole <see cref="MountAuthor"/> that holds each lease, or 0. An older node sends none.</summary>
        [Field(6)]
        public ImmutableArray<ulong> Authors { get; init; } = [];
    }

    /// <summary>Makes a lease manager poll immediately, because a change is waiting for its mounts.</summary>
    [Message("mounts.ask-now")]
    public sealed partial record AskNow;

    /// <param name="IsWhole">False if some changes were overwritten or the log id differs.</param>
    [Message("mounts.changes")]
    public sealed partial record Changes(
        [Field(1)] string Node,
        [Field(2)] Instant Sent,
        [Field(3)] ulong Log,
        [Field(4)] ulong Count,
        [Field(5)] bool IsWhole,
        [Field(6)] ImmutableArray<ulong> Directories
    )
    {
        /// <inheritdoc cref="Registration.Book"/>
        [Field(7)]
        public ulong Book { get; init; }

        /// <summary>The number of leases from the lease log that the node has registered.</summary>
        [Field(8)]
        public ulong Registered { get; init; }

        /// <summary>Whether any changes are waiting for a confirmation.</summary>
        [Field(9)]
        public bool IsAwaited { get; init; }

        /// <summary>
        /// The sole <see cref="MountAuthor"/> of each directory's changes, or 0. An older node sends none.
        /// </summary>
        [Field(10)]
        public ImmutableArray<ulong> Authors { get; init; } = [];
    }

    /// <summary>An administrator's action on mounts. Only append new values.</summary>
    public enum Deed
    {
        List = 0,
        ListLeases = 1,
        DropLeases = 2,
        Evict = 3,
    }

    /// <summary>Applies an action to mounts. The reply is <see cref="Mounts"/>.</summary>
    /// <param name="Mount">The mount's id, or 0 for all mounts.</param>
    [Message("mounts.order")]
    public sealed partial record Order([Field(1)] Deed Deed, [Field(2)] ulong Mount, [Field(3)] string Reason);

    /// <param name="Directories">Some of the mount's leased directories, if they were requested.</param>
    [Wire("mount-row")]
    public sealed partial record Row(
        [Field(1)] ulong Mount,
        [Field(2)] uint Uid,
        [Field(3)] string Host,
        [Field(4)] string Place,
        [Field(5)] TimeSpan Idle,
        [Field(6)] ulong Leases,
        [Field(7)] ImmutableArray<ulong> Directories
    )
    {
        /// <inheritdoc cref="LeaseProtocol.Renewal.Wait"/>
        [Field(8)]
        public TimeSpan Wait { get; init; }

        /// <inheritdoc cref="LeaseProtocol.Renewal.AwaitedNode"/>
        [Field(9)]
        public string AwaitedNode { get; init; } = "";
    }

    /// <param name="LeftOut">The number of mounts that did not fit in the message.</param>
    [Message("mounts.mounts")]
    public sealed partial record Mounts(string Node, [Field(2)] ImmutableArray<Row> Rows, [Field(3)] ulong LeftOut)
        : INodeReply;
}
