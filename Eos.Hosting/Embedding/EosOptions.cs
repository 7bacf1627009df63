using System.Net;
using Akka.Configuration;

namespace Eos.Hosting;

/// <summary>
/// Configures an application's node. Sizes, durations and other ports are ordinary Eos settings (<c>eos.…</c>) in the
/// application's own configuration.
/// </summary>
/// <param name="dataFolder">The path of the <see cref="DataFolder"/>.</param>
public sealed class EosOptions(string dataFolder)
{
    /// <summary>
    /// Gets the folder that holds all of the node's data. Only one process may use it at a time. Its name is the node's
    /// display name.
    /// </summary>
    public string DataFolder { get; } = Path.GetFullPath(dataFolder);

    /// <summary>Gets or sets the cluster role of the nodes that run Eos. If it is empty, all nodes run Eos.</summary>
    public string Role { get; set; } = "";

    /// <summary>
    /// Gets or sets a database for the metadata of several nodes, as an alternative to <see cref="UseRaft"/>. Without
    /// either, there is one node, which stores its metadata in the data folder.
    /// </summary>
    public SharedStores? Shared { get; set; }

    /// <summary>
    /// Gets or sets whether the node forms its own cluster when no seed nodes are configured. Set it to false if the
    /// application joins a cluster by other means, such as Cluster Bootstrap.
    /// </summary>
    public bool FoundsCluster { get; set; } = true;

    /// <summary>
    /// Gets or sets the folders that hold file contents, one per disk. A new folder must be empty. If there are none, a
    /// new node stores contents in its data folder. Disks can be added at a later start.
    /// </summary>
    public IList<string> Disks { get; set; } = [];

    /// <summary>
    /// Gets or sets the HTTP port, for the console, metrics and HTTP clients. Null disables it; 0 selects a free port.
    /// </summary>
    public int? HttpPort { get; set; }

    /// <summary>Gets or sets the S3 port. Null disables it; 0 selects a free port.</summary>
    public int? S3Port { get; set; }

    /// <summary>Gets or sets the WebDAV port. Null disables it; 0 selects a free port.</summary>
    public int? WebDavPort { get; set; }

    /// <summary>Gets or sets the <c>root://</c> port. Null disables it; 0 selects a free port.</summary>
    public int? RootPort { get; set; }

    /// <summary>
    /// Gets or sets the Unix socket for the <c>eos</c> command. If null, a node with <see cref="UseRaft"/> uses
    /// <c>socket</c> in its data folder, and other nodes have no socket.
    /// </summary>
    public string? SocketPath { get; set; }

    /// <summary>The number of Raft voters, or null if the metadata is in an Akka.Persistence journal.</summary>
    internal int? Voters { get; private set; }

    internal int RaftPort { get; private set; }

    /// <summary>
    /// Stores the metadata in Eos's own Raft group, which needs no database and runs all services, such as repair. A
    /// new instance forms once <paramref name="voters"/> members of the cluster run Eos.
    /// </summary>
    /// <param name="voters">The number of voting nodes: 1, 3, 5, 7 or 9. A majority must be running.</param>
    /// <param name="port">The port for traffic between Eos nodes. With 0, a node chooses one and keeps it.</param>
    /// <exception cref="ArgumentOutOfRangeException">An argument is out of range.</exception>
    public void UseRaft(int voters, int port = 0)
    {
        if (voters is < 1 or > 9 || voters % 2 == 0)
            throw new ArgumentOutOfRangeException(nameof(voters), voters, "must be 1, 3, 5, 7 or 9");
        ArgumentOutOfRangeException.ThrowIfNegative(port);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(port, IPEndPoint.MaxPort);
        Voters = voters;
        RaftPort = port;
    }

    internal void Validate()
    {
        if (Voters is not null && Shared is not null)
            throw new ConfigurationException("EosOptions.UseRaft and EosOptions.Shared cannot be used together");
        if (Role is null || Disks is null || Disks.Any(string.IsNullOrWhiteSpace))
            throw new ConfigurationException(
                "EosOptions.Role and EosOptions.Disks cannot be null, and a disk path cannot be empty"
            );
        foreach (
            var port in new[] { HttpPort, S3Port, WebDavPort, RootPort }.Where(port =>
                port is < 0 or > IPEndPoint.MaxPort
            )
        )
            throw new ConfigurationException($"EosOptions: {port} is not a port");
    }
}

/// <summary>Specifies the stores and the secret that the nodes of one Eos instance share.</summary>
public sealed class SharedStores
{
    private const int MinSecretLength = 32;

    /// <summary>Initializes the shared stores from their plugin ids and a secret.</summary>
    /// <param name="journalPlugin">The id of an Akka.Persistence journal whose database all nodes can reach.</param>
    /// <param name="snapshotPlugin">The id of a snapshot store whose database all nodes can reach.</param>
    /// <param name="secret">
    /// A secret of at least 32 characters, identical on all nodes. Anyone who knows it can read and write every file.
    /// </param>
    /// <exception cref="ConfigurationException">An argument is empty, or the secret is too short.</exception>
    public SharedStores(string journalPlugin, string snapshotPlugin, string secret)
    {
        ArgumentNullException.ThrowIfNull(journalPlugin);
        ArgumentNullException.ThrowIfNull(snapshotPlugin);
        ArgumentNullException.ThrowIfNull(secret);
        if (journalPlugin.Length == 0 || snapshotPlugin.Length == 0)
            throw new ConfigurationException(
                "SharedStores needs a journal and a snapshot store that all Eos nodes can reach"
            );
        if (secret.Length < MinSecretLength)
            throw new ConfigurationException($"the secret of SharedStores needs at least {MinSecretLength} characters");
        JournalPlugin = journalPlugin;
        SnapshotPlugin = snapshotPlugin;
        Secret = secret;
    }

    /// <summary>Gets the id of the journal.</summary>
    public string JournalPlugin { get; }

    /// <summary>Gets the id of the snapshot store.</summary>
    public string SnapshotPlugin { get; }

    internal string Secret { get; }
}
