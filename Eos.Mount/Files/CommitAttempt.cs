using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Describes a commit that was sent and may have succeeded. The next open for an update tells.</summary>
/// <param name="Offset">The size of the file before an update.</param>
/// <param name="Mark">The id that distinguishes this attempt in the file; see <see cref="AppendMarks"/>.</param>
/// <param name="Upload">The id of the uploaded file, or 0 if the commit was an in-place update.</param>
internal sealed record CommitAttempt(long Offset, ulong Mark, FileId Upload)
{
    /// <summary>The updated file.</summary>
    public FileId File { get; init; }

    /// <inheritdoc cref="UpdateAttempt.Generation"/>
    public uint Generation { get; init; }

    /// <inheritdoc cref="Redirect.MarksMount"/>
    public bool MarksMount { get; init; }

    /// <summary>
    /// Whether the update was rejected or not sent completely. Its mark is still looked for, because a server of an
    /// older release may reject an update that it has committed.
    /// </summary>
    public bool HasFailed { get; init; }

    public static CommitAttempt OfUpdate(Redirect update) =>
        new((long)update.Size, AppendMarks.Of(update.Open), default)
        {
            File = update.File,
            Generation = SignedCapability.Peek(update.Capability)?.Generation ?? 0,
            MarksMount = update.MarksMount,
        };

    /// <summary>Checks whether this update, which only appends, was committed before the next was opened.</summary>
    /// <param name="mount">The id of the mount, or null if it has no ticket.</param>
    /// <exception cref="EosException">EIO if the outcome is unknown.</exception>
    public bool WasAppended(Redirect next, ulong? mount) =>
        AppendMarks.IsStored(next.Appends, (ulong)Offset, Mark, mount)
        ?? FalseIfFailed("cannot determine whether the append was stored, because too many other appends followed");

    /// <summary>Checks the same for any other update. One that only writes is repeated if that is unknown.</summary>
    /// <param name="mayCut">Whether the update truncates the file.</param>
    /// <exception cref="EosException">EIO if the outcome of a truncation is unknown.</exception>
    public bool WasWritten(Redirect next, ulong? mount, bool mayCut)
    {
        if (AppendMarks.Contains(next.Appends, Mark))
            return true;
        if (MarksMount && next.MarksMount && mount is { } id && AppendMarks.Covers(next.Appends, id))
            return false;

        // Without the mount's mark, only the file's latest update is known.
        var later = SignedCapability.Peek(next.Capability);
        if (later?.Updates is { } latest && AppendMarks.Of(latest) == Mark)
            return true;
        var isUnchanged = later?.File == File && later.Generation <= Generation;
        return !isUnchanged && mayCut && FalseIfFailed(UpdateAttempt.UnknownResize);
    }

    private bool FalseIfFailed(string error) => HasFailed ? false : throw new EosException(Errno.InputOutput, error);
}
