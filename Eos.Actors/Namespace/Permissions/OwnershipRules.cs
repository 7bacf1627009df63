using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Changes an entry's mode and owner. Checks return EPERM, or null if allowed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class OwnershipRules
{
    /// <summary>The directory attribute that masks every new mode. Where it is set, <c>!m</c> does not apply.</summary>
    public const string MaskKey = "sys.mask";

    public const string OwnerKey = "sys.owner.auth";

    /// <summary>The mode flag that stops sub-directories from inheriting attributes (4000 in EOS).</summary>
    public const uint NoInheritance = Modes.SetUserId;

    private const uint Sticky = Permission.Sticky;

    public static Decision ChangeMode(DirectoryState s, ChangeMode c, Facts facts)
    {
        var (file, refusal) = FindFileOrSelf(s, c);
        if ((refusal ?? MayChangeMode(c.Call.Caller, s.Self!, file)) is { } denied)
            return c.Refuse(denied);
        var mask = Octal(AttributeRules.Effective(c.Call.Caller, s.Self!).GetValueOrDefault(MaskKey, "777"))
            ?? Modes.Permissions;
        var mode = c.Mode & (mask | Sticky) & (Modes.Permissions | Sticky);
        if (file is null && (c.Mode & NoInheritance) == 0)
            mode |= Permission.Inherit;
        var mayKeep = file is null && ((c.SetIds & SetIds.Exact) == 0 || (c.SetIds & SetIds.Group) != 0);
        var kept = mayKeep ? s.Self!.SetIds & SetIds.Group : 0;
        var changed = new ModeChanged(c.StampAt(facts), c.Name, mode)
        {
            SetIds = AllowedSetIds(c.Call.Caller, file?.Owner ?? s.Self!.Owner, c.SetIds) | kept,
        };
        return AcceptMode(s, c, file, changed);
    }

    /// <summary>Stores a new mode, and whether it makes the entry private on purpose.</summary>
    private static Decision AcceptMode(DirectoryState s, ChangeMode c, FileRecord? file, ModeChanged changed)
    {
        var owner = file?.Owner ?? s.Self!.Owner;
        var attributes = file?.Attributes ?? s.Self!.Attributes;
        var closes =
            PrivateEntries.IsPrivate(changed.Mode) && !PrivateEntries.IsPrivate(file?.Mode ?? s.Self!.Mode, attributes);
        var staysOpen = closes && (c.SetIds & SetIds.StaysOpen) != 0;

        var none = attributes.Clear();
        List<IEvent> events = [changed];
        if (staysOpen)
            events.Add(new AttributesChanged(changed.Stamp, c.Name, none.Add(PrivateEntries.InheritedKey, "1"), []));
        else if (attributes.ContainsKey(PrivateEntries.InheritedKey))
            events.Add(new AttributesChanged(changed.Stamp, c.Name, none, [PrivateEntries.InheritedKey]));
        if (file is not null && PrivateMarks.AfterChmod(s.Self!, file, c, changed.Stamp) is { } marked)
            events.Add(marked);

        // The entry would otherwise stay open to the recipient who created it.
        var isOnPurpose = PrivateEntries.IsPrivate(changed.Mode) && (c.SetIds & SetIds.StaysOpen) == 0;
        if (isOnPurpose && RecipientEntries.IsSharer(c.Call.Caller, owner, attributes))
        {
            owner = OwnerOfNew(c.Call.Caller, s.Self!) with { Uid = c.Call.Caller.Uid };
            events.Add(new OwnerChanged(changed.Stamp, c.Name, owner));
        }

        return new([.. events], c.Done(), file is null ? InformParent(s, c, owner, changed.Mode) : []);
    }

    /// <summary>Limits set-ID bits: only the owner may set them, and setgid only as a group member.</summary>
    internal static uint AllowedSetIds(Caller caller, Owner owner, uint wanted)
    {
        if (caller.IsRoot)
            return wanted & SetIds.Both;
        if (caller.Uid != owner.Uid)
            return 0;
        return wanted & (caller.IsIn(owner.Gid) ? SetIds.Both : SetIds.User);
    }

    public static Decision ChangeOwner(DirectoryState s, ChangeOwner c, Facts facts)
    {
        var (file, refusal) = FindFileOrSelf(s, c);
        var now = file?.Owner ?? s.Self!.Owner;
        var wanted = new Owner(c.Uid ?? now.Uid, c.Gid ?? now.Gid);
        if ((refusal ?? MayChangeOwner(c.Call.Caller, s.Self!, file, wanted)) is { } denied)
            return c.Refuse(denied);
        return Decision.Accept(
            new OwnerChanged(c.StampAt(facts), c.Name, wanted),
            c.Done(),
            file is null ? InformParent(s, c, wanted, s.Self!.Mode) : []
        );
    }

    /// <summary>Updates the parent's copy of a child's owner and mode, used for removals and renames.</summary>
    public static Decision ChildIs(DirectoryState s, ChildIs c, Facts facts)
    {
        var child = s.Entries.ChildOf(c.Child);
        if (child is null || (child.Seed.Owner == c.Owner && child.Seed.Mode == c.Mode))
            return Decision.Answer(c.Done());
        var learnt = new ChildLearnt(c.StampAt(facts), child.Name, c.Child, c.Owner, c.Mode);
        return Decision.Accept(learnt, c.Done());
    }

    internal static ImmutableArray<Effect> InformParent(DirectoryState s, ICommand c, Owner owner, uint mode)
    {
        var self = s.Self!;
        if (self.Id == DirectoryId.Root)
            return [];
        var call = new Call(c.Call.Op, 0, Caller.Root);
        return [new Effect.SendCommand(new ChildIs(self.Parent, call, self.Id, owner, mode))];
    }

    /// <summary>Allows a mode change for the owner, unless denied by !m, and for anyone granted m.</summary>
    public static Refusal? MayChangeMode(Caller caller, DirectoryRecord directory, FileRecord? file) =>
        Authorization.Authorize(caller, EntryAction.ChangeMode, directory, file).Denial;

    /// <summary>Allows an owner change with <c>c</c>, and lets owners switch to one of their groups.</summary>
    public static Refusal? MayChangeOwner(Caller caller, DirectoryRecord directory, FileRecord? file, Owner wanted) =>
        Authorization.Authorize(caller, EntryAction.ChangeOwner(wanted), directory, file).Denial;

    /// <summary>Allows a change of <c>sys.*</c> keys by ACL flags, and of <c>user.*</c> keys by ownership.</summary>
    public static Refusal? ChangeAttribute(Caller caller, DirectoryRecord directory, FileRecord? file, string key) =>
        Authorization.Authorize(caller, EntryAction.ChangeAttribute(key), directory, file).Denial;

    /// <summary>
    /// Returns the owner of a new entry: the caller, or the directory's owner if <see cref="OwnerKey"/> lists the
    /// caller as <c>protocol:name</c> or is <c>*</c>.
    /// </summary>
    public static Owner OwnerOfNew(Caller caller, DirectoryRecord directory) =>
        AttributeRules.Effective(caller, directory).TryGetValue(OwnerKey, out var listed)
        && (listed == "*" || (caller.Auth.Length > 0 && listed.Split(',').Contains(caller.Auth)))
            ? directory.Owner
            : new Owner(caller.Uid, (directory.SetIds & SetIds.Group) != 0 ? directory.Owner.Gid : caller.Gid);

    /// <summary>Checks whether the caller may see <c>sys.*</c> attributes, by being allowed to change some.</summary>
    public static bool SeesSystemAttributes(Caller caller, DirectoryRecord directory, FileRecord? file = null) =>
        Authorization.Authorize(caller, EntryAction.SeeSystemAttributes, directory, file).IsAllowed;

    /// <summary>Parses an octal number of at most four digits. Returns null if the text is invalid.</summary>
    public static uint? Octal(string text) => Modes.TryParse(text);

    /// <summary>Returns the file that a command names, or a null file if it names the directory itself.</summary>
    internal static (FileRecord? File, Refusal? Refusal) FindFileOrSelf(DirectoryState s, IOwnershipCommand c)
    {
        if (c.Name.Length == 0)
            return (null, null);
        return s.Entries.Find(c.Name) switch
        {
            FileEntry entry => (entry.File, null),
            null => (null, new Refusal(Errno.NoEntry, $"no such file '{c.Name}'")),
            _ => (null, new Refusal(Errno.IsADirectory, $"'{c.Name}' is a directory")),
        };
    }
}
