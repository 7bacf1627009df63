using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <remarks>Instance methods report on the instance and administer it.</remarks>
public sealed partial class EosClient
{
    /// <summary>Lists the filesystems of the instance.</summary>
    public Task<Filesystems> FilesystemsAsync(CancellationToken cancel = default) =>
        AskAsync<Filesystems>(head => new ListFilesystems(head), cancel);

    /// <summary>Lists the storage nodes of the instance.</summary>
    public Task<Nodes> NodesAsync(CancellationToken cancel = default) =>
        AskAsync<Nodes>(head => new ListNodes(head), cancel);

    /// <summary>Lists the filesystem groups of the instance.</summary>
    public Task<Groups> GroupsAsync(CancellationToken cancel = default) =>
        AskAsync<Groups>(head => new ListGroups(head), cancel);

    /// <summary>Lists the spaces of the instance.</summary>
    public Task<Spaces> SpacesAsync(CancellationToken cancel = default) =>
        AskAsync<Spaces>(head => new ListSpaces(head), cancel);

    /// <summary>Gets the statistics of the instance.</summary>
    public Task<Statistics> StatisticsAsync(CancellationToken cancel = default) =>
        AskAsync<Statistics>(head => new AskStatistics(head), cancel);

    /// <summary>
    /// Moves the master role to a node, given by name or as "host:port". The task completes when that node holds the
    /// role.
    /// </summary>
    public Task<MasterMoved> MoveMasterAsync(string node, CancellationToken cancel = default) =>
        NotNull(node).AskAsync<MasterMoved>(head => new MoveMaster(head, node), cancel);

    /// <summary>Sets whether standby nodes automatically take the master role when it is vacant.</summary>
    public Task SetMasterFailoverAsync(bool on, CancellationToken cancel = default) =>
        AskAsync<Done>(head => new SetMasterFailover(head, on), cancel);

    /// <summary>Clears the master log.</summary>
    public Task ClearMasterLogAsync(CancellationToken cancel = default) =>
        AskAsync<Done>(head => new ClearMasterLog(head), cancel);

    /// <summary>Reads the master log.</summary>
    public Task<MasterLog> MasterLogAsync(CancellationToken cancel = default) =>
        AskAsync<MasterLog>(head => new ReadMasterLog(head), cancel);

    /// <summary>Gets the version information of the instance.</summary>
    public Task<InstanceVersion> VersionAsync(CancellationToken cancel = default) =>
        AskAsync<InstanceVersion>(head => new AskVersion(head), cancel);

    /// <summary>Runs an administrative command. A long report is fetched in parts.</summary>
    public async Task<Report> AdministerAsync(
        string noun,
        string verb,
        IEnumerable<string> arguments,
        IEnumerable<KeyValuePair<string, string>>? options = null,
        CancellationToken cancel = default
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(noun);
        ArgumentNullException.ThrowIfNull(verb);
        ArgumentNullException.ThrowIfNull(arguments);
        return await new ReportReader(this, noun, verb, arguments, options ?? []).ReadAsync(cancel);
    }
}
