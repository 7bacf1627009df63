using System.ComponentModel;
using System.Globalization;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>How far the drain of a filesystem is. The master keeps it among the keys of the filesystem.</summary>
/// <param name="State">
/// `nodrain`, `prepare`, `waiting`, `draining`, `stalling`, `expired`, `failed` or `drained`.
/// </param>
/// <param name="Started">The epoch: it has not begun.</param>
/// <param name="Total">Files at its beginning.</param>
/// <param name="Failed">Files that could not be moved when it gave up.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DrainStatus(string State, Instant Started, ulong Total, ulong Failed)
{
    internal const string StateKey = "local.drain",
        StartedKey = "local.drain.started",
        TotalKey = "local.drain.total",
        FailedKey = "local.drain.failed";

    /// <summary>Set: the filesystem is removed when it is drained.</summary>
    internal const string RetiresKey = "local.drain.retires";

    internal const string NoDrain = "nodrain",
        Prepare = "prepare",
        Waiting = "waiting",
        Draining = "draining",
        Stalling = "stalling",
        Expired = "expired",
        HasFailed = "failed",
        Drained = "drained";

    internal static readonly string[] Keys = [StateKey, StartedKey, TotalKey, FailedKey, RetiresKey];

    /// <summary>Files are being moved.</summary>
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

    /// <summary>Files that are still there. A disk that does not report has those of its last report.</summary>
    public ulong FilesLeft(FstProtocol.FsUsage usage) => State is NoDrain or Drained ? 0 : usage.Replicas;

    /// <summary>In per cent.</summary>
    public ulong Progress(FstProtocol.FsUsage usage)
    {
        if (State == Drained)
            return 100;
        return Total == 0 ? 0 : Math.Min(99, 100 * (Total - Math.Min(Total, usage.Replicas)) / Total);
    }

    /// <summary>Until the drain expires; null: it does not run, or has no end.</summary>
    public TimeSpan? TimeLeft(FsConfiguration keys, Instant now)
    {
        var period = SecondsOf(keys, "drainperiod");
        return IsRunning && period > TimeSpan.Zero ? period - (now - Started) : null;
    }

    /// <summary>A period of the filesystem, else the default.</summary>
    internal static TimeSpan SecondsOf(FsConfiguration keys, string key) =>
        TimeSpan.FromSeconds(
            Math.Min(NumberOf(keys[key] is { Length: > 0 } set ? set : SpaceDefaults.All[key]), int.MaxValue)
        );

    private static ulong NumberOf(string text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
