using Eos.Kernel;
using static Eos.Api.HoldProtocol;

namespace Eos.Mount;

/// <summary>Tracks the sizes up to which an open file may grow, and up to which its writes may be buffered.</summary>
internal sealed class FileQuota(OpenFile file)
{
    /// <summary>The max time until a quota node accounts for a commit.</summary>
    private static readonly TimeSpan Lag = TimeSpan.FromSeconds(2);

    /// <inheritdoc cref="FileHeld.KeepsVersions"/>
    private bool _keepsVersions;

    /// <inheritdoc cref="FileHeld.MaxSize"/>
    public ulong? MaxSize { get; set; }

    /// <inheritdoc cref="FileHeld.Granted"/>
    public ulong? Granted { get; set; }

    /// <summary>The time of the last commit, or null if the quota node is known to have accounted for it.</summary>
    public Instant? CommittedAt { get; set; }

    /// <summary>The time until the quota node has accounted for the last commit, or null if it has.</summary>
    public TimeSpan? RemainingLag => Lag - (BootClock.Instance.Now - CommittedAt) is { Ticks: > 0 } rest ? rest : null;

    /// <summary>Checks whether a file length, with the data that will become a version, exceeds a limit.</summary>
    public bool Exceeds(long length, ulong? limit) =>
        (ulong)length + (_keepsVersions && file.Changes?.RetainedLength == 0 ? file.Node.Stored.Size : 0) > limit;

    /// <param name="held">The response to a request for a delegation, or null if it has failed.</param>
    public void Update(FileHeld? held)
    {
        MaxSize = RemainingLag is not null && held?.MaxSize > MaxSize ? MaxSize : held?.MaxSize;
        _keepsVersions = held is { KeepsVersions: true };
        Granted = file.Changes is not null && Granted > held?.Granted ? Granted : held?.Granted;
    }
}
