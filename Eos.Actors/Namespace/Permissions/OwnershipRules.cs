using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Decides on changes to an entry's mode and owner. A directory is governed by its own ACLs, a file by its directory's
/// and its own. Checks return EPERM, or null if allowed.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class OwnershipRules
{
    /// <summary>The directory attribute that masks every new mode. Where it is set, <c>!m</c> does not apply.</summary>
    public const string MaskKey = "sys.mask";

    public const string OwnerKey = "sys.owner.auth";

    /// <summary>The mode flag that stops sub-directories from inheriting attributes (4000 in EOS).</summary>
    public const uint NoInheritance = 0x800;

    private const uint PermissionBits = 0x1ff;
    private const uint Sticky = Permission.Sticky;

    public static Decision ChangeMode(DirectoryState s, ChangeMode c, Facts facts)
    {
        var (file, refusal) = FindFileOrSelf(s, c);
        if ((refusal ?? MayChangeMode(c.Call.Caller, s.Self!, file)) is { } denied)
            return c.Refuse(denied);
        var mask = Octal(AttributeRules.Effective(c.Call.Caller, s.Self!).GetValueOrDefault(MaskKey, "777"))
            ?? PermissionBits;
        var mode = c.Mode & (mask | Sticky) & (PermissionBits | Sticky);
        if (file is null && (c.Mode & NoInheritance) == 0)
            mode |= Permission.Inherit;
        var mayKeep =
            file is null && s.Self!.IsPosix() && ((c.SetIds & SetIds.Exact) == 0 || (c.SetIds & SetIds.Group) != 0);
        var kept = mayKeep ? s.Self!.SetIds & SetIds.Group : 0;
        return Decision.Accept(
            new ModeChanged(c.StampAt(facts), c.Name, mode)
            {
                SetIds = AllowedSetIds(c.Call.Caller, file?.Owner ?? s.Self!.Owner, c.SetIds) | kept,
            },
            c.Done(),
            file is null ? InformParent(s, c, s.Self!.Owner, mode) : []
        );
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
    public static Refusal? MayChangeMode(Caller caller, DirectoryRecord directory, FileRecord? file)
    {
        if (caller.IsRoot || caller.IsAdmin)
            return null;
        var rights = AccessRules.RightsOf(caller, directory, file);
        var owns = caller.Uid == (file?.Owner ?? directory.Owner).Uid && caller.Token is null;
        var isKept =
            rights.Denies(AclFlags.ChangeMode) && !AttributeRules.Effective(caller, directory).ContainsKey(MaskKey);
        return (owns && !isKept) || rights.Grants(AclFlags.ChangeMode)
            ? null
            : NotPermitted("no permission to change the mode");
    }

    /// <summary>
    /// Allows an owner change with <c>c</c> in <c>sys.acl</c>. With <c>c</c> in <c>user.acl</c>, owners may give away
    /// files (not directories) and others may take ownership. POSIX owners may switch to one of their groups.
    /// </summary>
    public static Refusal? MayChangeOwner(Caller caller, DirectoryRecord directory, FileRecord? file, Owner wanted)
    {
        if (caller.IsPrivileged)
            return null;
        var rights = AccessRules.RightsOf(caller, directory, file);
        var now = file?.Owner ?? directory.Owner;
        var isSelf = wanted.Uid == caller.Uid && (wanted.Gid == now.Gid || caller.IsIn(wanted.Gid));
        var ownsFile = file is not null && caller.Uid == now.Uid;
        var changesOwnGroup =
            isSelf
            && caller.Uid == now.Uid
            && caller.Token is null
            && !rights.Denies(AclFlags.ChangeOwner)
            && (directory.IsPosix() || (file is not null && PosixRules.ModeApplies(directory, file)));
        return changesOwnGroup || rights.Grants(AclFlags.ChangeOwner) || (rights.TakesOwnership && (ownsFile || isSelf))
            ? null
            : NotPermitted("no permission to change the owner");
    }

    /// <summary>
    /// Checks an attribute change: <c>sys.acl</c> needs <c>A</c>, other <c>sys.*</c> keys <c>X</c>, and <c>user.*</c>
    /// ownership; sudoers are exempt. A link to another directory imports its ACLs and needs both rights.
    /// </summary>
    public static Refusal? ChangeAttribute(Caller caller, DirectoryRecord directory, FileRecord? file, string key)
    {
        if (PosixAcl.IsKey(key))
            return PosixRules.MayChangeAcl(caller, directory, file, key);
        if (caller.IsRoot || caller.IsSudoer)
            return null;
        var needed = key switch
        {
            EntryAcl.SysKey => AclFlags.SysAcl,
            AttributeRules.LinkKey => AclFlags.SysAcl | AclFlags.SysAttributes,
            _ => AclFlags.SysAttributes,
        };
        var may = key.StartsWith("sys.", StringComparison.Ordinal)
            ? AccessRules.RightsOf(caller, directory, file).Granted.HasFlag(needed)
            : caller.Uid == (file?.Owner ?? directory.Owner).Uid && caller.Token is null;
        return may ? null : NotPermitted($"no permission to change '{key}'");
    }

    /// <summary>
    /// Returns the owner of a new entry: the caller, or the directory's owner if <see cref="OwnerKey"/> lists the
    /// caller as <c>protocol:name</c> or is <c>*</c>.
    /// </summary>
    public static Owner OwnerOfNew(Caller caller, DirectoryRecord directory) =>
        AttributeRules.Effective(caller, directory).TryGetValue(OwnerKey, out var listed)
        && (listed == "*" || (caller.Auth.Length > 0 && listed.Split(',').Contains(caller.Auth)))
            ? directory.Owner
            : new Owner(
                caller.Uid,
                (directory.SetIds & SetIds.Group) != 0 && directory.IsPosix() ? directory.Owner.Gid : caller.Gid
            );

    /// <summary>Allows owners to share an entry only if they could make it public through its mode.</summary>
    internal static Refusal? MayShare(Caller caller, DirectoryRecord directory, FileRecord? file)
    {
        var owner = (file?.Owner ?? directory.Owner).Uid;
        if (caller.Uid != owner)
            return NotPermitted($"only the owner (uid {owner}) can share or unshare it");
        if (caller.Token is not null)
            return NotPermitted("a token does not allow sharing or unsharing; log in as the owner");
        if (AttributeRules.Effective(caller, directory).ContainsKey(MaskKey))
            return NotPermitted($"the directory has {MaskKey}, so only an administrator can share or unshare it");
        if (file is not null && !PosixRules.ModeApplies(directory, file))
            return NotPermitted("the file has no POSIX permissions of its own; share or unshare its directory instead");
        return MayChangeMode(caller, directory, file);
    }

    /// <summary>Checks whether the caller may see <c>sys.*</c> attributes, by being allowed to change some.</summary>
    public static bool SeesSystemAttributes(Caller caller, DirectoryRecord directory, FileRecord? file = null) =>
        caller.IsRoot
        || caller.IsSudoer
        || caller.IsAdmin
        || AccessRules.RightsOf(caller, directory, file).Grants(AclFlags.SysAcl | AclFlags.SysAttributes);

    /// <summary>Parses an octal number of at most four digits. Returns null if the text is invalid.</summary>
    public static uint? Octal(string text)
    {
        if (text.Length is 0 or > 4 || text.Any(c => c is < '0' or > '7'))
            return null;
        return text.Aggregate(0u, (value, c) => value * 8 + (uint)(c - '0'));
    }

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

    private static Refusal NotPermitted(string text) => new(Errno.NotPermitted, text);
}
