using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Gateway;

/// <summary>
/// Records how often and how long limits and access rules stalled each user. When full, evicts the oldest entries
/// first. Mutable; owned by one gateway.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StallBook(int most)
{
    /// <summary>The per-user limit of concurrent requests that is shown if no rule sets one, as in EOS.</summary>
    private const ulong NoLimit = 65535;

    private readonly Dictionary<uint, (ulong Count, TimeSpan Time, Instant Last)> _rows = [];

    public void Add(uint uid, TimeSpan pause, Instant now)
    {
        if (_rows.Count >= most && !_rows.ContainsKey(uid))
            foreach (var old in _rows.OrderBy(r => r.Value.Last).Take(most / 2).Select(r => r.Key).ToList())
                _rows.Remove(old);
        var row = _rows.GetValueOrDefault(uid);
        _rows[uid] = (row.Count + 1, row.Time + pause, now);
    }

    public void Clear() => _rows.Clear();

    /// <summary>
    /// Returns a record <c>uid= threads= sessions= limit= stalls= stalltime= status=</c> for each user who has a
    /// session, has running requests, or was stalled.
    /// </summary>
    /// <param name="running">The number of running requests per user.</param>
    public ImmutableArray<GatewayProtocol.AdminRecord> Read(
        IReadOnlyDictionary<uint, int> running,
        IReadOnlyDictionary<uint, int> sessions,
        Func<uint, ulong?> limit
    ) =>
        [
            .. from uid in _rows.Keys.Union(running.Keys).Union(sessions.Keys).Order()
            let threads = (ulong)running.GetValueOrDefault(uid)
            let allowed = limit(uid) ?? NoLimit
            let stalled = _rows.GetValueOrDefault(uid)
            select GatewayProtocol
                .AdminRecord.Empty.Add("uid", uid)
                .Add("threads", threads)
                .Add("sessions", (ulong)sessions.GetValueOrDefault(uid))
                .Add("limit", allowed)
                .Add("stalls", stalled.Count)
                .Add("stalltime", (ulong)stalled.Time.TotalSeconds)
                .Add(
                    "status",
                    threads > allowed ? "user-OL"
                        : threads == allowed ? "user-LIMIT"
                        : "user-OK"
                ),
        ];
}
