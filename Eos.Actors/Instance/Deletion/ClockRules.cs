using Eos.Kernel;

namespace Eos.Instance;

/// <summary>The last trusted reading of a node's clock, and any current clock error. Stored as JSON.</summary>
internal sealed record ClockRecord(string Node, string BootId, long BootTime, long Time)
{
    /// <summary>The clock's jump since that reading, in seconds. Negative if it jumped backward.</summary>
    public long Jump { get; init; }

    /// <summary>Whether the jump pauses deletion until it is released, even if the clock is corrected.</summary>
    public bool NeedsRelease { get; init; }

    /// <summary>A node whose clock differs from this node's, or empty if there is none.</summary>
    public string DiffersFrom { get; init; } = "";

    /// <summary>The node's remoting address, while <see cref="DiffersFrom"/> is set.</summary>
    public string Address { get; init; } = "";
}

/// <param name="MaxError">The max accepted jump of a clock, and the max skew between two clocks.</param>
/// <param name="MaxDowntime">The max downtime of all nodes. A longer one is treated as a clock error.</param>
internal readonly record struct ClockLimits(TimeSpan MaxError, TimeSpan MaxDowntime);

/// <summary>Decides whether a clock has jumped. Pure.</summary>
internal static class ClockRules
{
    /// <summary>The age in seconds at which a record is renewed, so small corrections do not add up.</summary>
    private const long RenewAfter = 3600;

    /// <summary>Returns a node's record after a new clock reading.</summary>
    /// <param name="last">The previous record, or null if the node is new or its jump was released.</param>
    /// <param name="lastUptime">The latest time that any node has recorded.</param>
    public static ClockRecord Next(
        string node,
        ClockRecord? last,
        ClockReading now,
        long lastUptime,
        ClockLimits limits
    )
    {
        var trusted = new ClockRecord(node, now.BootId, now.BootTime, now.Time);
        if (last is null)
            return trusted;
        if (last.NeedsRelease)
            return last;
        if (last.BootId != now.BootId)
            return JumpAcrossReboot(last, now, lastUptime, limits) is not 0 and var gap
                ? last with
                {
                    Jump = gap,
                    NeedsRelease = true,
                }
                : trusted;

        var jump = now.BootTime - last.BootTime;
        if (Math.Abs(jump - last.Jump) <= limits.MaxError.TotalSeconds)
            return last.Jump == 0 && now.Time - last.Time >= RenewAfter ? trusted : last;
        if (Math.Abs(jump) <= limits.MaxError.TotalSeconds)
            return trusted;

        // Files that were stored while the clock was behind appear too old once it is corrected.
        return last with
        {
            Jump = jump,
            NeedsRelease = jump < 0,
        };
    }

    /// <summary>Returns the jump, or 0. After a reboot, only an implausible downtime reveals one.</summary>
    private static long JumpAcrossReboot(ClockRecord last, ClockReading now, long lastUptime, ClockLimits limits)
    {
        if (last.Jump != 0)
            return last.Jump;
        if (last.Time - now.Time > limits.MaxError.TotalSeconds)
            return now.Time - last.Time;
        return now.Time - lastUptime > limits.MaxDowntime.TotalSeconds ? now.Time - lastUptime : 0;
    }
}
