using System.Collections.Immutable;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>What is asked of a gateway about workflows and tape, and its bytes.</summary>
internal static class WorkflowProtocol
{
    /// <summary>A data server says that a client has closed a file. Root only. Answered <see cref="Done"/>.</summary>
    /// <param name="Capability">By which the client has opened it.</param>
    public sealed record FileClosed(Head Head, string Capability, FileId File) : IRequest
    {
        string IRequest.Command => "Close";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("fid", File.ToString())];
    }

    /// <summary>Causes an event of a file. Administrators only. Answered <see cref="Done"/>.</summary>
    /// <param name="Detail">Of an event of the tape system: the version, or the reason.</param>
    public sealed record CauseEvent(Head Head, string Path, string Workflow, string Event, string Detail) : IPathRequest
    {
        string IRequest.Command => "Workflow";
    }

    /// <summary>Stages, aborts or evicts. Answered <see cref="Status"/>, as the file is afterwards.</summary>
    /// <param name="Request">The id of a request to stage.</param>
    public sealed record Prepare(Head Head, string Path, TapeStep Step, string Request) : IPathRequest
    {
        /// <summary>The only filesystem to evict from; null: all.</summary>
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
