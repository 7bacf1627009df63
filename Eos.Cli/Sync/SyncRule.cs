using Eos.Api;
using Eos.Cli.Copying;

namespace Eos.Cli.Sync;

internal enum SyncAction
{
    None,
    Create,
    Replace,
    Update,
    Remove,
}

/// <summary>What a target needs to become like its source.</summary>
internal static class SyncRule
{
    private const uint GroupBits = 0x38,
        OtherBits = 0x7;

    /// <param name="hasSameBytes">Null: files are equal by size and modification time.</param>
    public static SyncAction Compare(SyncEntry wanted, SyncEntry? existing, bool? hasSameBytes = null)
    {
        if (existing is null)
            return SyncAction.Create;

        var isOther =
            (wanted.Kind, wanted.Target, wanted.Device, wanted.Size)
                != (existing.Kind, existing.Target, existing.Device, existing.Size)
            || (wanted.Shared is null && existing.Shared is not null)
            || (
                wanted.Kind == LocalKind.File
                && (
                    !(hasSameBytes ?? wanted.Modified == existing.Modified)
                    || (wanted.HasPosixRules && !existing.HasPosixRules)
                )
            );
        if (isOther)
            return SyncAction.Replace;
        return
            (wanted.Modified, wanted.Mode, wanted.Owner) == (existing.Modified, existing.Mode, existing.Owner)
            && wanted.HasAttributesOf(existing)
            ? SyncAction.None
            : SyncAction.Update;
    }

    /// <summary>The entry for a user who cannot choose owners. Another group gets no more than all others.</summary>
    /// <param name="owner">The owner that it has in the target, or will have.</param>
    public static SyncEntry ForOwner(SyncEntry entry, Owner owner, bool widens)
    {
        var mode = entry.Mode;
        if (owner.Uid != entry.Owner.Uid)
            mode &= ~SetIds.User;
        if (owner.Gid != entry.Owner.Gid)
            mode &= ~(SetIds.Group | (widens ? 0 : GroupBits & ~((mode & OtherBits) << 3)));
        return entry.WithMode(mode) with { Owner = owner };
    }
}
