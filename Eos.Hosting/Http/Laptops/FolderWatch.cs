using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>
/// Waits until a client has finished with a folder. The client stores a folder's ETag only when everything below it has
/// succeeded. So the ETag stays fixed, and the watch ends when the client has skipped the folder in successive syncs.
/// </summary>
/// <param name="Path">
/// A home, team or share, a folder that groups them, or the folder in one that the client syncs on its own.
/// </param>
internal sealed record FolderWatch(string Path)
{
    /// <summary>A sync that is cut between two listings looks like a skip, so one is not enough.</summary>
    private const int QuietSyncs = 3;

    /// <summary>The folder's ETag while it is watched.</summary>
    public string Tag { get; init; } = DeviceState.NewSalt();

    public int SyncsLeft { get; init; } = QuietSyncs;

    /// <summary>Whether the current sync has listed the folder's parent, but not the folder.</summary>
    public bool IsSkipped { get; init; }

    /// <summary>Whether a hold also stores the changes of open files as private copies.</summary>
    public bool HoldsChanges { get; init; }

    /// <summary>Null for a hold, during which the device's new files are stored private.</summary>
    public FolderRecovery? Recovery { get; init; }

    /// <summary>Returns the watch after the client has listed the folder, and so has not finished with it.</summary>
    public FolderWatch Restart() => this with { SyncsLeft = QuietSyncs, IsSkipped = false };

    /// <summary>Returns a watch that makes the client list the folder once more.</summary>
    public FolderWatch Renew() => Restart() with { Tag = DeviceState.NewSalt() };
}

/// <summary>
/// Protects the files that a client has yet to upload after a restore. It keeps a file that a listing lacks only in a
/// sync with a new data fingerprint, so the folder is listed only in such syncs.
/// </summary>
/// <param name="Since">The time at which the recovery began, in Unix seconds.</param>
internal sealed record FolderRecovery(long Since)
{
    private const long MaxPauseSeconds = 3600;

    /// <summary>The time of the last listing, in Unix seconds.</summary>
    public long ListedAt { get; init; } = Since;

    /// <summary>Whether the folder existed at that time.</summary>
    public bool Existed { get; init; }

    /// <summary>Whether the next sync gets a new fingerprint.</summary>
    public bool IsDue { get; init; }

    /// <summary>
    /// Checks whether to try again. The pauses grow, because a sync with a new fingerprint also brings back what others
    /// have just deleted.
    /// </summary>
    public bool MayRetry(Instant now, bool exists) =>
        exists != Existed || now.Seconds - ListedAt >= Math.Min(MaxPauseSeconds, (ListedAt - Since) / 2);
}
