using System.Collections.Immutable;
using System.ComponentModel;
using System.Runtime.CompilerServices;
using Eos.Api;
using Eos.Instance;
using Eos.Journal;
using Eos.Traffic;
using Eos.Views;
using static Eos.Kv.SystemProtocol;

namespace Eos.Master;

/// <summary>
/// The metadata store's view of nodes and roles. The configuration is read before the sessions, so a listed member
/// whose session is missing has lost it.
/// </summary>
/// <param name="Sessions">The node sessions, including expired ones whose rows still exist.</param>
/// <param name="Role">The <c>master</c> lease, or null if it is free or its holder's session has expired.</param>
/// <param name="Values">The configuration's rows about the cluster, its nodes and their disks.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClusterPicture(
    ulong Version,
    ImmutableSortedDictionary<string, string> Values,
    ImmutableArray<LeaseRow> Sessions,
    LeaseRow? Role
)
{
    /// <summary>Caches parsed member lists, since polls are frequent and the configuration may be large.</summary>
    private static readonly ConditionalWeakTable<object, ClusterRoll> Rolls = [];

    public ClusterRoll Roll =>
        Rolls.GetValue(Values, _ => ClusterRoll.FromValues(0, Values)) with
        {
            Version = Version,
        };

    /// <summary>The nodes that have a valid session.</summary>
    public ImmutableHashSet<Incarnation> Living => [.. DowningRules.Holding(Sessions).Keys];
}

/// <summary>Reads a <see cref="ClusterPicture"/> with linearizable reads. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ClusterLook(KvClient client)
{
    /// <summary>The prefixes of the rows in a picture. Accounts and credentials are not among them.</summary>
    private static readonly string[] Prefixes =
    [
        Fst.CapabilityKeyBook.Key,
        Fst.StoreId.Row,
        ClusterRoll.Prefix,
        "master.",
        "qdb/members",
        "roster.",
        "site.",
        InstanceRows.PrefixOf(FsConfiguration.Section),
        InstanceRows.PrefixOf(IoConfiguration.Section),
        InstanceRows.PrefixOf(NodeDrain.Section),
        InstanceRows.PrefixOf(ViewConfiguration.Section),
    ];

    private static readonly ConfigurationRead NoRows = new(0, ConfigurationTable.Empty.Rows);

    /// <summary>The rows last read through each client. All readers of a node update the same copy.</summary>
    private static readonly ConditionalWeakTable<KvClient, ConfigurationRead> Copies = [];

    /// <summary>Returns the current state, or null if the metadata store does not respond in time.</summary>
    public async Task<ClusterPicture?> TakeAsync(TimeSpan within)
    {
        // One round trip is enough if the rows are unchanged, because an earlier read has returned them.
        var known = Copies.TryGetValue(client, out var copy) ? copy : NoRows;
        var configuration = client.LookAsync(ReadConfiguration.Since(known.Version, Prefixes), within);
        var (sessions, role) = ReadLeases(within);
        if (await configuration.ConfigureAwait(false) is not ConfigurationRead read)
            return null;
        var values = read.ApplyTo(known.Values!);
        if (read.Version != known.Version)
            Copies.AddOrUpdate(client, new ConfigurationRead(read.Version, values));
        if (read.Values is not null || !read.Changes.IsEmpty)
            (sessions, role) = ReadLeases(within);

        if (await sessions.ConfigureAwait(false) is not Leases members)
            return null;
        if (await role.ConfigureAwait(false) is not Leases masters)
            return null;

        var master = MasterRules.RoleOf(masters.Rows, DowningRules.Holding(members.Rows));
        return new ClusterPicture(read.Version, values, members.Rows, master);
    }

    private (Task<IAnswer> Sessions, Task<IAnswer> Role) ReadLeases(TimeSpan timeout) =>
        (
            client.LookAsync(new LookAtLeases(NodeSession.Prefix), timeout),
            client.LookAsync(new LookAtLeases(MasterProtocol.LeaseName), timeout)
        );
}
