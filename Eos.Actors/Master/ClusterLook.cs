using System.Collections.Immutable;
using System.ComponentModel;
using System.Runtime.CompilerServices;
using Eos.Journal;
using static Eos.Kv.SystemProtocol;

namespace Eos.Master;

/// <summary>
/// What stands in the group about nodes and roles, read one after the other: the configuration first, so that every
/// member on its roll whose session is missing has lost it.
/// </summary>
/// <param name="Sessions">The node sessions, also such as are over and not yet swept away.</param>
/// <param name="Role">Who has the lease `master`; null when nobody has, or the session of whoever has it is
///     over.</param>
/// <param name="Values">The whole configuration.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClusterPicture(
    ulong Version,
    ImmutableSortedDictionary<string, string> Values,
    ImmutableArray<LeaseRow> Sessions,
    LeaseRow? Role
)
{
    /// <summary>Pictures are taken several times a second, and there may be the rows of many disks.</summary>
    private static readonly ConditionalWeakTable<object, ClusterRoll> Rolls = [];

    public ClusterRoll Roll =>
        Rolls.GetValue(Values, _ => ClusterRoll.FromValues(0, Values)) with
        {
            Version = Version,
        };

    /// <summary>Those whose session holds.</summary>
    public ImmutableHashSet<Incarnation> Living => [.. DowningRules.Holding(Sessions).Keys];
}

/// <summary>Takes such pictures, by linearizable reads. One at a time.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ClusterLook(KvClient client)
{
    private static readonly ImmutableSortedDictionary<string, string> Nothing = ImmutableSortedDictionary.Create<
        string,
        string
    >(StringComparer.Ordinal);
    private ConfigurationRead _last = new(0, Nothing);

    /// <summary>Null when the group does not answer in time.</summary>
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

        return await sessions.ConfigureAwait(false) is Leases a && await role.ConfigureAwait(false) is Leases b
            ? new ClusterPicture(
                _last.Version,
                _last.Values!,
                a.Rows,
                MasterRules.RoleOf(b.Rows, DowningRules.Holding(a.Rows))
            )
            : null;
    }

    private (Task<IAnswer> Sessions, Task<IAnswer> Role) ReadLeases(TimeSpan timeout) =>
        (
            client.LookAsync(new LookAtLeases(NodeSession.Prefix), timeout),
            client.LookAsync(new LookAtLeases(MasterProtocol.LeaseName), timeout)
        );
}
