using System.Buffers.Binary;
using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Services;

/// <summary>
/// Tracks all filesystems and since when each has been offline. The data is stored, so that a new master does not
/// restart the grace period, and includes filesystems that have never reported to that master.
/// </summary>
internal sealed class OfflineFilesystems(IEnumerable<KvRow> rows, Action<byte[], byte[]> store)
{
    /// <summary>The time at which each filesystem went offline, or the epoch if it is online.</summary>
    private readonly Dictionary<FsId, Instant> _since = rows.ToDictionary(
        row => NamespaceIndex.FsOf(row.Key.Span),
        row => new Instant(BinaryPrimitives.ReadInt64BigEndian(row.Value.Span))
    );

    private ImmutableDictionary<FsId, Instant> _offline = [];
    private (ViewConfiguration, int)? _roll;

    /// <summary>Whether no rows are stored, so that only the configuration names a lost node's disks.</summary>
    public bool TracksConfigured { get; init; }

    /// <summary>Updates the times from a view. Checks all filesystems only after one was added or removed.</summary>
    /// <returns>The offline filesystems, and since when each has been offline.</returns>
    public ImmutableDictionary<FsId, Instant> Update(LocationEvaluator places)
    {
        var configured = TracksConfigured ? places.View.Configuration.Filesystems.Keys : [];
        var suspects =
            _roll == places.View.MembershipToken
                ? places.PossiblyUnavailable.Union(_offline.Keys).ToList()
                : [.. places.View.Filesystems.Keys.Union(_since.Keys).Union(configured)];
        _roll = places.View.MembershipToken;
        foreach (var fs in suspects)
        {
            var isAway = places.PresenceOf(fs) != Presence.Online;
            if (_since.TryGetValue(fs, out var since) && isAway == (since != Instant.Epoch))
                continue;

            _since[fs] = isAway ? places.Now : Instant.Epoch;
            var value = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64BigEndian(value, _since[fs].Nanoseconds);
            store(NamespaceIndex.Key(fs), value);
        }

        return _offline = suspects
            .Where(fs => _since[fs] != Instant.Epoch)
            .ToImmutableDictionary(fs => fs, fs => _since[fs]);
    }
}
