using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>Defines the gateway requests for workflows and tape.</summary>
internal static partial class WorkflowProtocol
{
    /// <summary>A data server's report that a client closed a file. Root only. Returns <see cref="Done"/>.</summary>
    /// <param name="Capability">The capability with which the client opened the file.</param>
    [Message("gw.file-closed")]
    public sealed partial record FileClosed(Head Head, [Field(2)] string Capability, [Field(3)] FileId File) : IRequest
    {
        string IRequest.Command => "Close";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("fid", File.ToString())];
    }

    /// <summary>Raises a workflow event for a file. Administrators only. Returns <see cref="Done"/>.</summary>
    /// <param name="Detail">The version or the failure reason, for an event of the tape system.</param>
    [Message("gw.cause-event")]
    public sealed partial record CauseEvent(
        Head Head,
        string Path,
        [Field(3)] string Workflow,
        [Field(4)] string Event,
        [Field(5)] string Detail
    ) : IPathRequest
    {
        string IRequest.Command => "Workflow";
    }

    /// <summary>Stages a file, aborts staging or evicts the file. Returns the new <see cref="Status"/>.</summary>
    /// <param name="Request">The id of the stage request.</param>
    [Message("gw.prepare")]
    public sealed partial record Prepare(Head Head, string Path, [Field(3)] TapeStep Step, [Field(4)] string Request)
        : IPathRequest
    {
        /// <summary>The only filesystem to evict from, or null for all.</summary>
        [Field(5)]
        public FsId? Fs { get; init; }

        string IRequest.Command => "Prepare";
    }
}
