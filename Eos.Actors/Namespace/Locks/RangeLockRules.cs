using System.Globalization;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Handles the <c>fcntl</c> and <c>flock</c> locks of mounts. They are stored in a file attribute, so they survive
/// renames and node failures. The locks are advisory. An expired lock is lost only to a lock that conflicts with it,
/// and not during the grace period after an outage.
/// </summary>
/// <remarks>
/// A delegation is stored as locks that cover whatever its mount may hold. A request that conflicts with it recalls it
/// and waits, until the mount has replaced it with its actual locks or it has expired.
/// </remarks>
internal static class RangeLockRules
{
    /// <summary>The attribute with the locks, as comma-separated <c>MOUNT:KIND:FIRST:LAST:UNTIL[:STATE]</c>.</summary>
    public const string Key = "sys.eos.locks";

    private const int MaxLocks = 500;
    private const string Kinds = "rwsx";

    /// <summary>The suffix of SQLite's shared memory files, which two machines cannot use at the same time.</summary>
    private const string SharedMemorySuffix = "-shm";

    private const int MaxSwept = 64;

    private enum LockState
    {
        Held,
        Delegated,
        Recalled,
    }

    /// <param name="fence">Returns the events that fence the mounts that lose their locks on the file.</param>
    public static Decision Set(
        DirectoryState s,
        PosixProtocol.SetLocks c,
        Facts facts,
        Func<FileRecord, IEnumerable<ulong>, IEnumerable<DirectoryProtocol.IEvent>> fence
    )
    {
        if (s.Entries.Find(c.Name) is not FileEntry { File: var file } entry || file.Id != c.File)
            return c.Refuse(Errno.Stale, $"'{c.Name}' was removed or replaced");

        var all = Read(file);
        var others = all.FindAll(held => held.Mount != c.Claim.Mount);
        var needsRoom = others.Count + c.Claim.Locks.Length > MaxLocks;
        var losers = others
            .Where(held => held.Until <= facts.Now.Seconds && facts.Uptime >= LockClaim.Lifetime)
            .Where(held => needsRoom || Conflicts(c.Name, c.Claim.Locks, held))
            .Select(held => held.Mount)
            .ToHashSet();
        others.RemoveAll(held => losers.Contains(held.Mount));
        if (Validate(s, c, entry, all.Exists(held => held.Mount == c.Claim.Mount), others, facts) is { } refusal)
            return c.Refuse(refusal);

        var until = (facts.Now + LockClaim.Lifetime).Seconds;
        var own = MayDelegate(c, file, all, facts)
            ? c.Claim.Delegation.Select(range => new MountRangeLock(c.Claim.Mount, range, until, LockState.Delegated))
            : c.Claim.Locks.Select(range => new MountRangeLock(c.Claim.Mount, range, until, LockState.Held));
        var text = string.Join(',', others.Concat(own));
        var set = new PosixProtocol.LocksSet(c.StampAt(facts), c.Name, text);
        return new Decision([.. fence(file, losers), set], c.Done(), []);
    }

    /// <summary>Marks the delegations of other mounts. The change ends their leases, which notifies them.</summary>
    public static Decision Recall(DirectoryState s, PosixProtocol.SetLocks c, Facts facts)
    {
        var before = s.Entries.Find(c.Name) is FileEntry { File: var file } && file.Id == c.File ? Read(file) : [];
        var after = before.ConvertAll(held =>
            held.State == LockState.Delegated && held.Mount != c.Claim.Mount
                ? held with
                {
                    State = LockState.Recalled,
                }
                : held
        );
        return after.SequenceEqual(before)
            ? Decision.Answer(c.Done())
            : Decision.Accept(new PosixProtocol.LocksSet(c.StampAt(facts), c.Name, string.Join(',', after)), c.Done());
    }

    /// <summary>Checks whether the mount has a delegation that was not recalled.</summary>
    public static bool IsDelegatedTo(FileRecord file, ulong mount) =>
        Read(file).Exists(held => held.Mount == mount && held.State == LockState.Delegated);

    /// <summary>Checks whether the actual locks of another mount are unknown because of its delegation.</summary>
    public static bool IsDelegatedToOther(FileRecord file, ulong mount, Instant now) =>
        Read(file).Exists(held => held.Mount != mount && held.State != LockState.Held && held.Until > now.Seconds);

    /// <summary>
    /// A delegation displaces no lock, not even an expired one. Only one mount gets it, even for reading, because a
    /// mount answers no recall while its own claim waits: two that want to write would wait for each other.
    /// </summary>
    private static bool MayDelegate(PosixProtocol.SetLocks c, FileRecord file, List<MountRangeLock> all, Facts facts) =>
        c.Claim is { Mount: var mount, Delegation: { IsEmpty: false } wanted }
        && file.Opened?.IsShared(mount, facts.Now) != true
        && !IsDelegatedToOther(file, mount, facts.Now)
        && all.Count + wanted.Length <= MaxLocks
        && c.Claim.Locks.All(own => wanted.Any(range => range.Covers(own)))
        && !all.Exists(held =>
            held.Mount == mount ? held.State == LockState.Recalled : Conflicts(c.Name, wanted, held)
        );

    private static bool Conflicts(string name, IEnumerable<RangeLock> wanted, MountRangeLock held) =>
        SeenByOthers(name, held.Lock).Any(seen => wanted.Any(seen.ConflictsWith));

    /// <summary>Returns a lock as it affects other mounts. Any lock on a shared memory file excludes them.</summary>
    private static RangeLock[] SeenByOthers(string name, RangeLock held) =>
        name.EndsWith(SharedMemorySuffix, StringComparison.Ordinal)
            ? [new(LockKind.Write, 0, long.MaxValue), new(LockKind.Exclusive, 0, long.MaxValue)]
            : [held];

    /// <param name="holds">Whether the mount's locks are still recorded, even if they have expired.</param>
    private static Refusal? Validate(
        DirectoryState s,
        PosixProtocol.SetLocks c,
        FileEntry file,
        bool holds,
        List<MountRangeLock> others,
        Facts facts
    )
    {
        var (_, locks, isRenewal) = c.Claim;
        var mayWrite = c.Authorize(s, facts, EntryAction.Touch, file) is null;
        if (!holds && !mayWrite && c.Authorize(s, facts, EntryAction.Inspect, file) is { } denied)
            return denied;
        if (isRenewal && !holds)
            return new Refusal(Errno.TimedOut, "the locks were lost because they were not renewed in time");
        if (
            locks
                .Concat(c.Claim.Delegation)
                .Any(own => own.First < 0 || own.Last < own.First || !Enum.IsDefined(own.Kind))
        )
            return new Refusal(Errno.Invalid, "invalid lock range or type");
        if (others.Count + locks.Length > MaxLocks)
            return new Refusal(Errno.NoLocks, $"a file can have at most {MaxLocks} locks");

        var conflicts = others.FindAll(held => Conflicts(c.Name, locks, held));
        if (conflicts.Exists(held => held.State == LockState.Held))
            return new Refusal(Errno.TryAgain, "the file is locked on another mount");
        return conflicts.Count > 0 ? new Refusal(Errno.Busy, "the file's locks are delegated to another mount") : null;
    }

    /// <summary>Returns the unexpired locks of all mounts except the given one.</summary>
    public static IEnumerable<RangeLock> LocksOfOtherMounts(FileEntry entry, ulong mount, Instant now) =>
        Read(entry.File)
            .Where(held => held.Mount != mount && held.Until > now.Seconds)
            .SelectMany(held => SeenByOthers(entry.Name, held.Lock));

    /// <summary>Removes the locks left by dead mounts. Unexpired locks on a renamed file are kept.</summary>
    public static IEnumerable<DirectoryProtocol.IEvent> Sweep(DirectoryState s, DirectoryProtocol.Stamp stamp) =>
        from name in s
            .Locked.Where(one => stamp.At - one.Value > OpenState.MaxSilence)
            .Select(one => one.Key)
            .Take(MaxSwept)
        let all = s.Entries.Find(name) is FileEntry { File: var file } ? Read(file) : []
        select new PosixProtocol.LocksSet(
            stamp,
            name,
            string.Join(',', all.Where(held => held.Until > stamp.At.Seconds))
        );

    /// <summary>Stores a file's locks without changing its timestamps.</summary>
    public static DirectoryState Apply(DirectoryState s, PosixProtocol.LocksSet x)
    {
        s = s with { Locked = x.Locks.Length > 0 ? s.Locked.SetItem(x.Name, x.Stamp.At) : s.Locked.Remove(x.Name) };
        if (s.Entries.Find(x.Name) is not FileEntry { File: var file })
            return s;
        var attributes = x.Locks.Length > 0 ? file.Attributes.SetItem(Key, x.Locks) : file.Attributes.Remove(Key);
        return s.WithFile(x.Name, file with { Attributes = attributes });
    }

    /// <summary>Parses a file's locks, ignoring malformed ones.</summary>
    private static List<MountRangeLock> Read(FileRecord file) =>
        [.. file.Attributes.GetValueOrDefault(Key, "").Split(',').Select(Parse).OfType<MountRangeLock>()];

    private static MountRangeLock? Parse(string text) =>
        text.Split(':') is [var mount, [var kind], var first, var last, var until, .. var rest]
        && ParseState(rest) is { } state
        && ulong.TryParse(mount, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var holder)
        && Kinds.Contains(kind)
        && (Digits.Parse<long>(first), Digits.Parse<long>(last), Digits.Parse<long>(until))
            is ({ } from, { } to, { } seconds)
            ? new MountRangeLock(holder, new RangeLock((LockKind)Kinds.IndexOf(kind), from, to), seconds, state)
            : null;

    private static LockState? ParseState(string[] fields) =>
        fields switch
        {
            [] => LockState.Held,
            ["d"] => LockState.Delegated,
            ["r"] => LockState.Recalled,
            _ => null,
        };

    /// <param name="Until">The expiry, in Unix seconds.</param>
    private sealed record MountRangeLock(ulong Mount, RangeLock Lock, long Until, LockState State)
    {
        private string Suffix =>
            State switch
            {
                LockState.Delegated => ":d",
                LockState.Recalled => ":r",
                _ => "",
            };

        public override string ToString() =>
            $"{Mount:x}:{Kinds[(int)Lock.Kind]}:{Lock.First}:{Lock.Last}:{Until}{Suffix}";
    }
}
