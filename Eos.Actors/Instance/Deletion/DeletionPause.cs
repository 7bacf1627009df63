using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Instance;

/// <summary>Why Eos deletes nothing by itself at one moment. What users and administrators remove is removed.</summary>
internal sealed record DeletionPause
{
    public static readonly DeletionPause None = new();

    /// <summary>The error of work that has to wait.</summary>
    public static readonly Refusal Refusal = new(Errno.Busy, "automatic deletion is paused: see 'eos health'");

    /// <summary>The node has not yet read whether deletion is paused.</summary>
    public bool IsStarting { get; init; }

    /// <summary>How often the metadata store was restored.</summary>
    public ulong Restores { get; init; }

    /// <summary>The administrator has not released deletion since the last restore.</summary>
    public bool IsAfterRestore { get; init; }

    /// <summary>The node has just started, and has not yet heard the clock of another node.</summary>
    public bool AwaitsOtherClocks { get; init; }

    /// <summary>The nodes whose clocks have jumped, or differ from that of another node.</summary>
    public ImmutableArray<ClockRecord> WrongClocks { get; init; } = [];

    /// <summary>The metadata may be out of date, so they prove no copy or file to be unwanted.</summary>
    public bool StopsCleanup => IsStarting || IsAfterRestore;

    /// <summary>The same, or the time may be wrong: nothing expires, and no retention ends.</summary>
    public bool StopsExpiry => StopsCleanup || AwaitsOtherClocks || !WrongClocks.IsEmpty;

    /// <summary>The time by which ages and retentions are judged. During a pause it is before all of them.</summary>
    public Instant ExpiryTime(Instant now) => StopsExpiry ? Instant.Epoch : now;
}
