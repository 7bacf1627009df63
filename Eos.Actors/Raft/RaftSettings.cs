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
        var settings = new RaftSettings(
            times.Duration("election-timeout-min"),
            times.Duration("election-timeout-max"),
            times.Duration("heartbeat-interval"),
            s.Real("clock-drift"),
            s.Int("window"),
            (ulong)s.Bytes("message-size"),
            (ulong)s.Int("keep-entries"),
            s.Int("tail-batches"),
            s.Bytes("tail-size"),
            (ulong)s.Int("promote-within")
        );
        settings.Check();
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

    private void Check()
    {
        Must(Heartbeat >= TimeSpan.FromMilliseconds(1), "heartbeat-interval must be at least 1ms");
        Must(
            ElectionMin >= TimeSpan.FromMilliseconds(20) && ElectionMin <= TimeSpan.FromMinutes(1),
            "election-timeout-min must be 20ms .. 1min"
        );
        Must(
            ElectionMax >= ElectionMin * 1.25,
            "election-timeout-max must exceed election-timeout-min by a quarter, or votes split for ever"
        );
        Must(ElectionMax <= TimeSpan.FromMinutes(5), "election-timeout-max must not exceed 5min");
        Must(ClockDrift is >= 0 and <= 0.25, "clock-drift must be 0 .. 0.25");
        Must(
            LeaseDuration > Heartbeat * (1 + ClockDrift),
            "election-timeout-min must exceed heartbeat-interval by more than twice the clock-drift, or no "
                + "heartbeat comes in time"
        );
        Must(Window is >= 1 and <= 10_000, "window must be 1 .. 10000");
        Must(MessageBytes is >= 1024 and <= 64 << 20, "message-size must be 1 KiB .. 64 MiB");
        Must(KeepEntries <= int.MaxValue, "keep-entries must not be negative");
        Must(TailEntries is >= 16 and <= 1_000_000, "tail-batches must be 16 .. 1000000");
        Must(TailBytes >= 1 << 20, "tail-size must be at least 1 MiB");
        Must(PromoteWithin is >= 1 and <= int.MaxValue, "promote-within must be at least 1");
    }

    private static void Must(bool holds, string law)
    {
        if (!holds)
            throw new ConfigurationException($"eos.raft: {law}");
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
    public static RaftLogSettings From(Settings s)
    {
        var settings = new RaftLogSettings(
            s.Duration("retry-interval"),
            s.Bytes("checkpoint-after"),
            s.Duration("lock-wait"),
            s.Bytes("keep-size")
        );
        if (settings.RetryInterval < TimeSpan.FromMilliseconds(10))
            throw new ConfigurationException("eos.raft.log.retry-interval must be at least 10ms");
        if (settings.CheckpointAfter is < 64 << 10 or > 1 << 30)
            throw new ConfigurationException("eos.raft.log.checkpoint-after must be 64 KiB .. 1 GiB");
        if (settings.KeepBytes < 64 << 10)
            throw new ConfigurationException("eos.raft.log.keep-size must be at least 64 KiB");
        return settings;
    }
}
