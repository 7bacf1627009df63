using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Keeps the kernel's cached pages of a file through this mount's own updates.</summary>
/// <remarks>
/// The kernel drops the pages whenever it sees another modification time, which is how open files show the changes of
/// other clients. Own writes have passed through those pages. So while they are the only changes, the kernel is shown
/// the time that it already has, and only <c>stat</c> gets the real one. The kernel cannot cache attributes meanwhile.
/// </remarks>
internal sealed class PageCache
{
    /// <summary>
    /// After an own write, the pages are kept for this many attribute requests, plus one per KiB of the file. More
    /// would cost far more than fetching the file again.
    /// </summary>
    private const long MinRequests = 4096;

    /// <summary>The modification time last shown to the kernel, or null if the file has changed otherwise.</summary>
    private Instant? _kernelTime;
    private long _requestsLeft;

    /// <summary>The result of an own update that the server has not reported yet, or null.</summary>
    private Entry? _expected;
    private bool _isCommitted;

    /// <summary>Whether the kernel has read any data, so that there are pages worth keeping.</summary>
    public bool HasPages { get; set; }

    /// <summary>The time until which the kernel would have cached the last attributes.</summary>
    public Instant AttributesExpireAt { get; set; }

    /// <summary>Returns the time to show to the kernel instead of the real one, or null to show the real one.</summary>
    public Instant? MaskFor(Instant modified) => _requestsLeft > 0 && _kernelTime != modified ? _kernelTime : null;

    public void OnAttributesSent(FuseAttributes attributes)
    {
        if (attributes.KernelModified is null)
            _kernelTime = attributes.Times.Modified;
        else
            _requestsLeft--;
    }

    public void OnOwnWrite(long fileSize) => _requestsLeft = HasPages ? MinRequests + (fileSize >> 10) : 0;

    /// <summary>Shows the kernel the real attributes from now on.</summary>
    public void Reset()
    {
        _kernelTime = null;
        _requestsLeft = 0;
        _expected = null;
    }

    /// <summary>Announces the result of an update that has only this mount's changes.</summary>
    /// <param name="isCommitted">Whether the update has succeeded, so that the entry has the new checksum.</param>
    public void Expect(Entry result, bool isCommitted)
    {
        _expected = HasPages ? result : null;
        _isCommitted = isCommitted;
    }

    /// <summary>Records a new version of the file. Returns whether it is the result of an own update.</summary>
    public bool OnChanged(Entry entry)
    {
        var isOwn =
            _expected is { } own
            && (own.Id, own.Size, own.OtherLinks) == (entry.Id, entry.Size, entry.OtherLinks)
            && (own.Attributes.Mode, own.Attributes.Owner) == (entry.Attributes.Mode, entry.Attributes.Owner)
            && own.Attributes.Times.Modified == entry.Attributes.Times.Modified
            && (!_isCommitted || own.Checksum == entry.Checksum);
        if (!isOwn)
            Reset();
        else if (_isCommitted)
            _expected = null;
        return isOwn;
    }
}
