using System.Collections.Immutable;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>Defines and serializes the gateway requests for workflows and tape.</summary>
internal static class WorkflowProtocol
{
    /// <summary>A data server's report that a client closed a file. Root only. Returns <see cref="Done"/>.</summary>
    /// <param name="Capability">The capability with which the client opened the file.</param>
    public sealed record FileClosed(Head Head, string Capability, FileId File) : IRequest
    {
        string IRequest.Command => "Close";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("fid", File.ToString())];
    }

    /// <summary>Raises a workflow event for a file. Administrators only. Returns <see cref="Done"/>.</summary>
    /// <param name="Detail">The version or the failure reason, for an event of the tape system.</param>
    public sealed record CauseEvent(Head Head, string Path, string Workflow, string Event, string Detail) : IPathRequest
    {
        string IRequest.Command => "Workflow";
    }

    /// <summary>Stages a file, aborts staging or evicts the file. Returns the new <see cref="Status"/>.</summary>
    /// <param name="Request">The id of the stage request.</param>
    public sealed record Prepare(Head Head, string Path, TapeStep Step, string Request) : IPathRequest
    {
        /// <summary>The only filesystem to evict from, or null for all.</summary>
        public FsId? Fs { get; init; }

        string IRequest.Command => "Prepare";
    }

    public static IEnumerable<Manifest> Manifests =>
        [
            GatewayWire.Request<FileClosed>(
                "gw.file-closed",
                (m, w) =>
                {
                    w.Text(2, m.Capability);
                    w.UInt(3, m.File.Value);
                },
                r => new FileClosed(GatewayWire.HeadOf(r), r.Text(2), new FileId(r.UInt(3)))
            ),
            GatewayWire.Request<CauseEvent>(
                "gw.cause-event",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Text(3, m.Workflow);
                    w.Text(4, m.Event);
                    w.Text(5, m.Detail);
                },
                r => new CauseEvent(GatewayWire.HeadOf(r), r.Text(2), r.Text(3), r.Text(4), r.Text(5))
            ),
            GatewayWire.Request<Prepare>(
                "gw.prepare",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.UInt(3, (ulong)m.Step);
                    w.Text(4, m.Request);
                    w.Optional(5, m.Fs?.Value);
                },
                r => new Prepare(GatewayWire.HeadOf(r), r.Text(2), (TapeStep)r.UInt(3), r.Text(4))
                {
                    Fs = r.Optional(5) is { } fs ? new FsId((uint)fs) : null,
                }
            ),
        ];
}
