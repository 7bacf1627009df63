using System.ComponentModel;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>The progress of a filesystem's drain, which the master stores in the filesystem's settings.</summary>
/// <param name="State">One of nodrain, prepare, waiting, draining, stalling, expired, failed or drained.</param>
/// <param name="Started">The start time, or the epoch if the drain has not started.</param>
/// <param name="Total">The number of files at the start of the drain.</param>
/// <param name="Failed">The number of files that could not be moved when the drain gave up.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DrainStatus(string State, Instant Started, ulong Total, ulong Failed)
{
    internal const string StateKey = "local.drain",
        StartedKey = "local.drain.started",
        TotalKey = "local.drain.total",
        FailedKey = "local.drain.failed";

    /// <summary>The key that, if set, causes the filesystem to be removed once it is drained.</summary>
    internal const string RetiresKey = "local.drain.retires";

    /// <summary>The usual value of <see cref="RetiresKey"/>.</summary>
    internal const string Retired = "1";

    /// <summary>The value of <see cref="RetiresKey"/> if a new disk takes the place of the filesystem.</summary>
    internal const string Replaced = "replaced";

    internal const string NoDrain = "nodrain",
        Prepare = "prepare",
        Waiting = "waiting",
        Draining = "draining",
        Stalling = "stalling",
        Expired = "expired",
        HasFailed = "failed",
        Drained = "drained";

    internal static readonly string[] Keys = [StateKey, StartedKey, TotalKey, FailedKey, RetiresKey];

    /// <summary>Whether the drain is currently moving files.</summary>
    public bool IsRunning => State is Draining or Stalling;

    public static DrainStatus Of(FsConfiguration keys)
    {
        var isAsked = keys.Status is FstProtocol.ConfigStatus.Drain or FstProtocol.ConfigStatus.DrainDead;
        var unbegun = isAsked ? Prepare : NoDrain;
        var state = keys[StateKey] is { Length: > 0 } stored ? stored : unbegun;
        return new DrainStatus(
            state,
            new Instant((long)NumberOf(keys[StartedKey])),
            NumberOf(keys[TotalKey]),
            NumberOf(keys[FailedKey])
        );
    }

    /// <summary>Returns the number of files left. For an offline disk, the count is from its last report.</summary>
    public ulong FilesLeft(FstProtocol.FsUsage usage) => State is NoDrain or Drained ? 0 : usage.Replicas;

    /// <summary>Returns the progress of the drain, in percent.</summary>
    public ulong Progress(FstProtocol.FsUsage usage)
    {
        if (State == Drained)
            return 100;
        return Total == 0 ? 0 : Math.Min(99, 100 * (Total - Math.Min(Total, usage.Replicas)) / Total);
    }

    /// <summary>Returns the least time until the drain expires, or null if it cannot expire.</summary>
    public TimeSpan? TimeLeft(FsConfiguration keys, Instant now)
    {
        var period = SecondsOf(keys, "drainperiod");
        return IsRunning && period > TimeSpan.Zero ? period - (now - Started) : null;
    }

    /// <summary>Returns a duration setting of the filesystem, or the default if it is not set.</summary>
    internal static TimeSpan SecondsOf(FsConfiguration keys, string key) =>
        TimeSpan.FromSeconds(
            Math.Min(NumberOf(keys[key] is { Length: > 0 } set ? set : SpaceDefaults.All[key]), int.MaxValue)
        );

    private static ulong NumberOf(string text) => Digits.Parse<ulong>(text) ?? 0;
}
