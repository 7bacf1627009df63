using System.ComponentModel;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Akka.Configuration;
using Eos.Kernel;

namespace Eos.Raft;

/// <summary>
/// The Raft settings, from <c>eos.raft</c>. Members with different timing settings reject each other.
/// </summary>
/// <param name="ElectionMin">The min time without a leader's message before a follower starts an election.</param>
/// <param name="ElectionMax">The max election timeout; each timeout is chosen randomly between min and max.</param>
/// <param name="Heartbeat">The interval between a leader's heartbeats.</param>
/// <param name="ClockDrift">How much faster one member's clock may run than another's (0.01 is 1%).</param>
/// <param name="Window">The max number of unacknowledged append messages per follower.</param>
/// <param name="MessageBytes">The max payload of an append message; a single batch may exceed it.</param>
/// <param name="KeepEntries">The number of entries kept before the snapshot for lagging followers.</param>
/// <param name="TailEntries">The number of batches kept in memory.</param>
/// <param name="TailBytes">The size of the batches kept in memory, in bytes.</param>
/// <param name="PromoteWithin">The max lag, in entries, at which an observer may be promoted.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RaftSettings(
    TimeSpan ElectionMin,
    TimeSpan ElectionMax,
    TimeSpan Heartbeat,
    double ClockDrift,
    int Window,
    ulong MessageBytes,
    ulong KeepEntries,
    int TailEntries,
    long TailBytes,
    ulong PromoteWithin
)
{
    /// <summary>Reads <c>eos.raft</c> and the timeout preset that it names.</summary>
    /// <exception cref="ConfigurationException">A value is out of range.</exception>
    public static RaftSettings From(Settings s) => From(s, s.Text("timeouts"));

    /// <summary>Reads <c>eos.raft</c> with the given timeout preset.</summary>
    public static RaftSettings From(Settings s, string preset)
    {
        var times = s.Section("presets").Section(preset);
        var electionMin = times.Duration(
            "election-timeout-min",
            TimeSpan.FromMilliseconds(20),
            TimeSpan.FromMinutes(1)
        );
        var settings = new RaftSettings(
            electionMin,
            times.Duration(
                "election-timeout-max",
                electionMin * 1.25,
                TimeSpan.FromMinutes(5),
                "at least a quarter more than election-timeout-min, to avoid split votes"
            ),
            times.Duration("heartbeat-interval", TimeSpan.FromMilliseconds(1)),
            s.Real("clock-drift", 0, 0.25),
            s.Int("window", 1, 10_000),
            (ulong)s.Bytes("message-size", 1 << 10, 64 << 20),
            (ulong)s.Int("keep-entries", 0),
            s.Int("tail-batches", 16, 1_000_000),
            s.Bytes("tail-size", 1 << 20),
            (ulong)s.Int("promote-within", 1)
        );
        if (settings.LeaseDuration <= settings.Heartbeat * (1 + settings.ClockDrift))
            throw times.Invalid(
                "election-timeout-min",
                $"longer than heartbeat-interval ({SettingRange.Format(settings.Heartbeat)}) plus the clock drift",
                SettingRange.Format(electionMin)
            );
        return settings;
    }

    /// <summary>
    /// The leader's read lease after a quorum responds, by its own clock (Raft thesis, §6.4.1). Voters reject elections
    /// for <see cref="ElectionMin"/> by their clocks, which may run faster.
    /// </summary>
    public TimeSpan LeaseDuration => ElectionMin / (1 + 2 * ClockDrift);

    /// <summary>A hash of the settings that all members must share. Members compare it when they connect.</summary>
    public string Fingerprint
    {
        get
        {
            var text = string.Create(
                CultureInfo.InvariantCulture,
                $"raft 1 {ElectionMin.Ticks} {ElectionMax.Ticks} {Heartbeat.Ticks} {ClockDrift:R}"
            );
            return Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(text)).AsSpan(0, 8));
        }
    }
}

/// <summary>The settings of the log file, from <c>eos.raft.log</c>.</summary>
/// <param name="RetryInterval">The delay before a write is retried after a disk error.</param>
/// <param name="CheckpointAfter">The size of the write-ahead file, in bytes, that triggers a checkpoint.</param>
/// <param name="LockWait">How long opening the file waits for another process to release it.</param>
/// <param name="KeepBytes">The size limit for the entries kept before the snapshot, in bytes.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RaftLogSettings(TimeSpan RetryInterval, long CheckpointAfter, TimeSpan LockWait, long KeepBytes)
{
    public static RaftLogSettings From(Settings s) =>
        new(
            s.Duration("retry-interval", TimeSpan.FromMilliseconds(10)),
            s.Bytes("checkpoint-after", 64 << 10, 1 << 30),
            s.Duration("lock-wait"),
            s.Bytes("keep-size", 64 << 10)
        );
}
