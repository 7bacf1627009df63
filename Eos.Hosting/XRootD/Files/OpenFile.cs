using System.Globalization;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>A file that a client has open at the data port.</summary>
/// <param name="Path">The path and query of the client's open request.</param>
internal sealed record OpenFile(ServedFile File, RootPath Path)
{
    private Reply? _restartRedirect;

    public required OpenAttributes Attributes { get; init; }

    /// <summary>Whether a write has been acknowledged, so that the client will not resend all data.</summary>
    public bool HasAcknowledgedWrite { get; set; }

    /// <summary>
    /// Returns the reply to a failed write. If another server that stores a new file has failed, the reply is instead a
    /// redirect that restarts the upload.
    /// </summary>
    /// <param name="names">The endpoint of the namespace port, or null if unknown.</param>
    public Reply CreateFailureReply(TransferRefusal refusal, (string Host, int Port)? names)
    {
        if (_restartRedirect is null && refusal.Failed is not null && !HasAcknowledgedWrite)
            _restartRedirect = RedirectToRestart(Path, File.Id, refusal, names);
        return _restartRedirect ?? Reply.Error(refusal.Why, refusal.Text);
    }

    /// <summary>
    /// Redirects the writer of a new file to the namespace port, where it reopens the file and resends its data.
    /// Returns null if the client did not come from that port, or is updating an existing file.
    /// </summary>
    public static Reply? RedirectToRestart(
        RootPath path,
        FileId file,
        TransferRefusal refusal,
        (string Host, int Port)? names
    )
    {
        // A filesystem that is only busy with writes from before the disconnect can take the new file.
        var lost = refusal.Why == Errno.Busy ? null : refusal.Failed;
        if (names is not { } place || (path.OriginalOptions & OpenOptions.Fresh) == 0)
            return null;
        var query = path
            .Query.Remove(FstProtocol.CapabilityQuery)
            .Remove(RedirectKeys.Filesystem)
            .SetItem(RedirectKeys.Tried, place.Host)
            .SetItem(RedirectKeys.Refused, $"{path.Value(RedirectKeys.Refused)},{lost}")
            .SetItem(RedirectKeys.File, file.Value.ToString(CultureInfo.InvariantCulture));
        return Reply.Redirect(
            RootHost.Format(place.Host),
            place.Port,
            string.Join('&', query.Select(pair => $"{pair.Key}={pair.Value}"))
        );
    }
}
