using System.Buffers.Binary;
using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Services;

/// <summary>
/// Which filesystems there are, and since when each is away. It is stored, so that a new master does not begin the
/// grace time again, and knows of a filesystem that has never reported to it.
/// </summary>
internal sealed class Absences(IEnumerable<KvRow> rows, Action<byte[], byte[]> store)
{
    /// <summary>The epoch: it serves.</summary>
    private readonly Dictionary<FsId, Instant> _since = rows.ToDictionary(
        row => NamespaceIndex.FsOf(row.Key.Span),
        row => new Instant(BinaryPrimitives.ReadInt64BigEndian(row.Value.Span))
    );

    private ImmutableDictionary<FsId, Instant> _away = [];
    private (ViewConfiguration, int)? _roll;

    /// <summary>Takes what a view says. It looks at all filesystems only when one has come or gone.</summary>
    /// <returns>The filesystems that do not serve, and since when.</returns>
    public ImmutableDictionary<FsId, Instant> Update(Places places)
    {
        var suspects =
            _roll == places.View.Roll
                ? places.Doubtful.Union(_away.Keys).ToList()
                : [.. places.View.Filesystems.Keys.Union(_since.Keys)];
        _roll = places.View.Roll;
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

        return _away = suspects
            .Where(fs => _since[fs] != Instant.Epoch)
            .ToImmutableDictionary(fs => fs, fs => _since[fs]);
    }
}
