using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Defines the directory messages that set times and locks, exchange names, and open entries.</summary>
internal static partial class PosixProtocol
{
    /// <summary>Sets the times of a file, or of the directory if the name is empty. Null keeps a time.</summary>
    [Message("dir.set-times")]
    public sealed partial record SetTimes(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] Instant? Accessed,
        [Field(5)] Instant? Modified
    ) : IOwnershipCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => TimeRules.Set(directory, this, facts);
    }

    /// <inheritdoc cref="MountProtocol.HoldLocks"/>
    /// <param name="File">The expected file. ESTALE if another file has the name.</param>
    [Message("dir.set-locks")]
    public sealed partial record SetLocks(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] FileId File,
        [Field(5)] LockClaim Claim
    ) : IFileCommand
    {
        /// <summary>Whether the command only recalls the lock delegations of other mounts.</summary>
        [Field(6)]
        public bool IsRecall { get; init; }

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            IsRecall
                ? RangeLockRules.Recall(directory, this, facts)
                : RangeLockRules.Set(directory, this, facts, (file, mounts) =>
                    OpenStateRules.FenceWriters(directory, this, file, mounts, facts)
                );
    }

    [Message("dir.exchange")]
    public sealed partial record Exchange(
        DirectoryId Directory,
        Call Call,
        [Field(3)] string One,
        [Field(4)] string Other
    ) : ICommand
    {
        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) =>
            [One, Other, HiddenNames.VersionsOf(One), HiddenNames.VersionsOf(Other)];

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => EntryRules.Exchange(directory, this, facts);
    }

    /// <inheritdoc cref="TeamDirectory.Open"/>
    /// <param name="Team">The gid of the team in whose directory the entry is, or null.</param>
    [Message("dir.open-entry")]
    public sealed partial record OpenEntry(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] uint? Team,
        [Field(5)] bool OpensPrivate
    ) : IOwnershipCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => TeamDirectory.Open(directory, this, facts);
    }

    [Message("dir.e.exchanged")]
    public sealed partial record Exchanged(Stamp Stamp, [Field(2)] string One, [Field(3)] string Other) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithExchanged(this);

        Touched IEvent.TouchedIn(DirectoryState before) => new() { Names = [One, Other] };
    }

    [Message("dir.e.times-set")]
    public sealed partial record TimesSet(
        Stamp Stamp,
        [Field(2)] string Name,
        [Field(3)] Instant? Accessed,
        [Field(4)] Instant? Modified
    ) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => TimeRules.Apply(directory, this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.FileOrSelf(Name);
    }

    /// <param name="Locks">All locks on the file, in the format of the lock attribute.</param>
    [Message("dir.e.locks-set")]
    public sealed partial record LocksSet(Stamp Stamp, [Field(2)] string Name, [Field(3)] string Locks) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => RangeLockRules.Apply(directory, this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    public static readonly Shape<KeyValuePair<string, Instant>> LockedCodec = new(
        "locked-name",
        (v, w) =>
        {
            w.Text(1, v.Key);
            w.At(2, v.Value);
        },
        r => KeyValuePair.Create(r.Text(1), r.At(2))
    );
}
