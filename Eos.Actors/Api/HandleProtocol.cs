using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>Defines the gateway requests about open files.</summary>
internal static partial class HandleProtocol
{
    /// <summary>A request that a data server sends on behalf of the client that has a file open.</summary>
    public interface IForHolder : IRequest
    {
        /// <summary>The capability with which the file was opened. It may have expired.</summary>
        string Capability { get; }
    }

    /// <summary>
    /// Reopens a file at its latest generation, or the file that holds a snapshot's data. Returns
    /// <see cref="Redirect"/>, or ENOENT.
    /// </summary>
    /// <param name="Modified">The modification time of the changes to commit, or null to only read.</param>
    /// <param name="NewSize">The size of the new file to upload if the id does not exist, or null.</param>
    [Message("gw.reopen")]
    public sealed partial record Reopen(
        Head Head,
        [Field(2)] string Capability,
        [Field(3)] FileId File,
        [Field(4)] Instant? Modified,
        [Field(5)] ulong? NewSize
    ) : IForHolder
    {
        /// <summary>When the client disconnected, or null. Later writes by others then cause EEXIST.</summary>
        [Field(6)]
        public Instant? GoneSince { get; init; }

        /// <summary>Whether a whole-file upload uses the open's filesystems, reusing the draft's space.</summary>
        [Field(7)]
        public bool IsInPlace { get; init; }

        /// <inheritdoc cref="OpenUpdate.FirstOffset"/>
        [Field(70)]
        public ulong FirstOffset { get; init; }

        /// <inheritdoc cref="OpenUpdate.Avoided"/>
        [Field(110)]
        public ImmutableArray<FsId> Avoided { get; init; } = [];

        /// <summary>
        /// When an outage of the draft's server began, or null if there was none since the last commit. A later update
        /// that has gone on without that server causes EEXIST.
        /// </summary>
        [Field(8)]
        public Instant? AbsentSince { get; init; }

        string IRequest.Command => "Reopen";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("fid", File.ToString())];
    }

    /// <summary>
    /// Reports that a file is still open. The directory extends a transfer's open, or records which filesystem has a
    /// draft's acknowledged length. Returns <see cref="Done"/>, or EPERM if the client may no longer commit.
    /// </summary>
    [Message("gw.renew")]
    public sealed partial record Renew(Head Head, [Field(2)] string Capability, [Field(3)] FileId File)
        : IForHolder,
            ILook
    {
        string IRequest.Command => "RenewOpen";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("fid", File.ToString())];
    }

    /// <summary>A client's request for a file it has open, under any name. Returns <see cref="Redirect"/>.</summary>
    public interface IByHolder : IRequest
    {
        /// <summary>The capability with which the file was opened. It may have expired.</summary>
        string Capability { get; }
    }

    [Message("gw.update-held")]
    public sealed partial record UpdateHeld(Head Head, [Field(2)] string Capability) : IByHolder
    {
        /// <inheritdoc cref="OpenUpdate.FirstOffset"/>
        [Field(70)]
        public ulong FirstOffset { get; init; }

        /// <inheritdoc cref="OpenUpdate.Avoided"/>
        [Field(110)]
        public ImmutableArray<FsId> Avoided { get; init; } = [];

        string IRequest.Command => "OpenUpdate";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [];
    }

    /// <param name="Excluded">The replicas to avoid.</param>
    [Message("gw.read-held")]
    public sealed partial record ReadHeld(
        Head Head,
        [Field(2)] string Capability,
        [Field(3)] ImmutableArray<FsId> Excluded
    ) : IByHolder, ILook
    {
        string IRequest.Command => "OpenRead";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [];
    }
}
