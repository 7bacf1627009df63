using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Hands the data of a draft to the upload or update that commits it on the same disk. That transfer still receives
/// every byte, but only compares those that it has taken over. Thread-safe.
/// </summary>
internal sealed class DraftOffers(FolderDisk disk)
{
    public const int DefaultCopiedBytes = 1 << 20;

    private readonly ConcurrentDictionary<OpenId, Offer> _offers = new();

    /// <summary>The size up to which data is copied, because it is not worth a segment.</summary>
    public long CopiedBytes { get; set; } = DefaultCopiedBytes;

    /// <summary>Offers a file to an open. Once the result is disposed, which may block, no link is made.</summary>
    /// <param name="start">The offset from which the file has all the contents that the open will commit.</param>
    public IDisposable Add(OpenId open, string path, long start) =>
        _offers[open] = new Offer(path, start, () => _offers.TryRemove(open, out _));

    /// <summary>Appends the data that is offered to the open, if any, to a file of the given length.</summary>
    /// <param name="handle">The open file, which is replaced by the handle with which to go on writing.</param>
    public bool TryTake(OpenId open, string path, long length, ref IVolumeFile handle)
    {
        if (!_offers.TryGetValue(open, out var offer) || offer.Start != length)
            return false;

        lock (offer.Lock)
        {
            if (!_offers.TryRemove(open, out _) || !disk.Segments.TryAttach(path, offer.Path, length, ref handle))
                return false;
        }
        disk.Volume.SyncFolder(Path.GetDirectoryName(path)!);
        return true;
    }

    private sealed record Offer(string Path, long Start, Action Withdraw) : IDisposable
    {
        public Lock Lock { get; } = new();

        public void Dispose()
        {
            lock (Lock)
                Withdraw();
        }
    }
}
