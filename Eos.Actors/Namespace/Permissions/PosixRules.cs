using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Enforces per-file modes. They apply in directories with <see cref="Key"/>, which is always inherited, and to private
/// files moved out of such a directory, which take the attribute along.
/// </summary>
internal static class PosixRules
{
    public const string Key = AttributeKeys.Permissions,
        Posix = "posix";

    private const uint OwnerWrites = 0x80,
        OthersRead = 0x4,
        GroupAndOthers = 0x3f;

    public static bool IsPosix(this DirectoryRecord directory) => IsSet(directory.Attributes);

    public static bool ModeApplies(DirectoryRecord directory, FileRecord file) =>
        !file.IsLink && (directory.IsPosix() || IsSet(file.Attributes));

    public static bool IsPrivate(DirectoryRecord directory, FileRecord file) =>
        (file.Mode & OthersRead) == 0 && ModeApplies(directory, file);

    /// <summary>Returns the permissions that a directory's mode and POSIX ACL give the caller.</summary>
    public static Need BitsOf(Caller caller, DirectoryRecord directory) =>
        BitsOf(caller, directory.Owner, directory.Mode, directory.Attributes);

    /// <summary>
    /// Checks whether the caller may read or write a file whose mode applies. The file's own EOS ACLs apply in full.
    /// Directory ACLs and tokens grant at most the owner's permissions, and none on an owner-only file.
    /// </summary>
    /// <param name="granted">The combined rights from the directory's and file's EOS ACLs, or a token.</param>
    public static bool Allows(Caller caller, FileRecord file, Need need, AclRights granted)
    {
        var flag = need == Need.Read ? AclFlags.Read : AclFlags.Write;
        var isOwnerOnly = (file.Mode & GroupAndOthers) == 0;
        var ownerMay = ((Need)(file.Mode >> 6)).HasFlag(need);
        if (caller.Token is { } token)
            return granted.Grants(flag)
                && (
                    token.Issuer is not null
                    || caller.Uid == 0
                    || (ownerMay && (!isOwnerOnly || caller.Uid == file.Owner.Uid))
                );
        if (caller.IsLent && isOwnerOnly)
            return false;
        if (BitsOf(caller, file.Owner, file.Mode, file.Attributes).HasFlag(need))
            return true;
        var own = EntryAcl.Parse(file.Attributes);
        return caller.Uid != file.Owner.Uid
            && (
                (ownerMay && !isOwnerOnly && granted.Grants(flag))
                || AclRights
                    .Evaluate(caller, [], own.Sys.About(caller).AsSpan(), own.Shared.About(caller).AsSpan())
                    .Grants(flag)
            );
    }

    /// <summary>Returns the entry as writable for its owner, who has it open, whatever its mode is now.</summary>
    public static DirectoryEntry? AsOpened(Caller caller, DirectoryEntry? entry) =>
        entry is FileEntry { File: var file } own && file.Owner.Uid == caller.Uid
            ? own with
            {
                File = file with { Mode = file.Mode | OwnerWrites },
            }
            : entry;

    /// <summary>Marks a private file that leaves its directory, so that its mode still applies.</summary>
    public static FileRecord Leaving(DirectoryRecord directory, FileRecord file) =>
        IsPrivate(directory, file) ? file with { Attributes = file.Attributes.SetItem(Key, Posix) } : file;

    /// <summary>Removes the per-file POSIX marker from a file that moves into a POSIX directory.</summary>
    public static FileRecord Arriving(DirectoryRecord directory, FileRecord file) =>
        directory.IsPosix() ? file with { Attributes = file.Attributes.Remove(Key) } : file;

    /// <summary>Stores a command's access ACL together with the mode derived from it.</summary>
    public static Decision SetAcl(DirectoryState s, SetAttributes c, FileRecord? file, Facts facts)
    {
        var (mode, setIds) = file is null ? (s.Self!.Mode, s.Self.SetIds) : (file.Mode, file.SetIds);
        var acl = PosixAcl.Parse(c.Set[PosixAcl.AccessKey])!.WithMode(mode);
        var bits =
            (mode & Permission.Sticky)
            | acl.Mode
            | ((mode & Permission.Inherit) == 0 ? OwnershipRules.NoInheritance : 0);
        var changed = OwnershipRules.ChangeMode(
            s,
            new ChangeMode(c.Directory, c.Call, c.Name, bits) { SetIds = setIds },
            facts
        );
        var attributes = acl.IsExtended
            ? new AttributesChanged(
                c.StampAt(facts),
                c.Name,
                c.Set.SetItem(PosixAcl.AccessKey, acl.StoredText),
                c.Removed
            )
            : new AttributesChanged(
                c.StampAt(facts),
                c.Name,
                c.Set.Remove(PosixAcl.AccessKey),
                c.Removed.Add(PosixAcl.AccessKey)
            );
        return changed.Events.IsEmpty ? changed : changed.And(attributes);
    }

    /// <summary>Returns an error if the attribute is a POSIX setting or ACL with an invalid value.</summary>
    public static Refusal? Check(string key, string value) =>
        key switch
        {
            Key when value != Posix => new(Errno.Invalid, $"{Key} must be '{Posix}' or unset"),
            PosixAcl.AccessKey
            or PosixAcl.DefaultKey
                when PosixAcl.Parse(value) is not { } acl || (key == PosixAcl.DefaultKey && !acl.IsComplete) => new(
                Errno.Invalid,
                $"'{value}' is not a valid POSIX ACL; example: u::rwx,u:1001:r-x,g::r-x,m::r-x,o::---"
            ),
            _ => null,
        };

    /// <summary>Allows a POSIX ACL change where such ACLs apply and the caller may change the mode.</summary>
    public static Refusal? MayChangeAcl(Caller caller, DirectoryRecord directory, FileRecord? file, string key) =>
        (file is null ? directory.IsPosix() : ModeApplies(directory, file) && key == PosixAcl.AccessKey)
            ? OwnershipRules.MayChangeMode(caller, directory, file)
            : new Refusal(
                Errno.NotSupported,
                $"POSIX ACLs require {Key}={Posix}, and only directories can have a default ACL"
            );

    private static bool IsSet(ImmutableSortedDictionary<string, string> attributes) =>
        attributes.TryGetValue(Key, out var value) && value == Posix;

    private static Need BitsOf(
        Caller caller,
        Owner owner,
        uint mode,
        ImmutableSortedDictionary<string, string> attributes
    )
    {
        if (caller.Uid == owner.Uid || PosixAcl.Of(attributes, mode) is not { } acl)
            return Permission.FindNeeds(mode, owner.Uid, owner.Gid, caller);
        var matching = acl.Entries.RemoveAll(entry => entry.Tag != 'u' || entry.Id != caller.Uid);
        if (matching.IsEmpty)
            matching = acl.Entries.RemoveAll(entry => entry.Tag != 'g' || !caller.IsIn(entry.Id ?? owner.Gid));
        return (Need)(
            matching.IsEmpty ? mode & 7 : matching.Aggregate(0u, (all, entry) => all | entry.Bits) & (mode >> 3)
        );
    }
}
