using System.Buffers.Text;
using System.Collections.Immutable;
using System.ComponentModel;
using System.Text;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Scheduling;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Validates and changes the extended attributes of directories and files, including ACLs. <c>sys.*</c> attributes set
/// policy, and <c>user.*</c> attributes belong to the owner.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AttributeRules
{
    /// <summary>The attribute that names another directory whose attributes apply as defaults.</summary>
    public const string LinkKey = AttributeKeys.Link;

    /// <summary>The max size of a value, in UTF-8 bytes.</summary>
    public const int MaxValue = 64 << 10;

    /// <summary>
    /// The max size of all keys and values of an entry, in UTF-8 bytes. Some events carry the attributes of two entries
    /// and must still fit in the journal.
    /// </summary>
    public const int MaxAll = 256 << 10;

    private const int MaxKey = 255;

    /// <summary>
    /// The recycle bin's attributes. They are exempt from the size limit, so that any entry can be removed.
    /// </summary>
    private static readonly string[] RecycleBinKeys =
    [
        RecycleNames.PathKey,
        RecycleNames.TraceKey,
        RecycleNames.VersionKey,
        RecycleNames.EmptiedKey,
    ];

    /// <summary>
    /// Sets and removes attributes. Fails with EPERM if the caller may not, EINVAL for an invalid key or value, EEXIST
    /// if <c>OnlyNew</c> finds an existing key, or ENODATA if a key to remove is missing.
    /// </summary>
    public static Decision SetAttributes(DirectoryState s, SetAttributes c, Facts facts)
    {
        var (attributes, file, refusal) = Find(s, c);
        var isOfDav = c.Removed.IsEmpty && !c.Set.IsEmpty && c.Set.Keys.All(DavRules.IsKey);
        refusal ??= ValidateKeys(s, c, file, isOfDav);
        if (refusal is null && isOfDav)
            (c, refusal) = DavRules.Resolve(s, file, c, facts);
        refusal ??= ValidateValues(c, attributes);
        refusal ??= ValidateSize(attributes, attributes.RemoveRange(c.Removed).SetItems(c.Set));
        if (refusal is not null)
            return c.Refuse(refusal);
        return c.Set.ContainsKey(PosixAcl.AccessKey)
            ? PosixRules.SetAcl(s, c, file, facts)
            : Decision.Accept(new AttributesChanged(c.StampAt(facts), c.Name, c.Set, c.Removed), c.Done());
    }

    private static Refusal? ValidateKeys(DirectoryState s, SetAttributes c, FileRecord? file, bool isOfDav)
    {
        foreach (var key in c.Set.Keys.Concat(c.Removed))
        {
            if (!IsKey(key))
                return new Refusal(Errno.Invalid, $"'{key}' is not a valid attribute name; use sys.NAME or user.NAME");
            if (!isOfDav && OwnershipRules.ChangeAttribute(c.Call.Caller, s.Self!, file, key) is { } denied)
                return denied;
        }
        return null;
    }

    private static Refusal? ValidateValues(SetAttributes c, ImmutableSortedDictionary<string, string> attributes)
    {
        foreach (var (key, value) in c.Set)
        {
            if (Check(key, value) is { } bad)
                return bad;
            if (c.OnlyNew && attributes.ContainsKey(key))
                return new Refusal(Errno.Exists, $"'{key}' is already set");
        }
        var missing = c.Removed.FirstOrDefault(key => !attributes.ContainsKey(key));
        return missing is null ? null : new Refusal(Errno.NoData, $"'{missing}' is not set");
    }

    /// <summary>Edits one rule of an ACL. Removing the last rule removes the attribute.</summary>
    public static Decision EditAcl(DirectoryState s, EditAcl c, Facts facts)
    {
        var (attributes, file, refusal) = Find(s, c);
        if (refusal is not null)
            return c.Refuse(refusal);
        var shares = c.MayShare && !attributes.ContainsKey(EntryAcl.EvaluateKey);
        var key =
            shares ? EntryAcl.OwnerKey
            : c.OfUser ? EntryAcl.UserKey
            : EntryAcl.SysKey;
        if (
            (
                shares
                    ? Authorization.Authorize(c.Call.Caller, EntryAction.Share, s.Self!, file).Denial
                    : OwnershipRules.ChangeAttribute(c.Call.Caller, s.Self!, file, key)
            ) is
            { } denied
        )
            return c.Refuse(denied);
        if (c.OfUser && !shares && !attributes.ContainsKey(EntryAcl.EvaluateKey))
            return c.Refuse(Errno.Invalid, $"{EntryAcl.UserKey} has no effect without {EntryAcl.EvaluateKey}");
        var (edit, bad) = AclEdit.Parse(c.Edit, c.OfUser);
        if (bad is not null)
            return c.Refuse(bad);

        var old = attributes.GetValueOrDefault(key, "");
        var rules = edit!.Apply(AclText.Parse(old, c.OfUser).Rules, c.Position);
        var text = AclText.Write(shares && file is null ? WithOwner(rules, s.Self!.Owner.Uid) : rules);
        if ((Check(key, text) ?? ValidateSize(attributes, attributes.SetItem(key, text))) is { } tooLong)
            return c.Refuse(tooLong);
        if (text == old)
            return Decision.Answer(c.Done());
        var none = ImmutableSortedDictionary<string, string>.Empty;
        var changed =
            text.Length == 0
                ? new AttributesChanged(c.StampAt(facts), c.Name, none, [key])
                : new AttributesChanged(c.StampAt(facts), c.Name, none.Add(key, text), []);
        return Decision.Accept(changed, c.Done());
    }

    /// <summary>Adds a rule that keeps the owner's access to what others create in a shared directory.</summary>
    private static ImmutableArray<AclRule> WithOwner(ImmutableArray<AclRule> rules, uint uid)
    {
        var owner = new AclRule(AclSubject.User, uid, "", AclFlags.Read | AclFlags.Write | AclFlags.Browse, 0, 0);
        var others = rules.RemoveAll(owner.IsAbout);
        return others.Any(rule => (rule.Grants & (AclFlags.Write | AclFlags.WriteOnce)) != 0)
            ? others.Add(owner)
            : others;
    }

    private static Refusal? CheckShared(string value)
    {
        const AclFlags allowed = AclFlags.Read | AclFlags.Write | AclFlags.WriteOnce | AclFlags.Browse;
        var (rules, error) = AclText.Parse(value, isUser: true);
        return error
            ?? (
                rules.Any(rule => (rule.Grants & ~allowed) != 0)
                    ? new(Errno.NotPermitted, "an owner may grant only r, w, wo and x")
                    : null
            );
    }

    /// <summary>Returns an error if the value is invalid for the key, or null.</summary>
    public static Refusal? Check(string key, string value) =>
        ValidateLength(key, value)
        ?? Encryption.ValidateAttribute(key, value)
        ?? PosixRules.Check(key, value)
        ?? key switch
        {
            EntryAcl.OwnerKey => CheckShared(value),
            EntryAcl.SysKey or EntryAcl.UserKey => AclText.Parse(value, key == EntryAcl.UserKey).Bad,
            OwnershipRules.MaskKey when OwnershipRules.Octal(value) is null => new Refusal(
                Errno.Invalid,
                $"'{value}' is not an octal mask"
            ),
            _ when key.StartsWith("sys.forced.", StringComparison.Ordinal)
                    && IoPolicy.Check(key["sys.forced.".Length..], value) is { } io => io,
            _ => LayoutPolicy.Check(key, value)
                ?? VersionRules.Check(key, value)
                ?? SizeRules.Check(key, value)
                ?? AccessTimeRules.Check(key, value)
                ?? LruRules.Check(key, value)
                ?? Conversion.Check(key, value),
        };

    /// <summary>Returns the attributes that a new file inherits from the file it replaces, in all protocols.</summary>
    internal static ImmutableSortedDictionary<string, string> InheritedFrom(FileRecord replaced) =>
        AfterOverwrite(ObjectAttributes.AfterOverwrite(TapeCopy.AfterOverwrite(replaced.Attributes)));

    /// <summary>Removes an overwritten file's own ACLs, unless it has the attribute that enables them.</summary>
    public static ImmutableSortedDictionary<string, string> AfterOverwrite(
        ImmutableSortedDictionary<string, string> attributes
    ) =>
        attributes.ContainsKey(EntryAcl.EvaluateKey)
            ? attributes
            : attributes.Remove(EntryAcl.SysKey).Remove(EntryAcl.UserKey);

    /// <summary>
    /// Returns a directory's effective attributes: its own, plus those of the directory named by <see cref="LinkKey"/>
    /// that it does not override.
    /// </summary>
    public static ImmutableSortedDictionary<string, string> Effective(
        ImmutableSortedDictionary<string, string> own,
        ImmutableSortedDictionary<string, string>? linked
    ) => linked is null || linked.IsEmpty ? own : linked.Remove(LinkKey).SetItems(own);

    /// <summary>Returns a directory's effective attributes, using the linked ones sent with the caller.</summary>
    public static ImmutableSortedDictionary<string, string> Effective(Caller caller, DirectoryRecord directory) =>
        caller.Links.IsEmpty || !directory.Attributes.TryGetValue(LinkKey, out var link)
            ? directory.Attributes
            : Effective(
                directory.Attributes,
                caller
                    .Links.Where(l => l.Link == link && l.Key.Length > 0)
                    .ToImmutableSortedDictionary(l => l.Key, l => l.Value)
            );

    /// <summary>
    /// Returns the linked directory whose attributes must be sent with the caller, or null if there is no link or they
    /// are present.
    /// </summary>
    public static string? MissingLink(Caller caller, DirectoryRecord directory) =>
        directory.Attributes.TryGetValue(LinkKey, out var link) && !caller.Links.Any(l => l.Link == link) ? link : null;

    /// <summary>
    /// Returns the attributes that a new subdirectory inherits. Hidden directories for versions or upload parts are not
    /// versioned themselves.
    /// </summary>
    public static ImmutableSortedDictionary<string, string> Inherited(DirectoryRecord parent, string name)
    {
        if ((parent.Mode & Permission.Inherit) == 0)
            return parent.Attributes.RemoveRange(parent.Attributes.Keys.Except([PosixRules.Key, PosixAcl.DefaultKey]));
        var attributes = parent.Attributes.RemoveRange(
            parent.Attributes.Keys.Where(key =>
                DavRules.IsKey(key)
                || ObjectAttributes.IsKey(key)
                || key is PosixAcl.AccessKey or QuotaRules.EnforceKey or PrivateEntries.InheritedKey
                || key is RecipientEntries.Key or AttributeKeys.ShareTop
            )
        );
        return EntryRoles.OfName(name) switch
        {
            EntryRole.StagedUpload => SizeRules.ForParts(attributes.RemoveRange(NotInheritedByHidden)),
            EntryRole.VersionDirectory => attributes.RemoveRange(NotInheritedByHidden),
            _ => attributes,
        };
    }

    private static readonly string[] NotInheritedByHidden =
    [
        "sys.versioning",
        "user.versioning",
        "sys.forced.atomic",
        "user.forced.atomic",
    ];

    private static (ImmutableSortedDictionary<string, string> Attributes, FileRecord? File, Refusal? Refusal) Find(
        DirectoryState s,
        IOwnershipCommand c
    )
    {
        var (file, refusal) = OwnershipRules.FindFileOrSelf(s, c);
        return (file?.Attributes ?? s.Self!.Attributes, file, refusal);
    }

    private static Refusal? ValidateLength(string key, string value) =>
        Encoding.UTF8.GetByteCount(value) is > MaxValue and var length && !IsBinaryWithinLimit(value)
            ? new Refusal(Errno.Invalid, $"the value of '{key}' has {length} bytes, the limit is {MaxValue}")
            : null;

    /// <summary>Checks whether the value is binary and its decoded size is within the limit.</summary>
    private static bool IsBinaryWithinLimit(string value) =>
        value.StartsWith(AttributeKeys.BinaryPrefix, StringComparison.Ordinal)
        && Base64.IsValid(value.AsSpan(AttributeKeys.BinaryPrefix.Length), out var length)
        && length <= MaxValue;

    /// <summary>Checks the total size of the attributes. An entry that is over the limit may still shrink.</summary>
    internal static Refusal? ValidateSize(
        ImmutableSortedDictionary<string, string> before,
        ImmutableSortedDictionary<string, string> after
    ) =>
        SizeOf(after) is > MaxAll and var size && size > SizeOf(before)
            ? new Refusal(Errno.NoSpace, $"the attributes would total {size} bytes; the limit is {MaxAll}")
            : null;

    private static long SizeOf(ImmutableSortedDictionary<string, string> attributes) =>
        attributes
            .Where(a => !RecycleBinKeys.Contains(a.Key))
            .Sum(a => (long)Encoding.UTF8.GetByteCount(a.Key) + Encoding.UTF8.GetByteCount(a.Value));

    internal static bool IsKey(string key) =>
        key.Length <= MaxKey
        && key.All(AttributeKeys.Allows)
        && (
            (key.StartsWith("sys.", StringComparison.Ordinal) && key.Length > 4)
            || (key.StartsWith("user.", StringComparison.Ordinal) && key.Length > 5)
        );
}
