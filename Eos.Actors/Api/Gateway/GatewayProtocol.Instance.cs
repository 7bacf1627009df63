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
    public sealed record MoveMaster(Head Head, string Node) : IMasterRequest
    {
        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("node", Node)];
    }

    /// <summary>Sets whether standby nodes automatically take the master role when it is vacant.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record SetMasterFailover(Head Head, bool On) : IMasterRequest;

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ClearMasterLog(Head Head) : IMasterRequest;

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ListFilesystems(Head Head) : ILook, IInstanceRequest
    {
        string IRequest.Command => "ListFilesystems";
    }

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ListNodes(Head Head) : ILook, IInstanceRequest
    {
        string IRequest.Command => "ListNodes";
    }

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ListGroups(Head Head) : ILook, IInstanceRequest
    {
        string IRequest.Command => "ListGroups";
    }

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ListSpaces(Head Head) : ILook, IInstanceRequest
    {
        string IRequest.Command => "ListSpaces";
    }

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record AskStatistics(Head Head) : ILook, IInstanceRequest
    {
        string IRequest.Command => "NsStat";
    }

    /// <summary>Requests the master log. The response is <see cref="MasterLog"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ReadMasterLog(Head Head) : ILook, IMasterRequest;

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record AskVersion(Head Head) : ILook, IInstanceRequest
    {
        string IRequest.Command => "Version";
    }

    public sealed record Filesystems(OpId Op, ImmutableArray<FsView> Rows) : IFinal;

    public sealed record Nodes(OpId Op, ImmutableArray<NodeView> Rows) : IFinal;

    public sealed record Groups(OpId Op, ImmutableArray<GroupView> Rows) : IFinal;

    public sealed record Spaces(OpId Op, ImmutableArray<SpaceView> Rows) : IFinal;

    /// <summary>Carries the responding node's statistics for <see cref="AskStatistics"/>.</summary>
    public sealed record Statistics(
        OpId Op,
        NamespaceCounts Namespace,
        ProcessCounts Process,
        ImmutableArray<CommandCounts> Commands,
        Leadership Leadership
    ) : IFinal
    {
        /// <summary>Additional values for <c>ns -m</c>, under EOS's keys.</summary>
        public ImmutableSortedDictionary<string, string> Figures { get; init; } =
            ImmutableSortedDictionary<string, string>.Empty;
    }

    /// <summary>The number of entries created since this node started, and the highest ids leased so far.</summary>
    public sealed record NamespaceCounts(
        ulong FilesCreated,
        ulong DirectoriesCreated,
        FileId CurrentFile,
        DirectoryId CurrentDirectory
    );

    /// <summary>The resource usage of a node's process. Memory sizes are in bytes.</summary>
    public sealed record ProcessCounts(
        TimeSpan Uptime,
        TimeSpan BootTime,
        ulong Resident,
        ulong Virtual,
        uint Threads,
        uint Handles
    );

    /// <summary>The leaders and followers as "host:port", or empty if there is none or it is unknown.</summary>
    /// <param name="Local">The responding node, whose view this is.</param>
    public sealed record Leadership(
        string Local,
        string Master,
        ImmutableArray<string> Followers,
        string QdbLeader,
        ImmutableArray<string> QdbFollowers
    );

    /// <summary>A command's count (total and in the last 5 s, 60 s, 5 min and 1 h) and its latency in ms.</summary>
    public sealed record CommandCounts(
        string Command,
        ulong Total,
        ImmutableArray<ulong> Windows,
        double MeanMs,
        double SigmaMs,
        double P99Ms,
        double MaxMs
    );

    /// <summary>Indicates that the requested node holds the master role.</summary>
    /// <param name="WasThere">Whether the node was already the master.</param>
    public sealed record MasterMoved(OpId Op, bool WasThere) : IFinal;

    /// <summary>Carries the changes of the master role, oldest first.</summary>
    public sealed record MasterLog(OpId Op, ImmutableArray<string> Lines) : IFinal;

    public sealed record InstanceVersion(OpId Op, string Instance, string ServerVersion, string Engine) : IFinal
    {
        /// <summary>The storage format of the instance, or 0 if the node runs an earlier release.</summary>
        internal uint Format { get; init; }
    }
}
