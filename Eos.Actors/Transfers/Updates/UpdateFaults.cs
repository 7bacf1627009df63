using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Transfers;

/// <summary>
/// Collects the filesystems that fail the attempts of one update, so that the next attempt goes on without them. That
/// costs a whole copy, so conflicts, quota errors and brief outages do not count. Not thread-safe.
/// </summary>
internal sealed class UpdateFaults
{
    /// <summary>How long a filesystem may fail with errors that usually pass, such as a lost connection.</summary>
    public static readonly TimeSpan MaxOutage = TimeSpan.FromSeconds(3);

    private readonly Dictionary<FsId, Instant> _outagesBegan = [];
    private bool _lacksTakeover;

    /// <inheritdoc cref="OpenUpdate.Avoided"/>
    public ImmutableArray<FsId> Avoided { get; private set; } = [];

    /// <summary>The suffix for a filesystem's error that says why the update needs it, or empty.</summary>
    public string Explanation => _lacksTakeover ? $"; {OpenUpdate.NoTakeover}" : "";

    /// <summary>Records a failed attempt. Returns true if the next one is likely to get another filesystem.</summary>
    /// <param name="silence">How long the attempt has waited for the filesystem, which is part of its outage.</param>
    public bool Add(FsId fs, Errno why, Instant now, TimeSpan silence = default)
    {
        // An avoided filesystem gets an attempt only if no other can take over.
        _lacksTakeover |= Avoided.Contains(fs);
        if (Avoided.Contains(fs) || !(IsDiskFault(why) || IsLongOutage(fs, why, now, silence)))
            return false;

        Avoided = Avoided.Add(fs);
        return !_lacksTakeover;
    }

    /// <summary>
    /// Returns true if the gateway has refused to replace the avoided filesystems. The next attempt then uses them
    /// again, since they may have recovered, and otherwise fails with their own error.
    /// </summary>
    public bool StopAvoidingAfter(EosException refusal)
    {
        if (Avoided.IsEmpty || refusal.Reason != ErrorReason.NoTakeover)
            return false;

        Avoided = [];
        _lacksTakeover = true;
        return true;
    }

    private static bool IsDiskFault(Errno why) =>
        why is Errno.InputOutput or Errno.NoSpace or Errno.ReadOnly or Errno.NoDevice;

    private bool IsLongOutage(FsId fs, Errno why, Instant now, TimeSpan silence)
    {
        if (why is not (Errno.Communication or Errno.TimedOut or Errno.TryAgain))
            return false;

        _outagesBegan.TryAdd(fs, now);
        return silence >= MaxOutage || now - _outagesBegan[fs] >= MaxOutage;
    }
}
