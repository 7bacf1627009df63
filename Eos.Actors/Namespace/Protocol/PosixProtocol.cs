using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.DirectoryStore;
using static Eos.Namespace.DirectoryWire;

namespace Eos.Namespace;

/// <summary>Defines the directory messages that set times and locks, exchange names, and open entries.</summary>
internal static class PosixProtocol
{
    /// <summary>Sets the times of a file, or of the directory if the name is empty. Null keeps a time.</summary>
    public sealed record SetTimes(DirectoryId Directory, Call Call, string Name, Instant? Accessed, Instant? Modified)
        : IOwnershipCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => TimeRules.Set(directory, this, facts);
    }

    /// <inheritdoc cref="MountProtocol.HoldLocks"/>
    /// <param name="File">The expected file. ESTALE if another file has the name.</param>
    public sealed record SetLocks(DirectoryId Directory, Call Call, string Name, FileId File, LockClaim Claim)
        : IFileCommand
    {
        /// <summary>Whether the command only recalls the lock delegations of other mounts.</summary>
        public bool IsRecall { get; init; }

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            IsRecall
                ? RangeLockRules.Recall(directory, this, facts)
                : RangeLockRules.Set(directory, this, facts, (file, mounts) =>
                    OpenStateRules.FenceWriters(directory, this, file, mounts, facts)
                );
    }

    public sealed record Exchange(DirectoryId Directory, Call Call, string One, string Other) : ICommand
    {
        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) =>
            [One, Other, HiddenNames.VersionsOf(One), HiddenNames.VersionsOf(Other)];

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => EntryRules.Exchange(directory, this, facts);
    }

    /// <inheritdoc cref="TeamDirectory.Open"/>
    /// <param name="Team">The gid of the team in whose directory the entry is, or null.</param>
    public sealed record OpenEntry(DirectoryId Directory, Call Call, string Name, uint? Team, bool OpensPrivate)
        : IOwnershipCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => TeamDirectory.Open(directory, this, facts);
    }

    public sealed record Exchanged(Stamp Stamp, string One, string Other) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithExchanged(this);

        Touched IEvent.TouchedIn(DirectoryState before) => new() { Names = [One, Other] };
    }

    public sealed record TimesSet(Stamp Stamp, string Name, Instant? Accessed, Instant? Modified) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => TimeRules.Apply(directory, this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.FileOrSelf(Name);
    }

    /// <param name="Locks">All locks on the file, in the format of the lock attribute.</param>
    public sealed record LocksSet(Stamp Stamp, string Name, string Locks) : IDoneEvent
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

    public static IEnumerable<Manifest> Manifests =>
        [
            Command<SetTimes>(
                "dir.set-times",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.Optional(4, (ulong?)m.Accessed?.Nanoseconds);
                    w.Optional(5, (ulong?)m.Modified?.Nanoseconds);
                },
                r => new SetTimes(To(r), CallOf(r), r.Text(3), MountProtocol.TimeOf(r, 4), MountProtocol.TimeOf(r, 5))
            ),
            Command<SetLocks>(
                "dir.set-locks",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.UInt(4, m.File.Value);
                    w.Part(5, LockClaim.Codec, m.Claim);
                    w.Flag(6, m.IsRecall);
                },
                r => new SetLocks(To(r), CallOf(r), r.Text(3), new FileId(r.UInt(4)), r.Part(5, LockClaim.Codec))
                {
                    IsRecall = r.Flag(6),
                }
            ),
            Command<Exchange>(
                "dir.exchange",
                (m, w) =>
                {
                    w.Text(3, m.One);
                    w.Text(4, m.Other);
                },
                r => new Exchange(To(r), CallOf(r), r.Text(3), r.Text(4))
            ),
            Command<OpenEntry>(
                "dir.open-entry",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.Optional(4, m.Team);
                    w.Flag(5, m.OpensPrivate);
                },
                r => new OpenEntry(To(r), CallOf(r), r.Text(3), (uint?)r.Optional(4), r.Flag(5))
            ),
            Event<Exchanged>(
                "dir.e.exchanged",
                (m, w) =>
                {
                    w.Text(2, m.One);
                    w.Text(3, m.Other);
                },
                r => new Exchanged(At(r), r.Text(2), r.Text(3))
            ),
            Event<TimesSet>(
                "dir.e.times-set",
                (m, w) =>
                {
                    w.Text(2, m.Name);
                    w.Optional(3, (ulong?)m.Accessed?.Nanoseconds);
                    w.Optional(4, (ulong?)m.Modified?.Nanoseconds);
                },
                r => new TimesSet(At(r), r.Text(2), MountProtocol.TimeOf(r, 3), MountProtocol.TimeOf(r, 4))
            ),
            Event<LocksSet>(
                "dir.e.locks-set",
                (m, w) =>
                {
                    w.Text(2, m.Name);
                    w.Text(3, m.Locks);
                },
                r => new LocksSet(At(r), r.Text(2), r.Text(3))
            ),
        ];
}
