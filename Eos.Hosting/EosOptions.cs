using Akka.Configuration;

namespace Eos.Hosting;

/// <summary>
/// Configures how an application's node takes part in Eos. Ports, sizes and durations are ordinary Eos settings
/// (`eos.…`) in the application's own configuration.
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
    /// Gets or sets the shared stores, which are required if several cluster nodes run Eos. If the value is null,
    /// directories are stored in the data folder.
    /// </summary>
    public SharedStores? Shared { get; set; }

    /// <summary>
    /// Gets or sets whether the node forms its own cluster when no seed nodes are configured. Set it to false if the
    /// application joins a cluster by other means, such as Cluster Bootstrap.
    /// </summary>
    public bool FoundsCluster { get; set; } = true;
}

/// <summary>Specifies the stores and the secret that the nodes of one Eos instance share.</summary>
public sealed class SharedStores
{
    private const int ShortestSecret = 32;

    /// <summary>Initializes the shared stores from their plugin ids and a secret.</summary>
    /// <param name="journalPlugin">The id of an Akka.Persistence journal whose database all nodes can reach.</param>
    /// <param name="snapshotPlugin">The id of a snapshot store whose database all nodes can reach.</param>
    /// <param name="secret">
    /// A secret of at least 32 characters, identical on all nodes. Anyone who knows it can read and write every file.
    /// </param>
    /// <exception cref="ConfigurationException">An argument is empty, or the secret is too short.</exception>
    public SharedStores(string journalPlugin, string snapshotPlugin, string secret)
    {
        if (journalPlugin.Length == 0 || snapshotPlugin.Length == 0)
            throw new ConfigurationException("nodes of Eos need a journal and a snapshot store that all of them reach");
        if (secret.Length < ShortestSecret)
            throw new ConfigurationException($"the secret of nodes of Eos needs at least {ShortestSecret} characters");
        JournalPlugin = journalPlugin;
        SnapshotPlugin = snapshotPlugin;
        Secret = secret;
    }

    public string JournalPlugin { get; }

    public string SnapshotPlugin { get; }

    internal string Secret { get; }
}
