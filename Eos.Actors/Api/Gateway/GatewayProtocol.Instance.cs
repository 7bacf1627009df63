using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Gateway;

// Requests about the instance itself: its filesystems, master and statistics.
public static partial class GatewayProtocol
{
    /// <summary>A request about the instance as a whole rather than a path.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public interface IInstanceRequest : IRequest
    {
        ImmutableArray<(string Key, string Text)> IRequest.Subject => [];
    }

    /// <summary>A request of the <c>ns master</c> command.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public interface IMasterRequest : IInstanceRequest
    {
        string IRequest.Command => "NsMaster";
    }

    /// <summary>
    /// Moves the master role to a node, given by name or "host:port", and waits until the node holds it. Root only,
    /// like <see cref="SetMasterFailover"/> and <see cref="ClearMasterLog"/>.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.master-move")]
    public sealed partial record MoveMaster(Head Head, [Field(2)] string Node) : IMasterRequest
    {
        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("node", Node)];
    }

    /// <summary>Sets whether standby nodes automatically take the master role when it is vacant.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.master-failover")]
    public sealed partial record SetMasterFailover(Head Head, [Field(2)] bool On) : IMasterRequest;

    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.master-clear")]
    public sealed partial record ClearMasterLog(Head Head) : IMasterRequest;

    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.fs")]
    public sealed partial record ListFilesystems(Head Head) : ILook, IInstanceRequest
    {
        string IRequest.Command => "ListFilesystems";
    }

    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.nodes")]
    public sealed partial record ListNodes(Head Head) : ILook, IInstanceRequest
    {
        string IRequest.Command => "ListNodes";
    }

    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.groups")]
    public sealed partial record ListGroups(Head Head) : ILook, IInstanceRequest
    {
        string IRequest.Command => "ListGroups";
    }

    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.spaces")]
    public sealed partial record ListSpaces(Head Head) : ILook, IInstanceRequest
    {
        string IRequest.Command => "ListSpaces";
    }

    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.ns")]
    public sealed partial record AskStatistics(Head Head) : ILook, IInstanceRequest
    {
        string IRequest.Command => "NsStat";
    }

    /// <summary>Requests the master log. The response is <see cref="MasterLog"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.master-log")]
    public sealed partial record ReadMasterLog(Head Head) : ILook, IMasterRequest;

    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.version")]
    public sealed partial record AskVersion(Head Head) : ILook, IInstanceRequest
    {
        /// <summary>
        /// If set, asks for the <see cref="Liveness"/> of this filesystem's node instead. This is not a request of its
        /// own, because a node of 0.7.0 closes a connection that carries an unknown one.
        /// </summary>
        [Field(2)]
        internal FsId LivenessOf { get; init; }

        string IRequest.Command => "Version";
    }

    [Message("gw.r.liveness")]
    internal sealed partial record Liveness(OpId Op, [Field(2)] bool IsOffline) : IFinal;

    [Message("gw.r.fs")]
    public sealed partial record Filesystems(OpId Op, [Field(2)] ImmutableArray<FsView> Rows) : IFinal;

    [Message("gw.r.nodes")]
    public sealed partial record Nodes(OpId Op, [Field(2)] ImmutableArray<NodeView> Rows) : IFinal;

    [Message("gw.r.groups")]
    public sealed partial record Groups(OpId Op, [Field(2)] ImmutableArray<GroupView> Rows) : IFinal;

    [Message("gw.r.spaces")]
    public sealed partial record Spaces(OpId Op, [Field(2)] ImmutableArray<SpaceView> Rows) : IFinal;

    /// <summary>Carries the responding node's statistics for <see cref="AskStatistics"/>.</summary>
    [Message("gw.r.ns")]
    public sealed partial record Statistics(
        OpId Op,
        [Field(2)] NamespaceCounts Namespace,
        [Field(3)] ProcessCounts Process,
        [Field(4)] ImmutableArray<CommandCounts> Commands,
        [Field(5)] Leadership Leadership
    ) : IFinal
    {
        /// <summary>Additional values for <c>ns -m</c>, under EOS's keys.</summary>
        [Field(6)]
        public ImmutableSortedDictionary<string, string> Figures { get; init; } =
            ImmutableSortedDictionary<string, string>.Empty;
    }

    /// <summary>The number of entries created since this node started, and the highest ids leased so far.</summary>
    [Wire("namespace-counts")]
    public sealed partial record NamespaceCounts(
        [Field(1)] ulong FilesCreated,
        [Field(2)] ulong DirectoriesCreated,
        [Field(3)] FileId CurrentFile,
        [Field(4)] DirectoryId CurrentDirectory
    );

    /// <summary>The resource usage of a node's process. Memory sizes are in bytes.</summary>
    [Wire("process-counts")]
    public sealed partial record ProcessCounts(
        [Field(1)] TimeSpan Uptime,
        [Field(2)] TimeSpan BootTime,
        [Field(3)] ulong Resident,
        [Field(4)] ulong Virtual,
        [Field(5)] uint Threads,
        [Field(6)] uint Handles
    );

    /// <summary>The leaders and followers as "host:port", or empty if there is none or it is unknown.</summary>
    /// <param name="Local">The responding node, whose view this is.</param>
    [Wire("leadership")]
    public sealed partial record Leadership(
        [Field(1)] string Local,
        [Field(2)] string Master,
        [Field(3, As = nameof(GatewayWire.LineCodec))] ImmutableArray<string> Followers,
        [Field(4)] string QdbLeader,
        [Field(5, As = nameof(GatewayWire.LineCodec))] ImmutableArray<string> QdbFollowers
    );

    /// <summary>A command's count (total and in the last 5 s, 60 s, 5 min and 1 h) and its latency in ms.</summary>
    [Wire("command-counts")]
    public sealed partial record CommandCounts(
        [Field(1)] string Command,
        [Field(2)] ulong Total,
        [Field(3)] ImmutableArray<ulong> Windows,
        [Field(4)] double MeanMs,
        [Field(5)] double SigmaMs,
        [Field(6)] double P99Ms,
        [Field(7)] double MaxMs
    );

    /// <summary>Indicates that the requested node holds the master role.</summary>
    /// <param name="WasThere">Whether the node was already the master.</param>
    [Message("gw.r.master-moved")]
    public sealed partial record MasterMoved(OpId Op, [Field(2)] bool WasThere) : IFinal;

    /// <summary>Carries the changes of the master role, oldest first.</summary>
    [Message("gw.r.master-log")]
    public sealed partial record MasterLog(
        OpId Op,
        [Field(2, As = nameof(GatewayWire.LineCodec))] ImmutableArray<string> Lines
    ) : IFinal;

    [Message("gw.r.version")]
    public sealed partial record InstanceVersion(
        OpId Op,
        [Field(2)] string Instance,
        [Field(3)] string ServerVersion,
        [Field(4)] string Engine
    ) : IFinal
    {
        /// <summary>The storage format of the instance, or 0 if the node runs an earlier release.</summary>
        [Field(5)]
        internal uint Format { get; init; }
    }
}
