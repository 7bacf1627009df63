using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Determines where per-file modes count: in directories with <see cref="Key"/>, which is always inherited, and for
/// files that have the attribute themselves. See <see cref="PrivateMarks"/> for the older trees that lack it.
/// </summary>
internal static class PosixRules
{
    public const string Key = AttributeKeys.Permissions,
        Posix = AttributeKeys.Posix;

    public static bool IsPosix(this DirectoryRecord directory) => AttributeKeys.IsPosix(directory.Attributes);

    public static bool ModeApplies(DirectoryRecord directory, FileRecord file) =>
        PrivateEntries.HasOwnMode(directory, file);

    public static bool IsPrivate(DirectoryRecord directory, FileRecord file) =>
        (file.Mode & Modes.OthersRead) == 0 && ModeApplies(directory, file);

    /// <summary>Returns the entry as writable for its owner, who has it open, whatever its mode is now.</summary>
    public static DirectoryEntry? AsOpened(Caller caller, DirectoryEntry? entry) =>
        entry is FileEntry { File: var file } own && file.Owner.Uid == caller.Uid
            ? own with
            {
                File = file with { Mode = file.Mode | Modes.OwnerWrite },
            }
            : entry;

    /// <summary>Marks a private file that leaves its directory, so that its mode still applies.</summary>
    public static FileRecord Leaving(DirectoryRecord directory, FileRecord file) =>
        IsPrivate(directory, file) ? file with { Attributes = file.Attributes.SetItem(Key, Posix) } : file;

    /// <summary>Removes the per-file POSIX marker from a file that moves into a POSIX directory.</summary>
    public static FileRecord Arriving(DirectoryRecord directory, FileRecord file) =>
        directory.IsPosix() ? file with { Attributes = file.Attributes.Remove(Key) } : file;

    /// <summary>Rejects a POSIX ACL on an older directory while nodes may run that would ignore it.</summary>
    public static Refusal? CheckAclFormat(DirectoryRecord directory, IEnumerable<string> keys, int format) =>
        !directory.IsPosix() && keys.Any(PosixAcl.IsKey)
            ? Levels.Require(Levels.SafeDefaultsFormat, format, "a POSIX ACL on this directory")
            : null;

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
            new ChangeMode(c.Directory, c.Call, c.Name, bits)
            {
                SetIds = acl.IsExtended ? setIds | SetIds.KeepsMark : setIds,
            },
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
}
