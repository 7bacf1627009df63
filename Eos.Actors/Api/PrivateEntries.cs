using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// Tells entries that were made private on purpose from those whose mode was merely inherited. Shares and teams get
/// access only to the latter.
/// </summary>
internal static class PrivateEntries
{
    /// <summary>The attribute that marks an inherited mode. A change of the mode removes it.</summary>
    public const string InheritedKey = "sys.mode.inherited";

    /// <summary>The warning for a request that leaves private entries in a team's directory.</summary>
    public const string TeamWarning =
        "private entries stay closed to the team; their owner opens them with 'eos share open --all PATH'";

    private const uint Read = 4,
        ReadAndWrite = 6;

    /// <summary>
    /// Checks whether an entry is private, which means that it stays closed when a directory above it is shared. Access
    /// decisions and marks both use this rule. A private directory also closes everything below it.
    /// </summary>
    /// <param name="file">A file in the directory, or null for the directory itself.</param>
    public static bool IsPrivate(DirectoryRecord directory, FileRecord? file = null) =>
        file is null
            ? IsPrivate(directory.Mode, directory.Attributes)
            : HasOwnMode(directory, file) && IsPrivate(file.Mode, file.Attributes);

    /// <summary>Checks whether a file's mode applies. Otherwise, only its directory's permissions do.</summary>
    public static bool HasOwnMode(DirectoryRecord directory, FileRecord file) =>
        !file.IsLink && HasOwnMode(directory.Attributes, file.Attributes);

    /// <summary>Checks whether a file's mode applies, by its attributes and those of its directory.</summary>
    public static bool HasOwnMode(
        ImmutableSortedDictionary<string, string> directory,
        ImmutableSortedDictionary<string, string> file
    ) => AttributeKeys.IsPosix(directory) || AttributeKeys.IsPosix(file);

    /// <summary>Checks whether others cannot read, and the group has less access than the owner.</summary>
    public static bool IsPrivate(uint mode)
    {
        var (owner, group) = ((mode >> 6) & ReadAndWrite, (mode >> 3) & ReadAndWrite);
        return (mode & Read) == 0 && ((group & Read) == 0 || (owner & ~group) != 0);
    }

    public static bool IsPrivate(uint mode, ImmutableSortedDictionary<string, string> attributes) =>
        IsPrivate(WithoutMask(mode, attributes)) && !attributes.ContainsKey(InheritedKey);

    /// <summary>
    /// Returns a mode whose group bits are what the entry's own group has. With a POSIX ACL they are its mask, which
    /// <c>setfacl</c> raises for a single user.
    /// </summary>
    public static uint WithoutMask(uint mode, IReadOnlyDictionary<string, string> attributes) =>
        PosixAcl.Of(attributes, mode)?.Find('g') is { } group ? mode & (~Modes.GroupBits | (group << 3)) : mode;

    /// <summary>Checks for a private entry whose mode alone does not show that.</summary>
    public static bool IsHiddenByMask(uint mode, ImmutableSortedDictionary<string, string> attributes) =>
        !IsPrivate(mode) && IsPrivate(mode, attributes);

    /// <summary>Checks whether a directory outside POSIX trees marks the mode that subdirectories inherit.</summary>
    public static bool MarksChildren(ImmutableSortedDictionary<string, string> attributes) =>
        attributes.ContainsKey(InheritedKey) || attributes.ContainsKey(AttributeKeys.ShareTop);

    /// <summary>
    /// Returns the mode that a mount shows for an inherited one: 755 for 700, and 644 for 600. Programs copy the mode
    /// that they see, and a copy with 700 would be private.
    /// </summary>
    public static uint Shown(uint mode) =>
        mode | (mode & Modes.OwnerReadExecute) >> 3 | (mode & Modes.OwnerReadExecute) >> 6;

    /// <summary>
    /// Returns the mode to store for a mount's <c>chmod</c> that changes only the owner's bits of the
    /// <see cref="Shown"/> mode, or null for any other change.
    /// </summary>
    public static uint? FromShown(uint wanted, uint stored)
    {
        var kept = (wanted & ~Modes.GroupAndOthers) | (stored & Modes.GroupAndOthers);
        var isForOwner = ((wanted ^ Shown(stored)) & Modes.GroupAndOthers) == 0 || wanted == Shown(kept);
        return isForOwner && IsPrivate(kept) && !IsPrivate(wanted) ? kept : null;
    }

    /// <summary>Returns the mode in which the group has the owner's permissions.</summary>
    public static uint ForTeam(uint mode) => mode | ((mode >> 3) & Modes.GroupBits);
}
