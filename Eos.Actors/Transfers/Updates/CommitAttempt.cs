using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Transfers;

/// <summary>
/// Describes a commit that was sent and may have succeeded. The next open for an update tells: by the file's
/// <see cref="AppendMarks"/> if the writer is a mount, and otherwise by its <see cref="RecentUpdates"/>.
/// </summary>
/// <param name="Offset">The size of the file before an update.</param>
/// <param name="Mark">The id that distinguishes this attempt in the file; see <see cref="AppendMarks"/>.</param>
/// <param name="Upload">The id of the uploaded file, or 0 if the commit was an in-place update.</param>
internal sealed record CommitAttempt(long Offset, ulong Mark, FileId Upload)
{
    /// <summary>The updated file.</summary>
    public FileId File { get; init; }

    /// <inheritdoc cref="UpdateAttempt.Generation"/>
    public uint Generation { get; init; }

    /// <summary>The open of an update, or null if it is from a mount's journal, which has only the mark.</summary>
    [NotEncoded]
    public OpenId? Open { get; init; }

    /// <inheritdoc cref="Redirect.MarksMount"/>
    public bool MarksMount { get; init; }

    /// <summary>
    /// Whether the update was rejected or not sent completely. Its mark is still looked for, because a server of an
    /// older release may reject an update that it has committed.
    /// </summary>
    public bool HasFailed { get; init; }

    public static CommitAttempt Of(OpenedAttempt opened)
    {
        var capability = opened.Capability;
        if (!opened.IsUpdate)
            return new(0, 0, capability.File);

        return new((long)(capability.Content.Size ?? 0), AppendMarks.Of(capability.Open), default)
        {
            File = capability.File,
            Generation = capability.Generation,
            Open = capability.Open,
            MarksMount = opened.MarksMount,
        };
    }

    /// <summary>Checks whether a later open proves that this attempt was committed.</summary>
    public bool IsRecordedIn(OpenedAttempt next)
    {
        if (next.Capability.Updates is not { } latest)
            return false;
        if (Upload != default)
            return Upload == next.Capability.File;
        if (AppendMarks.Contains(next.Appends, Mark))
            return true;
        return Open is null ? AppendMarks.Of(latest) == Mark : FindInRecentUpdates(next) == true;
    }

    /// <summary>Checks whether this attempt was committed before the next one was opened.</summary>
    /// <returns>Null if too many updates have followed to tell.</returns>
    public bool? WasCommittedBefore(OpenedAttempt next, UpdateKind kind)
    {
        if (IsRecordedIn(next))
            return true;
        if (Upload != default || !next.IsUpdate)
            return false;
        if (kind == UpdateKind.Append)
            return AppendMarks.IsStored(next.Appends, (ulong)Offset, Mark, next.Mount);
        if (MarksMount && next.MarksMount && next.Mount is { } mount && AppendMarks.Covers(next.Appends, mount))
            return false;

        var isUnchanged = next.Capability.File == File && next.Capability.Generation <= Generation;
        return isUnchanged ? false : FindInRecentUpdates(next);
    }

    private bool? FindInRecentUpdates(OpenedAttempt next) =>
        Open is { } open ? new UpdateAttempt(File, Generation, open).WasCommittedBefore(next.Capability) : null;
}
