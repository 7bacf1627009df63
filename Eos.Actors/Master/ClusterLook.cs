using System.Collections.Immutable;
using System.ComponentModel;
using System.Runtime.CompilerServices;
using Eos.Journal;
using static Eos.Kv.SystemProtocol;

namespace Eos.Master;

/// <summary>
/// The metadata store's view of nodes and roles. The configuration is read before the sessions, so a listed member
/// whose session is missing has lost it.
/// </summary>
/// <param name="Sessions">The node sessions, including expired ones whose rows still exist.</param>
/// <param name="Role">The <c>master</c> lease, or null if it is free or its holder's session has expired.</param>
/// <param name="Values">The whole configuration.</param>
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

/// <summary>Reads a <see cref="ClusterPicture"/> with linearizable reads. Calls must not overlap.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ClusterLook(KvClient client)
{
    private static readonly ImmutableSortedDictionary<string, string> EmptyValues = ImmutableSortedDictionary.Create<
        string,
        string
    >(StringComparer.Ordinal);
    private ConfigurationRead _last = new(0, EmptyValues);

    /// <summary>Returns the current state, or null if the metadata store does not respond in time.</summary>
    public async Task<ClusterPicture?> TakeAsync(TimeSpan within)
    {
        // One round trip is enough if the configuration is unchanged, because an earlier read has returned it.
        var configuration = client.LookAsync(new ReadConfiguration("", _last.Version), within);
        var (sessions, role) = ReadLeases(within);
        if (await configuration.ConfigureAwait(false) is not ConfigurationRead read)
            return null;
        if (read.Values is not null)
        {
            _last = read;
            (sessions, role) = ReadLeases(within);
        }

        if (await sessions.ConfigureAwait(false) is not Leases members)
            return null;
        if (await role.ConfigureAwait(false) is not Leases masters)
            return null;

        var master = MasterRules.RoleOf(masters.Rows, DowningRules.Holding(members.Rows));
        return new ClusterPicture(_last.Version, _last.Values!, members.Rows, master);
    }

    private (Task<IAnswer> Sessions, Task<IAnswer> Role) ReadLeases(TimeSpan timeout) =>
        (
            client.LookAsync(new LookAtLeases(NodeSession.Prefix), timeout),
            client.LookAsync(new LookAtLeases(MasterProtocol.LeaseName), timeout)
        );
}
