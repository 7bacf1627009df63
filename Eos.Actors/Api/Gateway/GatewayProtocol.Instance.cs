using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Gateway;

// The instance itself: its filesystems, its master, its statistics.
public static partial class GatewayProtocol
{
    // commands

    /// <summary>About the instance, and no path.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public interface IInstanceRequest : IRequest
    {
        ImmutableArray<(string Key, string Text)> IRequest.Subject => [];
    }

    /// <summary>`ns master`.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public interface IMasterRequest : IInstanceRequest
    {
        string IRequest.Command => "NsMaster";
    }

    /// <summary>
    /// Gives the master role to that node, by name or "host:port", and waits until it has it. Root only, as the next
    /// two.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record MoveMaster(Head Head, string Node) : IMasterRequest
    {
        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("node", Node)];
    }

    /// <summary>Whether standbys take the master role by themselves when it is free.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record SetMasterFailover(Head Head, bool On) : IMasterRequest;

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ClearMasterLog(Head Head) : IMasterRequest;

    // queries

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

    /// <summary>Answered <see cref="MasterLog"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ReadMasterLog(Head Head) : ILook, IMasterRequest;

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record AskVersion(Head Head) : ILook, IInstanceRequest
    {
        string IRequest.Command => "Version";
    }

    // replies

    public sealed record Filesystems(OpId Op, ImmutableArray<FsView> Rows) : IFinal;

    public sealed record Nodes(OpId Op, ImmutableArray<NodeView> Rows) : IFinal;

    public sealed record Groups(OpId Op, ImmutableArray<GroupView> Rows) : IFinal;

    public sealed record Spaces(OpId Op, ImmutableArray<SpaceView> Rows) : IFinal;

    /// <summary>Answers <see cref="AskStatistics"/>: of the node that answers.</summary>
    public sealed record Statistics(
        OpId Op,
        NamespaceCounts Namespace,
        ProcessCounts Process,
        ImmutableArray<CommandCounts> Commands,
        Leadership Leadership
    ) : IFinal
    {
        /// <summary>More of `ns -m`: keys as EOS has them.</summary>
        public ImmutableSortedDictionary<string, string> Figures { get; init; } =
            ImmutableSortedDictionary<string, string>.Empty;
    }

    /// <summary>Created counts are since this node started; current ids are the highest leased so far.</summary>
    public sealed record NamespaceCounts(
        ulong FilesCreated,
        ulong DirectoriesCreated,
        FileId CurrentFile,
        DirectoryId CurrentDirectory
    );

    /// <summary>Memory in bytes.</summary>
    public sealed record ProcessCounts(
        TimeSpan Uptime,
        TimeSpan BootTime,
        ulong Resident,
        ulong Virtual,
        uint Threads,
        uint Handles
    );

    /// <summary>
    /// Who leads what, as the node that answers knows it. Nodes as "host:port"; empty: nobody, or not known.
    /// </summary>
    /// <param name="Local">The node that answers.</param>
    public sealed record Leadership(
        string Local,
        string Master,
        ImmutableArray<string> Followers,
        string QdbLeader,
        ImmutableArray<string> QdbFollowers
    );

    /// <summary>
    /// How often a command ran since start, over the last 5 s, 60 s, 5 min and 1 h, and how long it took (ms).
    /// </summary>
    public sealed record CommandCounts(
        string Command,
        ulong Total,
        ImmutableArray<ulong> Windows,
        double MeanMs,
        double SigmaMs,
        double P99Ms,
        double MaxMs
    );

    /// <summary>The node that was wanted has the master role.</summary>
    /// <param name="WasThere">It had it before.</param>
    public sealed record MasterMoved(OpId Op, bool WasThere) : IFinal;

    /// <summary>The changes of the master role, the oldest first.</summary>
    public sealed record MasterLog(OpId Op, ImmutableArray<string> Lines) : IFinal;

    public sealed record InstanceVersion(OpId Op, string Instance, string ServerVersion, string Engine) : IFinal
    {
        /// <summary>The format that the instance stores; 0: the node is of an earlier release.</summary>
        internal uint Format { get; init; }
    }
}
