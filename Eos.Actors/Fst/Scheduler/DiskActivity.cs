namespace Eos.Fst;

/// <summary>The totals of a disk's calls since the node started, and the calls that are pending now.</summary>
/// <param name="Errors">The calls that ended with a device error. A checksum mismatch or a full disk is none.</param>
/// <param name="CallTime">The total duration of the calls, without their time in the queue.</param>
/// <param name="BusyTime">The time during which at least one call was running.</param>
/// <param name="OldestCall">The age of the oldest running call.</param>
internal readonly record struct DiskActivity(
    ulong Calls,
    ulong Errors,
    TimeSpan CallTime,
    TimeSpan BusyTime,
    int Queued,
    int Running,
    TimeSpan OldestCall
);
