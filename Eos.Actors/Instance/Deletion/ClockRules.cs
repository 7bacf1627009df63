using Eos.Kernel;

namespace Eos.Instance;

/// <summary>The last trusted reading of a node's clock, and what is wrong with the clock now. Stored as JSON.</summary>
internal sealed record ClockRecord(string Node, string BootId, long BootTime, long Time)
{
    /// <summary>Seconds by which the clock has jumped forward since that reading; negative: back.</summary>
    public long Jump { get; init; }

    /// <summary>The jump counts until the administrator releases deletion, even if the clock returns.</summary>
    public bool NeedsRelease { get; init; }

    /// <summary>A node whose clock differs from this one. Empty: there is none.</summary>
    public string DiffersFrom { get; init; } = "";

    /// <summary>The node's remoting address, while <see cref="DiffersFrom"/> is set.</summary>
    public string Address { get; init; } = "";
}

/// <param name="MaxError">The largest jump of a clock, and difference between two clocks, that is accepted.</param>
/// <param name="MaxDowntime">A longer stop of all nodes can't be told from a wrong clock.</param>
internal readonly record struct ClockLimits(TimeSpan MaxError, TimeSpan MaxDowntime);

/// <summary>Decides whether a clock has jumped. Pure.</summary>
internal static class ClockRules
{
    /// <summary>Seconds after which a record is renewed, so that small corrections do not add up to a jump.</summary>
    private const long RenewAfter = 3600;

    /// <summary>A node's record after a reading of its clock.</summary>
    /// <param name="last">Null: the node is new, or its jump was released.</param>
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

        // Files that were stored while the clock was behind look too old once it is right again.
        return last with
        {
            Jump = jump,
            NeedsRelease = jump < 0,
        };
    }

    /// <summary>The boot clock has restarted, so only an implausible downtime shows a jump. 0: none shows.</summary>
    private static long JumpAcrossReboot(ClockRecord last, ClockReading now, long lastUptime, ClockLimits limits)
    {
        if (last.Jump != 0)
            return last.Jump;
        if (last.Time - now.Time > limits.MaxError.TotalSeconds)
            return now.Time - last.Time;
        return now.Time - lastUptime > limits.MaxDowntime.TotalSeconds ? now.Time - lastUptime : 0;
    }
}
