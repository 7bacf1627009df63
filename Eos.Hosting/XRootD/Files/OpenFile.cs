using System.Globalization;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>A file that a client has open at the data port.</summary>
/// <param name="Path">As the client has asked for it here.</param>
internal sealed record OpenFile(ServedFile File, RootPath Path)
{
    private Reply? _back;

    public required OpenAttributes Attributes { get; init; }

    /// <summary>The client will not send all bytes again: it knows that some are here.</summary>
    public bool HasAnswer { get; set; }

    /// <summary>
    /// Tells the client why bytes are not stored. If that is because a further server of a new file was lost, the
    /// client begins again instead.
    /// </summary>
    /// <param name="names">The port for names; null: nobody has said.</param>
    public Reply Refuse(TransferRefusal refusal, (string Host, int Port)? names)
    {
        if (_back is null && refusal.Failed is not null && !HasAnswer)
            _back = SendBack(Path, File.Id, refusal, names);
        return _back ?? Reply.Error(refusal.Why, refusal.Text);
    }

    /// <summary>
    /// Sends the client of a new file to the port for names, where it opens the file once more: then it sends its bytes
    /// again. Null: it has not come from there, or changes a file that is there.
    /// </summary>
    public static Reply? SendBack(RootPath path, FileId file, TransferRefusal refusal, (string Host, int Port)? names)
    {
        // who is busy with what came before the connection broke can take the new file
        var lost = refusal.Why == Errno.Busy ? null : refusal.Failed;
        if (names is not { } place || (path.FirstOptions & OpenOptions.Fresh) == 0)
            return null;
        var query = path
            .Query.Remove(FstProtocol.CapabilityQuery)
            .Remove(RedirectKeys.Filesystem)
            .SetItem(RedirectKeys.Tried, place.Host)
            .SetItem(RedirectKeys.Refused, $"{path.Value(RedirectKeys.Refused)},{lost}")
            .SetItem(RedirectKeys.File, file.Value.ToString(CultureInfo.InvariantCulture));
        return Reply.Redirect(
            RootHost.Write(place.Host),
            place.Port,
            string.Join('&', query.Select(pair => $"{pair.Key}={pair.Value}"))
        );
    }
}
