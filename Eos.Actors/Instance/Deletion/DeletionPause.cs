using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Instance;

internal enum PauseCause
{
    Starting,
    Restore,
    Clock,
}

/// <summary>
/// Decides whether a removal that no user has requested may happen now. Its state can't be read from outside, so all
/// such removals depend on <see cref="Check"/>. Explicit removals are not affected.
/// </summary>
internal sealed record DeletionPause
{
    public static readonly DeletionPause None = new();

    /// <summary>The error for work that must wait until the pause ends.</summary>
    public static readonly Refusal Refusal = new(Errno.Busy, "automatic deletion is paused: see 'eos health'")
    {
        Reason = ErrorReason.DeletionPaused,
    };

    /// <summary>Whether the node has yet to read the pause state.</summary>
    public bool IsStarting { private get; init; }

    /// <summary>The number of times the metadata store was restored.</summary>
    public ulong Restores { get; init; }

    /// <summary>Whether the administrator has yet to release deletion after the last restore.</summary>
    public bool IsAfterRestore { private get; init; }

    /// <summary>Whether the node has just started and has not received another node's time yet.</summary>
    public bool AwaitsOtherClocks { private get; init; }

    /// <summary>The nodes whose clocks have jumped, or differ from that of another node.</summary>
    public ImmutableArray<ClockRecord> WrongClocks { private get; init; } = [];

    /// <summary>Describes two clocks that disagree, or is null if all agree.</summary>
    public string? Disagreement =>
        WrongClocks.FirstOrDefault(clock => clock.DiffersFrom.Length > 0) is { } first
            ? $"the clocks of {first.Node} and {first.DiffersFrom} disagree"
            : null;

    /// <summary>Returns the cause that stops this kind of deletion, or null if it may proceed.</summary>
    public PauseCause? Check(DeletionKind kind) =>
        kind switch
        {
            DeletionKind.Exempt => null,
            _ when IsStarting => PauseCause.Starting,
            _ when IsAfterRestore => PauseCause.Restore,
            DeletionKind.Cleanup => null,
            _ => AwaitsOtherClocks || !WrongClocks.IsEmpty ? PauseCause.Clock : null,
        };

    public bool Allows(DeletionKind kind) => Check(kind) is null;

    /// <summary>Checks whether a service may run, according to its <see cref="DeletionAttribute"/>.</summary>
    public bool Allows(Type service) => Allows(DeletionAttribute.KindOf(service));

    /// <summary>Returns the time for age and retention checks, which is the epoch during a pause.</summary>
    public Instant ExpiryTime(Instant now) => Allows(DeletionKind.Expiry) ? now : Instant.Epoch;

    public DeletionPause WithWrongClock(ClockRecord clock) => this with { WrongClocks = WrongClocks.Add(clock) };

    /// <summary>Describes each clock that has jumped, and how to resume expiry.</summary>
    public IEnumerable<(string Text, string Advice)> DescribeJumps() =>
        from clock in WrongClocks
        where clock.Jump != 0
        select (
            $"the clock of {clock.Node} has jumped {Math.Abs(clock.Jump)} s {(clock.Jump > 0 ? "forward" : "back")}",
            clock.NeedsRelease
                ? "When the time is correct, run 'eos service release'."
                : "Set the clock back to resume expiry. If the new time is correct, run 'eos service release'."
        );
}
