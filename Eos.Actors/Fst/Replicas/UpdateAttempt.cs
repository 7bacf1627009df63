using Eos.Api;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Identifies an update whose commit was sent, so that its outcome can be found in a later version.</summary>
/// <param name="Generation">The generation that the update creates, or 0 if it is not known.</param>
internal sealed record UpdateAttempt(FileId File, uint Generation, OpenId Open)
{
    /// <summary>The error for an unknown outcome, if a repetition could cut off the data of others.</summary>
    public const string UnknownResize =
        "cannot determine whether the new length was stored, because other writers have changed the file since";

    public static UpdateAttempt Of(Capability update) => new(update.File, update.Generation, update.Open);

    /// <summary>Checks whether the update was committed. Its open must have ended.</summary>
    /// <returns>Null if too many updates have followed to tell.</returns>
    public bool? WasCommitted(FileRecord file) =>
        AppendMarks.Contains(file.Appends, AppendMarks.Of(Open))
            ? true
            : WasCommitted(file.Id, file.Content.Generation, file.Open, file.RecentUpdates);

    /// <summary>Checks whether the update was committed before a later one was opened.</summary>
    /// <returns>Null if too many updates have followed to tell.</returns>
    public bool? WasCommittedBefore(Capability later) =>
        later.Updates is { } basis ? WasCommitted(later.File, later.Generation - 1, basis, later.RecentUpdates) : null;

    private bool? WasCommitted(FileId file, uint generation, OpenId open, string recent)
    {
        if (open == Open || RecentUpdates.Contains(recent, Open))
            return true;

        // Another open at the same generation proves nothing, because a conversion may have followed the update.
        var isCovered = Generation > 0 && (long)generation - Generation < RecentUpdates.Count(recent);
        return file == File && isCovered ? false : null;
    }
}
