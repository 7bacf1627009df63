using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Limits and paces the retries of one commit or read, so that an application waits for a failover before it gets an
/// error. Not thread-safe.
/// </summary>
/// <param name="timeout">How long an outage is retried.</param>
internal sealed class TransferRetryPolicy(TimeSpan timeout)
{
    /// <summary>A timeout that outlasts the detection of a silent machine and the failover after it.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);

    private const int MaxAmbiguousErrors = 12;

    /// <summary>The mean of the longest delay. With jitter, no delay after an outage is much above a second.</summary>
    private const int MaxDelayMilliseconds = 680;

    private readonly HashSet<FsId> _failed = [];
    private readonly HashSet<FsId> _full = [];
    private Instant? _lastFailure;
    private TimeSpan _outageTime;
    private TimeSpan _conflictTime;
    private bool _hasMetConflict;
    private int _ambiguousErrors;
    private int _delays;

    /// <summary>How long conflicts with other writers are retried, or null for as long as an outage.</summary>
    public TimeSpan? ConflictTimeout { get; init; }

    /// <summary>The errno after a timeout, or null for that of the last attempt.</summary>
    public Errno? TimeoutErrno { get; init; }

    /// <summary>The filesystems that the client's other transfers avoid too, or null if there are no others.</summary>
    public SuspectFilesystems? Suspects { get; init; }

    public IClock Clock { get; init; } = BootClock.Instance;

    /// <summary>Waits for the given time.</summary>
    public required Func<TimeSpan, Task> Pause { get; init; }

    /// <summary>The seed of the jitter, or null for an arbitrary one.</summary>
    public int? Seed { get; init; }

    /// <summary>The filesystems that the next read or upload should avoid.</summary>
    public ImmutableArray<FsId> Excluded => [.. (Suspects?.Current ?? []).Union(_failed)];

    /// <summary>Waits before the next attempt, or throws if the error is permanent or its limit is reached.</summary>
    /// <param name="failure">An <see cref="EosException"/> or a <see cref="TransferFault"/>.</param>
    /// <param name="transferTime">How long the attempt has spent on sending its data.</param>
    /// <param name="explanation">The suffix for the text of a data server's error.</param>
    public Task DelayOrThrowAsync(Exception failure, TimeSpan transferTime = default, string explanation = "")
    {
        var fault = failure as TransferFault;
        var error = fault?.ToEosException(explanation) ?? (EosException)failure;
        var kind = fault is null ? RecordGatewayError(error.Why) : RecordFault(fault);
        var elapsed = MeasureAttempt();
        var isExhausted = kind switch
        {
            ErrorClass.Outage => (_outageTime += elapsed) > timeout,
            ErrorClass.Conflict => (_conflictTime += elapsed) > (ConflictTimeout ?? timeout),
            ErrorClass.Ambiguous => ++_ambiguousErrors > MaxAmbiguousErrors,
            ErrorClass.FullDisk => !_full.Add(fault!.Fs),
            _ => true,
        };
        if (isExhausted && kind is ErrorClass.Outage or ErrorClass.Conflict && TimeoutErrno is { } why)
            throw new EosException(why, error.Message);
        if (isExhausted)
            throw error;

        // Each open cancels the other writer's attempt, so after repeated conflicts one must let the other finish.
        var turn = kind == ErrorClass.Conflict && _hasMetConflict ? transferTime : TimeSpan.Zero;
        _hasMetConflict = kind == ErrorClass.Conflict;
        return Pause(NextDelay(turn));
    }

    private ErrorClass RecordFault(TransferFault fault)
    {
        if (fault.Why is Errno.Communication or Errno.TimedOut)
            Suspects?.Add(fault.Fs);
        if (fault.IsServerFault)
            _failed.Add(fault.Fs);
        return TransientErrors.ClassOf(fault.Why, isFromDataServer: true);
    }

    private ErrorClass RecordGatewayError(Errno why)
    {
        var kind = TransientErrors.ClassOf(why, isFromDataServer: false);
        if (!TransientErrors.MayLackFilesystems(why) || Excluded.IsEmpty)
            return kind;

        Suspects?.Clear();
        _failed.Clear();
        return kind == ErrorClass.Permanent ? ErrorClass.Ambiguous : kind;
    }

    /// <summary>
    /// Returns the time since the previous failure. One attempt never uses up the timeout, because it may have sent
    /// much data, or the process may have been suspended during it.
    /// </summary>
    private TimeSpan MeasureAttempt()
    {
        var now = Clock.Now;
        var elapsed = now - (_lastFailure ?? now);
        _lastFailure = now;
        return elapsed < timeout / 2 ? elapsed : timeout / 2;
    }

    /// <summary>Returns an exponential delay that begins at zero. Jitter keeps competing writers out of step.</summary>
    private TimeSpan NextDelay(TimeSpan extra)
    {
        var milliseconds = Math.Min(4 * ((1 << Math.Min(_delays, 8)) - 1), MaxDelayMilliseconds);
        var hash = unchecked((uint)((Seed ?? RuntimeHelpers.GetHashCode(this)) + _delays++) * 2_654_435_761u);
        return (TimeSpan.FromMilliseconds(milliseconds) + extra) * (0.5 + (hash / (double)uint.MaxValue));
    }
}
