using Eos.Api;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Limits the permissions that a sync gives an existing entry, or the top of its copy.</summary>
internal static class SyncAccess
{
    /// <summary>The warning for a top that has lost permissions because of the directories above its source.</summary>
    public const string AncestorsWarning =
        "is closed to the users whom the directories above its source keep out; use --widen to open it";

    /// <summary>Returns the top of a source with the restrictions of the directories above it.</summary>
    /// <param name="keepsOwners">Whether the copies get the owners of their originals.</param>
    public static SyncEntry LimitTop(SyncEntry top, SourceAncestors ancestors, bool keepsOwners)
    {
        var narrowed = ancestors.Narrow(top.AsDirectory);
        var limited = top with
        {
            Owner = keepsOwners ? narrowed.Owner : top.Owner,
            Attributes = narrowed.Attributes.Remove(AttributeKeys.SysAcl),
        };
        return ancestors.HasDenials
            ? top with
            {
                WideningReason = "an ACL or a bucket policy above it has deny rules that a copy would lose",
            }
            : limited.WithMode(narrowed.Mode);
    }

    /// <summary>
    /// Returns the wanted properties of an entry if they open it to nobody. Otherwise it keeps its owner and ACL, and
    /// only loses permissions. A private entry stays private.
    /// </summary>
    /// <param name="setsOwner">Whether the user has asked for the wanted owner.</param>
    public static SyncEntry Limit(SyncEntry wanted, SyncEntry existing, bool setsOwner)
    {
        // Even a mode that only loses permissions, as from 640 to 440, can open an entry to shares.
        var limited = Narrow(wanted, existing, setsOwner);
        return
            existing.IsPrivate
            && !PrivateEntries.IsPrivate(PrivateEntries.WithoutMask(limited.Mode, limited.Attributes))
            ? limited.WithMode(limited.Mode & ~Modes.GroupAndOthers)
            : limited;
    }

    private static SyncEntry Narrow(SyncEntry wanted, SyncEntry existing, bool setsOwner)
    {
        if (setsOwner || IsPublicPlaceholder(existing))
            existing = existing with { Owner = wanted.Owner };
        var allowsRemovals =
            (existing.Mode & ~wanted.Mode & Modes.Sticky) != 0 && (wanted.Mode & Modes.GroupAndOthersWrite) != 0;
        if (wanted.Access.IsWithin(existing.Access) && !allowsRemovals)
            return wanted;

        var attributes = wanted
            .Attributes.Remove(PosixAcl.AccessKey)
            .AddRange(existing.Attributes.Where(one => one.Key == PosixAcl.AccessKey));
        var mode =
            (existing.Mode & ~Modes.OwnerBits & (wanted.Mode | ~Modes.GroupAndOthers))
            | (wanted.Mode & Modes.OwnerBits);
        var narrowed = (wanted with { Owner = existing.Owner, Attributes = attributes }).WithMode(mode);
        return narrowed.Access.IsWithin(wanted.Access, ModeAccess.ReadAndEnter)
            ? narrowed
            : narrowed.WithMode(mode & ~Modes.GroupAndOthers);
    }

    /// <summary>
    /// Checks for a directory as root's <c>mkdir</c> makes it, whose owner hides nothing from anybody.
    /// </summary>
    private static bool IsPublicPlaceholder(SyncEntry directory) =>
        directory.Owner.Uid == 0
        && (directory.Mode & ModeAccess.ReadAndEnter) == ModeAccess.ReadAndEnter
        && ((directory.Mode >> 3) & ModeAccess.All) == (directory.Mode & ModeAccess.All)
        && !directory.Attributes.ContainsKey(PosixAcl.AccessKey);
}
