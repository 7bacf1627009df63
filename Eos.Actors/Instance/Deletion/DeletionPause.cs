using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Instance;

/// <summary>The reasons why automatic deletion is paused. Explicit removals are not affected.</summary>
internal sealed record DeletionPause
{
    public static readonly DeletionPause None = new();

    /// <summary>The error for work that must wait until the pause ends.</summary>
    public static readonly Refusal Refusal = new(Errno.Busy, "automatic deletion is paused: see 'eos health'");

    /// <summary>Whether the node has yet to read the pause state.</summary>
    public bool IsStarting { get; init; }

    /// <summary>The number of times the metadata store was restored.</summary>
    public ulong Restores { get; init; }

    /// <summary>Whether the administrator has yet to release deletion after the last restore.</summary>
    public bool IsAfterRestore { get; init; }

    /// <summary>Whether the node has just started and has not received another node's time yet.</summary>
    public bool AwaitsOtherClocks { get; init; }

    /// <summary>The nodes whose clocks have jumped, or differ from that of another node.</summary>
    public ImmutableArray<ClockRecord> WrongClocks { get; init; } = [];

    /// <summary>Whether cleanup is paused, as stale metadata cannot prove that a copy or file is unused.</summary>
    public bool StopsCleanup => IsStarting || IsAfterRestore;

    /// <summary>Whether nothing expires and no retention ends, as the metadata or time may be wrong.</summary>
    public bool StopsExpiry => StopsCleanup || AwaitsOtherClocks || !WrongClocks.IsEmpty;

    /// <summary>Returns the time for age and retention checks, which is the epoch during a pause.</summary>
    public Instant ExpiryTime(Instant now) => StopsExpiry ? Instant.Epoch : now;
}
