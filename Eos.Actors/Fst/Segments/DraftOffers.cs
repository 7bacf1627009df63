using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Hands the data of a draft, or its copy, to the upload or update that commits it on the same disk. That transfer
/// still writes every byte, but only compares those that it has taken over. Thread-safe.
/// </summary>
internal sealed class DraftOffers(FolderDisk disk)
{
    public const int DefaultCopiedBytes = 1 << 20;

    private readonly ConcurrentDictionary<OpenId, Offer> _offers = new();

    /// <summary>The size up to which data is copied, because it is not worth a segment.</summary>
    public long CopiedBytes { get; set; } = DefaultCopiedBytes;

    public DraftCopies Copies { get; } = new(disk);

    /// <summary>Offers a file to an open. Once the result is disposed, which may block, no link is made.</summary>
    /// <param name="start">The offset from which the file has all the contents that the open will commit.</param>
    public IDisposable Add(OpenId open, string path, long start) =>
        _offers[open] = new Offer(path, start, () => _offers.TryRemove(open, out _));

    /// <summary>Opens the data that is offered to an open, or else offers it a copy, which ends with that.</summary>
    /// <returns>Null if the disk has neither.</returns>
    public OfferedData? Open(OpenId open, OpId copyId, long start)
    {
        if (_offers.TryGetValue(open, out var own))
            return Open(own.Path, own.Start, () => { });
        if (Copies.Take(copyId) is not { } copy)
            return null;

        var offer = Add(open, copy.Path, start);
        return Open(copy.Path, start, () =>
        {
            offer.Dispose();
            copy.Discard();
        });
    }

    /// <summary>Appends the data that is offered to the open, if any, to a file of the given length.</summary>
    /// <param name="handle">The open file, which is replaced by the handle with which to go on writing.</param>
    public bool TryTake(OpenId open, string path, long length, ref IVolumeFile handle)
    {
        if (!_offers.TryGetValue(open, out var offer) || offer.Start != length)
            return false;

        lock (offer.Lock)
        {
            if (offer.HasEnded)
                return false;
            offer.HasEnded = true;
            if (!disk.Segments.TryAttach(path, offer.Path, length, ref handle))
                return false;
        }

        // The name of a temporary file becomes durable together with its record.
        if (!path.EndsWith(FolderPaths.PartSuffix, StringComparison.Ordinal))
            disk.Volume.SyncFolder(Path.GetDirectoryName(path)!);
        return true;
    }

    private OfferedData Open(string path, long start, Action release)
    {
        try
        {
            return new(disk.Volume.Open(path, FileMode.Open, FileAccess.Read), start, release);
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            release();
            throw OfferedData.Unusable(failure);
        }
    }

    private sealed record Offer(string Path, long Start, Action Withdraw) : IDisposable
    {
        public Lock Lock { get; } = new();

        /// <summary>Whether the data was taken or withdrawn, so that no further link may be made.</summary>
        public bool HasEnded { get; set; }

        public void Dispose()
        {
            lock (Lock)
                HasEnded = true;
            Withdraw();
        }
    }
}
