using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Chooses the properties of an exact restore: those of the snapshot that the caller may set.</summary>
internal sealed class ExactProperties(Caller caller, OperationFacts facts)
{
    /// <summary>The attribute that records who copied a file from which contents, so that it is copied once.</summary>
    private const string CopyKey = "sys.eos.restored";

    private const int MaxNamedKeys = 8;

    /// <summary>The prefixes of the attributes that hold locks, shares, versions or the state of a service.</summary>
    private static readonly string[] StatePrefixes =
    [
        "sys.archive.",
        "sys.cta.",
        "sys.dav.lock.",
        "sys.eos.",
        "sys.mirror.",
        "sys.recycle.",
        "sys.retrieve.",
        "sys.share.",
        "sys.stage.",
        "sys.tmp.",
        LockRules.Key,
        ObjectAttributes.LegalHold,
        ObjectAttributes.Retention,
        ObjectAttributes.Upload,
        ObjectAttributes.Versioned,
    ];

    public static bool IsRestored(string key) =>
        key == RecipientEntries.Key || !StatePrefixes.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Names the properties that differ, apart from a directory's time.</summary>
    public string Describe(EntryState from, EntryState to, Func<string, bool>? isSelected = null)
    {
        var changes = new List<string>();
        if (from.Owner != to.Owner)
            changes.Add($"owner {OwnerOf(from)} -> {OwnerOf(to)}");
        if (ModeOf(from) != ModeOf(to))
            changes.Add($"mode {ModeOf(from)} -> {ModeOf(to)}");
        else if (from.Mode != to.Mode)
            changes.Add("inheritance");
        if (from.Quota != to.Quota)
            changes.Add("quota");
        if (!from.IsDirectory && from.Modified != to.Modified)
            changes.Add("time");

        var keys = from.ChangedKeys(to).Where(isSelected ?? IsRestored).ToList();
        if (changes.Count > 0)
            keys.Remove(PrivateEntries.InheritedKey);
        changes.AddRange(keys.Count > MaxNamedKeys ? [$"{keys.Count} attributes"] : keys);
        return string.Join(", ", changes);

        string OwnerOf(EntryState state) =>
            $"{facts.Users().User(state.Owner.Uid)}:{facts.Users().Group(state.Owner.Gid)}";

        static string ModeOf(EntryState state) =>
            Convert.ToString((state.Mode & (Modes.Permissions | Permission.Sticky)) | state.SetIds, 8).PadLeft(3, '0');
    }

    /// <summary>Checks for the same file, or a copy by root or the caller. Others could have sent any data.</summary>
    public bool HasSameContents(FileRecord past, FileRecord live)
    {
        if (past.IsLink || past.Special != default)
            return (past.Link, past.Special) == (live.Link, live.Special);

        var mark = live.Attributes.GetValueOrDefault(CopyKey);
        return RestoreEntry.ContentsOf(past) == RestoreEntry.ContentsOf(live)
            || mark == MarkOf(past, live, 0)
            || mark == MarkOf(past, live, caller.Uid);
    }

    /// <summary>Returns the state for an existing entry.</summary>
    public EntryState ForExisting(EntryState past, EntryState live)
    {
        if (!May(EntryAction.ChangeMode, live))
            return live;

        var owner = new[] { past.Owner, live.Owner with { Gid = past.Owner.Gid } }.FirstOrDefault(
            wanted => May(EntryAction.ChangeOwner(wanted), live),
            live.Owner
        );
        var mask = AttributeRules.Effective(caller, live.Directory).GetValueOrDefault(OwnershipRules.MaskKey, "");
        var masked = caller.IsRoot ? 0 : Modes.Permissions & ~(Modes.TryParse(mask) ?? Modes.Permissions) & ~live.Mode;
        var setIds = past.SetIds & live.SetIds;
        if (owner == past.Owner)
            setIds |= OwnershipRules.AllowedSetIds(caller, owner, past.SetIds);

        var attributes = RestoredProperties.Merge(live.Attributes, past.Attributes, key => MaySet(key, past, live));
        return live.With(owner, past.Mode & ~masked, setIds, past.Modified, attributes) with
        {
            Quota = caller.IsRoot ? past.Quota ?? live.Quota : live.Quota,
        };
    }

    /// <summary>Returns the state for an entry that is created in a directory.</summary>
    public EntryState ForNew(EntryState past, DirectoryRecord parent, string name)
    {
        var owner = OwnershipRules.OwnerOfNew(caller, parent);
        if (past.File is { } original)
        {
            var file = original with { Owner = owner, SetIds = 0, Attributes = NoOptions, InSnapshot = null };
            if (PosixRules.IsPrivate(past.Directory, original))
                file = PrivateMarks.Apply(parent, file);
            return ForExisting(past, new(parent, file));
        }

        // Without this attribute, the owner would lose access to what the recipients of a share have created.
        var attributes = AttributeRules.Inherited(parent, name);
        if (caller.IsRoot)
            attributes = RestoredProperties.Merge(attributes, past.Attributes, key => key == AttributeKeys.ShareOwner);
        var directory = new DirectoryRecord(default, parent.Id, owner, parent.Mode, Times.At(facts.Now), attributes)
        {
            SetIds = parent.SetIds & SetIds.Group,
        };
        return ForExisting(past, new(directory, null));
    }

    /// <summary>
    /// Returns the state for a file that replaces another, whose shares it keeps. If the caller cannot give it to the
    /// owner that both had, but may write that file, it keeps the owner and today's permissions.
    /// </summary>
    /// <param name="live">The replaced file, or null if the name is free.</param>
    public EntryState ForReplacement(EntryState past, EntryState? live, DirectoryRecord parent, string name)
    {
        var wanted = ForNew(past, parent, name);
        if (live is not { IsRegularFile: true } || !past.IsRegularFile)
            return wanted;

        var keepsOwner =
            wanted.Owner.Uid != past.Owner.Uid
            && live.Owner.Uid == past.Owner.Uid
            && May(EntryAction.Write.WithoutLocks, live);
        var attributes = RestoredProperties.Merge(wanted.Attributes, live.Attributes, key =>
            key == AttributeKeys.ShareId || (keepsOwner && RestoredProperties.IsPermission(key))
        );
        return keepsOwner
            ? wanted.With(live.Owner, live.Mode, 0, wanted.Modified, attributes)
            : wanted.WithAttributes(attributes);
    }

    public EntryState MarkAsCopy(EntryState wanted, FileRecord past, FileRecord copy) =>
        wanted.WithAttributes(wanted.Attributes.SetItem(CopyKey, MarkOf(past, copy, caller.Uid)));

    /// <summary>
    /// Checks whether an entry's own permissions admit more than those of another state. The directories above do not
    /// count, because a share can bypass them.
    /// </summary>
    public bool IsWider(EntryState wanted, EntryState other)
    {
        if (wanted.File is { IsLink: true } || other.File is { IsLink: true })
            return false;
        if (!wanted.IsDirectory && (wanted.SetIds & ~other.SetIds) != 0)
            return true;
        if (other.IsPrivate && !wanted.IsPrivate)
            return true;

        var keys = wanted.ChangedKeys(other).Where(IsRestored).ToList();
        if (keys.Exists(MayOpen))
            return true;
        var enterable = wanted.Directory with { Mode = wanted.Directory.Mode | Modes.AllExecute };
        var isSame = keys.Count == 0 && (wanted.Owner, wanted.Mode) == (other.Owner, other.Mode);
        return !isSame && !new EntryComparison(caller, facts).IsNoWider(SiteOf(wanted), [SiteOf(other)]);

        // These attributes are not evaluated here, so every change counts.
        static bool MayOpen(string key) =>
            key
                is BucketPolicy.Key
                    or PublicAccess.Key
                    or ObjectAttributes.Grants
                    or AttributeKeys.Link
                    or PosixRules.Key
                    or PosixAcl.DefaultKey;

        AccessSite SiteOf(EntryState state) =>
            state.File is { } file
                ? new([], enterable, file with { InSnapshot = null })
                : new([], state.Directory with { InSnapshot = null }, null);
    }

    /// <summary>Checks a copy against its original, which may have been closed and then moved or removed.</summary>
    public bool IsWiderThanOriginal(EntryState wanted, EntryState past)
    {
        var item = past.File?.InSnapshot ?? past.Directory.InSnapshot!;
        var later = past.IsDirectory
            ? item.Directories.Select(record => past with { Directory = record })
            : item
                .Files.Concat(item.Limits.Select(limit => limit.File).OfType<FileRecord>())
                .Select(record => past with { File = PosixRules.Arriving(past.Directory, record) });
        return later.Append(past).Any(other => IsWider(wanted, other))
            || !new EntryComparison(caller, facts).IsWithin(new([], wanted.Directory, wanted.File), item.Limits);
    }

    private static string MarkOf(FileRecord past, FileRecord copy, uint uid) =>
        $"{uid}:{RestoreEntry.ContentsOf(past)}:{RestoreEntry.ContentsOf(copy)}";

    private bool MaySet(string key, EntryState past, EntryState live) =>
        key switch
        {
            _ when !IsRestored(key) => false,
            // Versioning cannot be turned off, and an object lock must never be weakened.
            ObjectAttributes.Versioning or ObjectAttributes.ObjectLock => caller.IsRoot
                && past.Attributes.ContainsKey(key)
                && !live.Attributes.ContainsKey(ObjectAttributes.ObjectLock),
            ObjectAttributes.Notifications => false,
            PosixRules.Key => past.Attributes.ContainsKey(key) || (caller.IsRoot && !past.Directory.IsPosix()),
            _ when caller.IsRoot => true,
            RecipientEntries.Key => past.Attributes.ContainsKey(key) && past.Owner.Uid == live.Owner.Uid,
            _ when ObjectAttributes.IsBucketSetting(key) || key == ObjectAttributes.Grants => false,
            _ when ObjectAttributes.IsKey(key) || key == PrivateEntries.InheritedKey => true,
            EntryAcl.OwnerKey => May(EntryAction.Share, live),
            _ => May(EntryAction.ChangeAttribute(key), live),
        };

    private bool May(EntryAction action, EntryState live) =>
        facts.AuthorizeWithoutPath(caller, action, live.Directory, live.Entry) is null;
}
