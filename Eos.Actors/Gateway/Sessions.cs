using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Identity;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Gateway;

/// <summary>Tracks recent callers. When full, evicts the longest idle first. Mutable; owned by one gateway.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Sessions(int most)
{
    /// <summary>The idle time after which a session ends, as in EOS.</summary>
    public static readonly TimeSpan Idle = TimeSpan.FromMinutes(5);

    private readonly Dictionary<
        (string Protocol, uint Uid, string Host, string App),
        (string Geotag, Instant Last)
    > _rows = [];

    public void Heard(VirtualIdentity who, Instant now)
    {
        var key = (who.Protocol, who.Uid, who.Host, who.App);
        if (_rows.Count >= most && !_rows.ContainsKey(key))
            Sweep(now);
        _rows[key] = (who.Geotag, now);
    }

    public ImmutableArray<SessionView> Read(Instant now) =>
        [
            .. _rows
                .Where(r => now - r.Value.Last < Idle)
                .OrderBy(r => r.Key.Uid)
                .ThenBy(r => r.Key.Host, StringComparer.Ordinal)
                .ThenBy(r => r.Key.App, StringComparer.Ordinal)
                .Select(r => new SessionView(
                    r.Key.Protocol,
                    r.Key.Uid,
                    r.Key.Host,
                    r.Key.App,
                    r.Value.Geotag,
                    now - r.Value.Last
                )),
        ];

    private void Sweep(Instant now)
    {
        foreach (var old in _rows.Where(r => now - r.Value.Last >= Idle).Select(r => r.Key).ToList())
            _rows.Remove(old);
        foreach (
            var old in _rows
                .OrderBy(r => r.Value.Last)
                .Take(Math.Max(0, _rows.Count - most / 2))
                .Select(r => r.Key)
                .ToList()
        )
            _rows.Remove(old);
    }
}
