namespace Eos.Kernel;

/// <summary>
/// Recognizes the errors that arrive without a reason: those of nodes up to 0.7, and the stored ones. This is the only
/// code that may decide by the text of an error. It has its own copies of the texts, because the released ones are
/// fixed.
/// </summary>
internal static class ReleasedErrors
{
    /// <summary>Returns the reason that a peer has sent, or else the one that its text stands for.</summary>
    public static ErrorReason ReasonOf(ErrorReason sent, Errno why, string text)
    {
        if (sent != ErrorReason.None)
            return sent;

        return why switch
        {
            Errno.Exists when Is("an earlier attempt has stored the file") => ErrorReason.AlreadyStored,
            Errno.NoEntry when Is("the bucket has changed") => ErrorReason.BucketChanged,
            Errno.TryAgain when Has("has too many waiting requests") => ErrorReason.DiskBusy,
            Errno.Invalid when Has("checksum mismatch: adler32") => ErrorReason.Adler32Mismatch,
            Errno.Stale when text.StartsWith("its tree ", StringComparison.Ordinal) => ErrorReason.TreeChanged,
            Errno.Busy when Is("automatic deletion is paused: see 'eos health'") => ErrorReason.DeletionPaused,
            Errno.Busy when Has("locked by a WebDAV client") => ErrorReason.WebDavLock,
            Errno.KeyExpired when Is("the ticket has expired") => ErrorReason.TicketOutdated,
            Errno.NotPermitted when Is("the ticket was issued to another caller") => ErrorReason.TicketOutdated,
            Errno.NotPermitted when EndsWith("but states another protocol") => ErrorReason.TicketOutdated,
            Errno.NotPermitted when Has(": could then also be read by ") => ErrorReason.NewReaders,
            Errno.AccessDenied => text switch
            {
                "this instance serves nobody without a login" => ErrorReason.AnonymousCaller,
                "the user or the password is wrong" => ErrorReason.WrongPassword,
                "the login has ended: log in again, or run 'eos console' for a new link" => ErrorReason.SessionEnded,
                "this credential, or one that it was made with, is revoked" => ErrorReason.Revoked,
                "the user is disabled or removed" => ErrorReason.UserDisabled,
                _ => ErrorReason.None,
            },
            _ when EndsWith("; no other disk can take over") => ErrorReason.NoTakeover,
            _ => ErrorReason.None,
        };

        bool Has(string part) => text.Contains(part, StringComparison.Ordinal);

        bool EndsWith(string end) => text.EndsWith(end, StringComparison.Ordinal);

        // A gateway puts the path before a directory's message.
        bool Is(string message) => text == message || EndsWith($": {message}");
    }
}
