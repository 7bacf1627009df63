using System.Collections.Immutable;
using System.Text;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.KeyCommands;

namespace Eos.Namespace;

/// <summary>Decides on changes to S3 keys. Each change is a few ordinary events, stored atomically.</summary>
internal static class KeyRules
{
    private static readonly string[] OwnerOnlyAttributes =
    [
        ObjectAttributes.Grants,
        ObjectAttributes.Retention,
        ObjectAttributes.LegalHold,
    ];

    public static Decision Alter(DirectoryState s, AlterKey c, Facts facts)
    {
        var change = c.Change;
        if (change.Action == KeyAction.Discard)
            return FindUpload(s, c, facts) is { } upload ? WithRemoval(Done(c), upload, c, facts) : Done(c);
        if (ValidateAttributes(change.Attributes) is { } bad)
            return c.Refuse(bad);
        if (MayRemoveVersion(change) && Authorization.IsRecipient(c.Call.Caller, s.Self!))
            return c.Refuse(Errno.NotPermitted, "a share does not allow removing versions");
        if (change.Action == KeyAction.Describe && HardLinkRules.FindShared(s, change.Source) is { } shared)
            return SetVersionAttributes(s, c, shared, facts);

        var key = new StoredKey(s, c.Name);
        if (change.Action == KeyAction.Publish && WasPublished(key, change) && FindUpload(s, c, facts) is { } repeated)
            return WithRemoval(Done(c), repeated, c, facts);

        var meant = change.Version.Length > 0 ? key.Find(change.Version) : key.Current;
        if (change.Expects is { } expected && expected != (meant?.File.Open ?? default))
            return c.Refuse(Errno.Stale, $"'{c.Name}' was modified concurrently");
        return change.Action switch
        {
            KeyAction.Publish => Publish(s, c, key, facts),
            KeyAction.Remove when change.Version.Length == 0 => AddDeleteMarker(s, c, key, facts),
            KeyAction.Remove => meant is null ? Done(c) : RemoveVersion(s, c, key, meant, facts),
            KeyAction.Preserve or KeyAction.Unshare when meant is not null && c.Call.Caller.IsRoot => Preserve(
                s,
                c,
                meant,
                facts
            ),
            KeyAction.ReplaceMetadata => ReplaceMetadata(s, c, key, facts),
            KeyAction.Describe when meant is not null => SetVersionAttributes(s, c, meant, facts),
            KeyAction.Describe => c.Refuse(Errno.NoEntry, $"no such file '{c.Name}'"),
            _ => c.Refuse(Errno.Invalid, $"key action {change.Action} is not valid for this request"),
        };
    }

    public static Decision MakeFolder(DirectoryState s, MakeFolder c, Facts facts)
    {
        var steps = ImmutableArray<IEvent>.Empty;
        if (StoredKey.PlainFile(s, c.Name) is { } file)
        {
            var aside = ObjectNames.EscapedFile + c.Name;
            if ((ValidateName(s, aside) ?? c.Authorize(s, facts, EntryAction.MoveOut.KeepingData, file)) is { } refusal)
                return c.Refuse(refusal);
            steps = [new EntryRenamed(c.StampAt(facts), c.Name, aside)];
            s = s.WithoutEntry(c.Name);
        }

        var made = ChildRules.MakeChild(s, new MakeChild(c.Directory, c.Call, c.Name, c.Child, Mode: null), facts);
        if (made.Events is not [ChildAdded added])
            return made;
        // A folder is only a key prefix, so it grants everyone the same permissions as its parent.
        var parent = s.Self!;
        var inherited = AttributeRules.Inherited(parent with { Mode = parent.Mode | Permission.Inherit }, c.Name);
        var seed = added.Seed with
        {
            Owner = c.Note.Length > 0 ? added.Seed.Owner : parent.Owner,
            Attributes = inherited.SetItems(added.Seed.Attributes).SetItem(ObjectAttributes.Folder, c.Note),
        };
        return new Decision(
            steps.Add(added with { Seed = seed, IsAwaited = c.IsAwaited }),
            new ChildMade(c.Directory, c.Call.Op, seed),
            []
        );
    }

    /// <summary>
    /// Lets an upload that takes its key at commit replace only a plain, unversioned, writable file with no other
    /// upload in progress. The open is pinned to that file, because the permissions were checked for it.
    /// </summary>
    public static OpenFile Restrict(DirectoryState s, OpenFile c, DirectoryEntry? entry, Facts facts)
    {
        if (UploadNames.IsPart(c.Name))
            return c with { Plan = c.Plan with { Bucket = null, Versions = null } }; // A part has no versions.
        if (c.Plan.OfNewKey is null || !c.Overwrite)
            return c;
        if (
            entry is not FileEntry { File: { IsLink: false } file }
            || !file.IsNullVersion()
            || file.Special != default
            || c.Plan is not { Bucket: null, Versions: null }
            || s.Current.ContainsKey(c.Name)
            || c.Authorize(s, facts, EntryAction.Create) is not null
            || c.Authorize(s, facts, EntryAction.Write.WithoutLocks, entry) is not null
        )
            return c with { Overwrite = false };

        var plan = c.Plan with { Replaces = file.Id };
        return c with { Plan = plan };
    }

    /// <summary>Returns an object's attributes merged with those inherited from the file it replaces.</summary>
    /// <param name="replaced">The replaced file, or null for a new key.</param>
    public static ImmutableSortedDictionary<string, string> WithInherited(
        ImmutableSortedDictionary<string, string> attributes,
        FileRecord? replaced
    ) =>
        replaced is null
            ? attributes
            : AttributeRules
                .InheritedFrom(replaced)
                .RemoveRange([ObjectAttributes.Versioned, HardLinkRules.CreatorKey])
                .SetItems(attributes);

    /// <summary>Validates an upload that takes its key at commit, without a separate publish step.</summary>
    public static Refusal? ValidateNew(DirectoryState s, string name, OpenPlan plan)
    {
        if (plan.OfNewKey is not { } attributes)
            return null;
        if (UploadNames.IsPart(name))
            return UploadRules.ValidatePart(s, name) ?? ValidateAttributes(attributes);
        var key = new StoredKey(s, name);
        return key.Current?.File.Id != plan.Replaces || key.EntryName != name || key.Earlier.Any()
            ? new Refusal(Errno.Exists, $"the key '{name}' exists")
            : ValidateAttributes(attributes);
    }

    private static bool MayRemoveVersion(KeyChange change) =>
        change.Action is KeyAction.Publish or KeyAction.Remove
        && (change.Version.Length > 0 || change.Versioning != BucketVersioning.Enabled);

    private static Decision Publish(DirectoryState s, AlterKey c, StoredKey key, Facts facts)
    {
        if (FindUpload(s, c, facts) is not { } upload)
            return c.Refuse(Errno.NoEntry, "the upload no longer exists");
        // Versioning may have been enabled during the upload.
        var hasVersions = key.Current?.File.IsNullVersion() == false || key.Earlier.Any();
        if (c.Change.Versioning == BucketVersioning.Off && hasVersions)
            c = c with { Change = c.Change with { Versioning = BucketVersioning.Suspended } };
        var (decision, refusal) = RetireCurrentVersion(s, c, key, facts);
        if ((refusal ?? (key.Current is null ? ValidateName(s, key.EntryName) : null)) is { } no)
            return c.Refuse(no);

        var stamp = c.StampAt(facts);
        var replaced = c.Change.Versioning == BucketVersioning.Off ? key.Current : null;
        if (replaced is not null && HandoverRules.AgainstDisplacing(s, replaced, c.Displaces) is { } error)
            return c.Refuse(error);
        var (leaves, effects) = HandoverRules.Displaced(s, replaced, c.Displaces, c.Call.Op, upload, facts);
        var predecessor = KeyOverwriteRules.FindPredecessor(s, c, key.Current, facts);
        var attributes = WithInherited(NewAttributes(c.Change), predecessor?.File);
        decision = decision with
        {
            Events = decision.Events.AddRange(
                PosixCreation.Publish(s.Self!, upload, predecessor, c.Name, stamp, facts)
            ),
        };
        decision = decision
            .And(new AttributesChanged(stamp, upload.Name, attributes, []))
            .And(new EntryRenamed(stamp, upload.Name, key.EntryName) { Leaves = leaves });
        return decision with { Effects = decision.Effects.AddRange(effects), Until = leaves?.Number };
    }

    /// <summary>Replaces metadata; needs overwrite rights. Resets the file's times and so its lifecycle.</summary>
    private static Decision ReplaceMetadata(DirectoryState s, AlterKey c, StoredKey key, Facts facts)
    {
        var caller = c.Call.Caller;
        if (
            c.Change.Versioning == BucketVersioning.Enabled
            || key.Current is not { File: { IsLink: false } file } current
            || !file.IsNullVersion()
            || file.IsOffline()
            || s.Current.ContainsKey(current.Name)
            || file.Owner.Uid != OwnershipRules.OwnerOfNew(caller, s.Self!).Uid
        )
            return c.Refuse(Errno.NotSupported, $"copying '{c.Name}' onto itself requires a new file");

        var denied = c.Authorize(s, facts, EntryAction.Create)
            ?? KeyOverwriteRules.Check(s, c, current, isKept: false, facts);
        if (denied is not null)
            return c.Refuse(denied);

        var attributes = ObjectAttributes
            .AfterOverwrite(file.Attributes)
            .SetItems(NewAttributes(c.Change))
            .SetItems(ObjectAttributes.OfContents(file));
        var rewritten = file with { Times = Times.At(facts.Now), Attributes = attributes };
        return Done(c).And(new FileMade(c.StampAt(facts), current.Name, rewritten));
    }

    /// <summary>Detects a repeated completion of an upload, which must not create a second version.</summary>
    private static bool WasPublished(StoredKey key, KeyChange change) =>
        change.Attributes.TryGetValue(ObjectAttributes.Upload, out var upload)
        && key.Find(change.Attributes.GetValueOrDefault(ObjectAttributes.Versioned, ""))
            ?.File.Attributes.GetValueOrDefault(ObjectAttributes.Upload) == upload;

    private static Decision Preserve(DirectoryState s, AlterKey c, FileEntry current, Facts facts)
    {
        var stamp = c.StampAt(facts);
        var kept = c.Shared is { } shared
            ? KeyHistory.TakeCopy(
                s,
                SharedNames.Without(shared) with
                {
                    Attributes = SharedNames.Without(shared).Attributes.Remove(ObjectAttributes.Versioned),
                },
                c.Marker,
                current.Name,
                stamp
            )
            : KeyHistory.Preserve(s, current, c.Marker, stamp);
        if (kept is not { } steps)
            return c.Refuse(Errno.Stale, $"the copy of '{c.Name}' no longer exists");

        if (c.Shared is not null)
            return new Decision(steps, c.Done(), []);

        var id = c.Change.Attributes.SetItem(
            ObjectAttributes.Versioned,
            ObjectAttributes.DeriveVersionId($"{c.Marker}")
        );
        return new Decision(
            steps.Add(new AttributesChanged(stamp, current.Name, id, [ObjectAttributes.Upload])),
            c.Done(),
            []
        );
    }

    private static Decision AddDeleteMarker(DirectoryState s, AlterKey c, StoredKey key, Facts facts)
    {
        if (c.Change.Versioning == BucketVersioning.Off)
            return c.Refuse(Errno.Invalid, "an unversioned bucket cannot have delete markers");
        var (decision, refusal) = RetireCurrentVersion(s, c, key, facts);
        if (refusal is not null)
            return c.Refuse(refusal);

        var marker = EntryRules.EmptyFile(s, c.Call, c.Marker, (uint)facts.Settings.FileMode, default, facts) with
        {
            Attributes = NewAttributes(c.Change).SetItem(ObjectAttributes.DeleteMarker, "1"),
        };
        if (c.Change.Modified != default)
            marker = marker with { Times = marker.Times with { Modified = c.Change.Modified } };
        return decision.And(new FileMade(c.StampAt(facts), key.NextVersions().Second, marker));
    }

    /// <summary>Moves the current file into the history, and removes the null version if a new one follows.</summary>
    private static (Decision Steps, Refusal? Refusal) RetireCurrentVersion(
        DirectoryState s,
        AlterKey c,
        StoredKey key,
        Facts facts
    )
    {
        var (steps, isKept) = (Done(c), c.Change.Versioning != BucketVersioning.Off);
        var refusal = key.Current is { } current
            ? AuthorizeRetiring(s, c, current, isKept, facts)
            : c.Authorize(s, facts, EntryAction.Create);
        if (!isKept)
            return (steps, refusal);

        var (first, second) = key.NextVersions();
        refusal ??= c.Name.Contains(ObjectNames.RankSeparator)
            ? new Refusal(Errno.Invalid, "a key that contains U+0001 cannot have versions")
            : ValidateName(s, first) ?? ValidateName(s, second);
        var goes = c.Change.Versioning == BucketVersioning.Suspended ? key.Find(ObjectAttributes.NullVersion) : null;
        if (goes is not null)
        {
            refusal ??= AuthorizeRetiring(s, c, goes, isKept: false, facts);
            steps = WithRemoval(steps, goes, c, facts);
        }

        if (key.Current is { } stays && stays.Name != goes?.Name)
            steps = steps.And(new EntryRenamed(c.StampAt(facts), stays.Name, first));
        return (steps, refusal);
    }

    private static Refusal? AuthorizeRetiring(DirectoryState s, AlterKey c, FileEntry old, bool isKept, Facts facts) =>
        c.Change.Action == KeyAction.Publish
            ? KeyOverwriteRules.Check(s, c, old, isKept, facts)
            : c.Authorize(s, facts, isKept ? EntryAction.DeleteKey.KeepingData : EntryAction.DeleteKey, old);

    /// <summary>Removes a version. If it was the latest, the previous version becomes current.</summary>
    private static Decision RemoveVersion(DirectoryState s, AlterKey c, StoredKey key, FileEntry version, Facts facts)
    {
        var file = RetentionRules.WithEffectiveRetention(version.File, c.Change.BypassesGovernance, facts.ExpiryTime);
        if (c.Authorize(s, facts, EntryAction.Delete, version with { File = file }) is { } denied)
            return c.Refuse(denied);

        var steps = WithRemoval(Done(c), version, c, facts);
        var wasLatest = key.Find("")?.Name == version.Name;
        var before = key.Earlier.FirstOrDefault(other => other.Name != version.Name);
        var isFree = key.Current is not null || ValidateName(s, key.EntryName) is null;
        return wasLatest && isFree && before is not null && !before.File.IsDeleteMarker()
            ? steps.And(new EntryRenamed(c.StampAt(facts), before.Name, key.EntryName))
            : steps;
    }

    private static Decision SetVersionAttributes(DirectoryState s, AlterKey c, FileEntry version, Facts facts)
    {
        var wanted = c.Change.Attributes;
        if (
            wanted.Keys.FirstOrDefault(key => key != ObjectAttributes.Tags && !OwnerOnlyAttributes.Contains(key)) is
            { } other
        )
            return c.Refuse(Errno.Invalid, $"'{other}' can only be set by an upload");
        if (c.Authorize(s, facts, EntryAction.Touch.KeepingData, version) is { } denied)
            return c.Refuse(denied);
        if (
            wanted.Keys.Any(OwnerOnlyAttributes.Contains)
            && c.Authorize(s, facts, EntryAction.Own) is not null
            && c.Authorize(s, facts, EntryAction.Own, version) is not null
        )
            return c.Refuse(Errno.NotPermitted, "only the owner of the file or its directory can share or lock it");
        var file = RetentionRules.WithEffectiveRetention(version.File, c.Change.BypassesGovernance, facts.ExpiryTime);
        if (
            wanted.ContainsKey(ObjectAttributes.Retention)
            && RetentionRules.ValidateChange(file, Retention.Of(wanted)) is { } kept
        )
            return c.Refuse(kept);

        ImmutableArray<string> removed = [.. wanted.Where(one => one.Value.Length == 0).Select(one => one.Key)];
        if (wanted.ContainsKey(ObjectAttributes.Grants) && c.Call.Caller.Grant is null)
            removed = removed.Add(ObjectAttributes.Origin); // The ACL is no longer the uploader's.
        return Done(c).And(new AttributesChanged(c.StampAt(facts), version.Name, wanted.RemoveRange(removed), removed));
    }

    private static Decision Done(AlterKey c) => Decision.Answer(c.Done());

    private static Decision WithRemoval(Decision steps, FileEntry file, AlterKey c, Facts facts) =>
        DeletionRules
            .OrdersFor(c.Directory, file.File)
            .Aggregate(steps.And(new FileRemoved(c.StampAt(facts), file.Name)), (all, order) => all.And(order));

    /// <summary>Finds an unpublished upload of the caller, or any for root. Needs no rename or delete right.</summary>
    public static FileEntry? FindUpload(DirectoryState s, AlterKey c, Facts facts) =>
        (
            c.Change.Source.StartsWith(ObjectNames.Unpublished, StringComparison.Ordinal)
            || UploadNames.IsPart(c.Change.Source)
        )
        && s.Entries.Find(c.Change.Source) is FileEntry { File.IsLink: false } upload
        && (c.Call.Caller.IsRoot || upload.File.Owner.Uid == OwnershipRules.OwnerOfNew(c.Call.Caller, s.Self!).Uid)
        && c.Authorize(s, facts, EntryAction.Create) is null
        && c.Authorize(s, facts, EntryAction.Discard, upload) is null
            ? upload
            : null;

    private static ImmutableSortedDictionary<string, string> NewAttributes(KeyChange change) =>
        change.Versioning != BucketVersioning.Enabled
            ? change.Attributes.Remove(ObjectAttributes.Versioned)
            : change.Attributes.SetItem(
                ObjectAttributes.Versioned,
                change.Attributes.GetValueOrDefault(ObjectAttributes.Versioned, ObjectAttributes.OwnId)
            );

    private static Refusal? ValidateName(DirectoryState s, string name) =>
        EosPath.CheckName(name)
        ?? (
            s.Entries.Find(name) is null && !s.Prepared.ContainsKey(name)
                ? null
                : new Refusal(Errno.Exists, $"the name '{name}' is already in use")
        );

    public static Refusal? ValidateAttributes(ImmutableSortedDictionary<string, string> attributes)
    {
        if (
            attributes.Keys.FirstOrDefault(key => !ObjectAttributes.IsKey(key) || !AttributeRules.IsKey(key)) is { } bad
        )
            return new Refusal(Errno.Invalid, $"'{bad}' is not a valid object attribute");
        return attributes.Sum(one => (long)Encoding.UTF8.GetByteCount(one.Key + one.Value)) > AttributeRules.MaxAll / 2
            ? new Refusal(Errno.TooBig, $"the attributes exceed the limit of {AttributeRules.MaxAll / 2} bytes")
            : null;
    }
}
