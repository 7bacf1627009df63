using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>An online filesystem that holds a replica, with its load (0 to 1) and its number of open streams.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Holder(FsId Fs, string Geotag, double Load, uint Streams)
{
    /// <summary>Whether the filesystem's node is about to restart.</summary>
    internal bool IsAvoided { get; init; }

    internal bool IsSuspect { get; init; }
}

/// <summary>Chooses the filesystem to read a file from.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Access
{
    /// <summary>The number of streams on one filesystem that counts as much as a fully busy disk.</summary>
    private const double StreamsAtFullLoad = 100;

    /// <summary>
    /// The number of buckets that load is rounded to, so that readers do not all go to the disk that happened to be
    /// idle at the last report.
    /// </summary>
    private const double LoadBuckets = 5;

    /// <summary>Orders the holders: healthy first, then undrained, nearest, least loaded, and pseudo-random.</summary>
    public static ImmutableArray<FsId> Order(IEnumerable<Holder> holders, string geotag, ulong turn) =>
        [
            .. holders
                .OrderBy(h => (h.IsSuspect, h.IsAvoided))
                .ThenByDescending(h => Geotags.Common(geotag, h.Geotag))
                .ThenBy(h => (int)(LoadBuckets * (h.Load + h.Streams / StreamsAtFullLoad)))
                .ThenBy(h => DeterministicRandom.Mix(turn * 31 + h.Fs.Value))
                .Select(h => h.Fs),
        ];
}
