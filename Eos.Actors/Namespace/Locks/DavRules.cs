using System.Collections.Immutable;
using Eos.Api;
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

    /// <summary>The max lifetime of a recipient's lock, which cannot be refreshed once the share has ended.</summary>
    private const int RecipientLockSeconds = 180;

    public static bool IsKey(string key) =>
        WriteLock.IsKey(key) || key.StartsWith(PropertyPrefix, StringComparison.Ordinal);

    public static Refusal Locked(WriteLock by) =>
        new(Errno.Busy, $"locked by a WebDAV client of uid {by.Uid}") { Reason = ErrorReason.WebDavLock };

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
        DirectoryState s,
        FileRecord? file,
        SetAttributes c,
        Facts facts
    )
    {
        var (caller, directory, now) = (c.Call.Caller, s.Self!, facts.Now);
        var attributes = file?.Attributes ?? directory.Attributes;
        var action = file is null ? EntryAction.SetDavProperties : EntryAction.Touch;
        var entry = file is null ? null : new FileEntry(c.Name, file);
        if (c.Authorize(s, facts, c.Set.Keys.All(WriteLock.IsKey) ? action.WithoutLocks : action, entry) is { } denied)
            return (c, denied);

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

            var lifetime = caller.ShareIn(directory.Id) is null ? WriteLock.MaxSeconds : RecipientLockSeconds;
            var expires = Math.Min(wanted.Expires, now.Seconds + lifetime);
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

    /// <summary>Returns a file's locks. They lapse if a file without hard links leaves its directory.</summary>
    public static IEnumerable<WriteLock> ActiveLocks(DirectoryRecord directory, FileRecord file, long now) =>
        WriteLock
            .In(file.Attributes, now)
            .Where(held => held.Directory == directory.Id.Value || SharedNames.HasLinks(file))
            .Concat(WriteLock.In(directory.Attributes, now).Where(held => held.IsDeep));

    private static Refusal? ValidateNewLock(WriteLock wanted, List<WriteLock> others)
    {
        if (others.Find(other => !other.IsShared || !wanted.IsShared) is { } conflict)
            return Locked(conflict);
        return others.Count < MaxLocks
            ? null
            : new Refusal(Errno.NoSpace, $"an entry can have at most {MaxLocks} locks");
    }
}
