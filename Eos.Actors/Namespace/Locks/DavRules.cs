using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Handles the attributes that store WebDAV dead properties and locks; the locks bind all protocols. Anyone who may
/// modify an entry may set them, and an empty value removes one.
/// </summary>
internal static class DavRules
{
    public const string PropertyPrefix = "user.dav.";

    /// <summary>The max number of shared locks on one entry.</summary>
    public const int MaxLocks = 64;

    public static bool IsKey(string key) =>
        WriteLock.IsKey(key) || key.StartsWith(PropertyPrefix, StringComparison.Ordinal);

    public static Refusal Locked(WriteLock by) =>
        new(Errno.Busy, $"locked by a WebDAV client of uid {by.Uid}") { Reason = ErrorReason.WebDavLock };

    /// <summary>Checks WebDAV locks. A directory's lock guards its names, and a deep lock also its files.</summary>
    public static Refusal? Validate(Caller caller, DirectoryRecord directory, Intent intent, FileRecord? file)
    {
        if (caller.AsksAt == 0 || intent is Intent.Enter or Intent.Read)
            return null;

        var ofNames = intent == Intent.Update ? [] : WriteLock.In(directory.Attributes, caller.AsksAt);
        return Validate(caller, ofNames)
            ?? (file is null ? null : Validate(caller, ActiveLocks(directory, file, caller.AsksAt)));
    }

    /// <summary>Adds the parent's deep locks to the attributes that a new directory inherits.</summary>
    public static ImmutableSortedDictionary<string, string> InheritDeepLocks(
        ImmutableSortedDictionary<string, string> inherited,
        DirectoryRecord parent,
        Instant now
    ) =>
        inherited.SetItems(
            from held in WriteLock.In(parent.Attributes, now.Seconds)
            where held.IsDeep
            select KeyValuePair.Create(held.Key, held.Text)
        );

    /// <summary>Resolves a command with only WebDAV keys into the values to store and the keys to remove.</summary>
    public static (SetAttributes Command, Refusal? Refusal) Resolve(
        DirectoryRecord directory,
        FileRecord? file,
        SetAttributes c,
        Instant now
    )
    {
        var caller = c.Call.Caller;
        var attributes = file?.Attributes ?? directory.Attributes;
        if (
            ValidateCaller(c.Set.Keys.All(WriteLock.IsKey) ? caller with { AsksAt = 0 } : caller, directory, file) is
            { } no
        )
            return (c, no);

        var held = (
            file is null ? WriteLock.In(attributes, now.Seconds) : ActiveLocks(directory, file, now.Seconds)
        ).ToList();
        var ended = attributes.Keys.Where(WriteLock.IsKey).Except(held.Select(one => one.Key));
        var set = c.Set;
        foreach (var (key, text) in c.Set.Where(one => WriteLock.IsKey(one.Key)))
        {
            if (held.Find(one => one.Key == key) is { } own && own.Uid != caller.Uid && !caller.IsRoot)
                return (c, new Refusal(Errno.NotPermitted, "the lock belongs to another user"));
            if (text.Length == 0)
                continue;
            if (WriteLock.Parse(key, text) is not { } wanted)
                return (c, new Refusal(Errno.Invalid, $"'{text}' is not a valid WebDAV lock"));
            if (ValidateNewLock(wanted, held.FindAll(one => one.Key != key)) is { } taken)
                return (c, taken);

            var expires = Math.Min(wanted.Expires, now.Seconds + WriteLock.MaxSeconds);
            var granted = wanted with { Expires = expires, Uid = caller.Uid, Directory = directory.Id.Value };
            held.Add(granted);
            set = set.SetItem(key, granted.Text);
        }

        var emptied = set.Where(one => one.Value.Length == 0).Select(one => one.Key).ToList();
        set = set.RemoveRange(emptied);
        return (
            c with
            {
                Set = set,
                Removed = [.. ended.Union(emptied).Except(set.Keys).Where(attributes.ContainsKey)],
            },
            null
        );
    }

    /// <summary>Checks write access. Only its owner may change a sticky directory itself.</summary>
    private static Refusal? ValidateCaller(Caller caller, DirectoryRecord directory, FileRecord? file)
    {
        if (file is not null)
            return AccessRules.Check(caller, directory, Intent.Update, file);
        var isOthers = (directory.Mode & Permission.Sticky) != 0 && caller.Uid != directory.Owner.Uid && !caller.IsRoot;
        return isOthers
            ? new Refusal(Errno.NotPermitted, "the directory is sticky and belongs to another user")
            : AccessRules.Check(caller, directory, Intent.Create)
                ?? AccessRules.Check(caller, directory, Intent.Update);
    }

    private static Refusal? ValidateNewLock(WriteLock wanted, List<WriteLock> others)
    {
        if (others.Find(other => !other.IsShared || !wanted.IsShared) is { } conflict)
            return Locked(conflict);
        return others.Count < MaxLocks
            ? null
            : new Refusal(Errno.NoSpace, $"an entry can have at most {MaxLocks} locks");
    }

    private static IEnumerable<WriteLock> ActiveLocks(DirectoryRecord directory, FileRecord file, long now) =>
        WriteLock
            .In(file.Attributes, now)
            .Where(held => held.Directory == directory.Id.Value)
            .Concat(WriteLock.In(directory.Attributes, now).Where(held => held.IsDeep));

    /// <summary>Checks that the caller holds every exclusive lock and one of the shared locks, if any.</summary>
    private static Refusal? Validate(Caller caller, IEnumerable<WriteLock> locks)
    {
        WriteLock? shared = null;
        var shares = false;
        foreach (var held in locks)
        {
            var isOwn = (held.Uid == caller.Uid || caller.IsRoot) && caller.LockIds.Split(' ').Contains(held.Id);
            if (!held.IsShared && !isOwn)
                return Locked(held);
            shared = held.IsShared ? held : shared;
            shares |= held.IsShared && isOwn;
        }

        return shared is null || shares ? null : Locked(shared);
    }
}
