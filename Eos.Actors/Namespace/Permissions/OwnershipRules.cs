using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Changing what an entry is: its mode, its owner. Of a directory by its own rules, of a file by those of its directory
/// and its own. EPERM; null: allowed.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class OwnershipRules
{
    /// <summary>
    /// A directory with this attribute masks every mode that is given, and then nobody is kept from giving one.
    /// </summary>
    public const string MaskKey = "sys.mask";

    public const string OwnerKey = "sys.owner.auth";

    /// <summary>In a mode that is given: sub-directories are not to take over attributes (EOS's 4000).</summary>
    public const uint NoInheritance = 0x800;

    private const uint Bits = 0x1ff;
    private const uint Sticky = Permission.Sticky;

    public static Decision ChangeMode(DirectoryState s, ChangeMode c, Facts facts)
    {
        var (file, refusal) = FindFileOrSelf(s, c);
        if ((refusal ?? MayChangeMode(c.Call.Caller, s.Self!, file)) is { } denied)
            return c.Refuse(denied);
        var mask = Octal(AttributeRules.Effective(c.Call.Caller, s.Self!).GetValueOrDefault(MaskKey, "777")) ?? Bits;
        var mode = c.Mode & (mask | Sticky) & (Bits | Sticky);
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

    /// <summary>A program may run as its owner only by his will, and in a group only if he is in it.</summary>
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

    /// <summary>In the parent, which decides about removing and renaming by the owner.</summary>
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

    /// <summary>The owner unless rules say `!m`, and whoever has `m`.</summary>
    public static Refusal? MayChangeMode(Caller caller, DirectoryRecord directory, FileRecord? file)
    {
        if (caller.IsRoot || caller.IsAdmin)
            return null;
        var rights = AccessRules.RightsOf(caller, directory, file);
        var owns = caller.Uid == (file?.Owner ?? directory.Owner).Uid && caller.Token is null;
        var isKept =
            rights.Denies(AclFlags.ChangeMode) && !AttributeRules.Effective(caller, directory).ContainsKey(MaskKey);
        return (owns && !isKept) || rights.Grants(AclFlags.ChangeMode) ? null : No("no permission to change the mode");
    }

    /// <summary>
    /// Those with `c` in `sys.acl`. With `c` in `user.acl` an owner may give a file away, but no directory, and others
    /// may take: to themselves and a group of theirs. With POSIX permissions an owner may choose a group of his.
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
            && (directory.IsPosix() || (file is not null && PosixRules.Counts(directory, file)));
        return changesOwnGroup || rights.Grants(AclFlags.ChangeOwner) || (rights.TakesOwnership && (ownsFile || isSelf))
            ? null
            : No("no permission to change the owner");
    }

    /// <summary>
    /// `sys.acl` with `A`, other `sys.*` with `X`, `user.*` as owner; a sudoer all. A link to another directory brings
    /// its rules, and needs both.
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
        return may ? null : No($"no permission to change '{key}'");
    }

    /// <summary>
    /// Whose a new entry is: the caller's, or the directory owner's where <see cref="OwnerKey"/> names the caller as
    /// `protocol:name`, or everybody as `*`.
    /// </summary>
    public static Owner OwnerOfNew(Caller caller, DirectoryRecord directory) =>
        AttributeRules.Effective(caller, directory).TryGetValue(OwnerKey, out var listed)
        && (listed == "*" || (caller.Auth.Length > 0 && listed.Split(',').Contains(caller.Auth)))
            ? directory.Owner
            : new Owner(
                caller.Uid,
                (directory.SetIds & SetIds.Group) != 0 && directory.IsPosix() ? directory.Owner.Gid : caller.Gid
            );

    /// <summary>An owner may share what he could open to everybody by its mode.</summary>
    internal static Refusal? MayShare(Caller caller, DirectoryRecord directory, FileRecord? file) =>
        caller.Uid == (file?.Owner ?? directory.Owner).Uid
        && caller.Token is null
        && !AttributeRules.Effective(caller, directory).ContainsKey(MaskKey)
        && (file is null || PosixRules.Counts(directory, file))
            ? MayChangeMode(caller, directory, file)
            : No($"only an owner shares, and not under {MaskKey}; a file needs POSIX permissions");

    /// <summary>`sys.*` is shown to those who may change some of it.</summary>
    public static bool SeesSystemAttributes(Caller caller, DirectoryRecord directory, FileRecord? file = null) =>
        caller.IsRoot
        || caller.IsSudoer
        || caller.IsAdmin
        || AccessRules.RightsOf(caller, directory, file).Grants(AclFlags.SysAcl | AclFlags.SysAttributes);

    /// <summary>Null: not an octal number of at most four digits.</summary>
    public static uint? Octal(string text)
    {
        if (text.Length is 0 or > 4 || text.Any(c => c is < '0' or > '7'))
            return null;
        return text.Aggregate(0u, (value, c) => value * 8 + (uint)(c - '0'));
    }

    /// <summary>The file that a command names, or null for the directory itself.</summary>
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

    private static Refusal No(string text) => new(Errno.NotPermitted, text);
}
