using System.Security.Cryptography;
using System.Text;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Kernel;

namespace Eos.Cli.Sync;

internal enum SyncAction
{
    None,
    Create,
    Replace,
    Update,
    Remove,
}

/// <summary>Decides which action makes a target entry match its source.</summary>
internal static class SyncRule
{
    /// <param name="hasSameBytes">Whether the contents are equal, or null to compare by size and mtime.</param>
    public static SyncAction Compare(SyncEntry wanted, SyncEntry? existing, bool? hasSameBytes = null)
    {
        if (existing is null)
            return SyncAction.Create;

        var isOther =
            (wanted.Kind, wanted.Target, wanted.Device, wanted.Size)
                != (existing.Kind, existing.Target, existing.Device, existing.Size)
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

    /// <summary>Returns the name under which an entry is prepared. A later run finds any leftover by it.</summary>
    public static string TemporaryName(string name) =>
        $".eos-sync-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)))[..16]}";

    /// <summary>Gives a team the owner's permissions on an entry, unless that is private on purpose.</summary>
    public static SyncEntry ForTeam(SyncEntry entry, uint team)
    {
        if (
            entry.Kind is not (LocalKind.File or LocalKind.Directory)
            || entry.Attributes.ContainsKey(PosixAcl.AccessKey)
            || PrivateEntries.IsPrivate(entry.Mode)
        )
            return entry;
        entry = entry with { Owner = entry.Owner with { Gid = team }, Mode = PrivateEntries.ForTeam(entry.Mode) };
        return entry.IsDirectory
            ? entry with
            {
                Mode = entry.Mode | SetIds.Group,
                Attributes = entry.Attributes.SetItem(PosixAcl.DefaultKey, PosixAcl.OfTeam),
            }
            : entry;
    }

    /// <summary>Gives the returning copy of a team's entry the group's permissions that it lost on its way.</summary>
    /// <param name="parent">The entry's directory in the source, or null for the top of the tree.</param>
    public static SyncEntry BackToTeam(SyncEntry entry, SyncEntry? parent, SyncEntry? existing, uint team) =>
        (entry.IsDirectory ? entry : parent) is { IsClosedTeamCopy: true }
        && (entry.Mode & Modes.GroupAndOthers) == 0
        && existing is not null
        && (existing.Kind, existing.Owner.Gid) == (entry.Kind, team)
        && !existing.Attributes.ContainsKey(PosixAcl.AccessKey)
        && !entry.Attributes.ContainsKey(PosixAcl.AccessKey)
            ? entry with
            {
                Mode = entry.Mode | (existing.Mode & (Modes.GroupBits | SetIds.Group)),
                Owner = new(entry.Owner.Uid, team),
            }
            : entry;

    /// <summary>
    /// Adapts an entry for a user who cannot set owners. A changed group gets no more than "other". If somebody would
    /// still gain access, such as the excluded group of the mode 604, the entry becomes owner-only.
    /// </summary>
    /// <param name="owner">The current or future owner in the target.</param>
    public static SyncEntry ForOwner(SyncEntry entry, Owner owner, bool widens)
    {
        var mode = entry.Mode;
        if (owner.Uid != entry.Owner.Uid)
            mode &= ~SetIds.User;
        if (owner.Gid != entry.Owner.Gid)
            mode &= ~(SetIds.Group | (widens ? 0 : Modes.GroupBits & ~((mode & Modes.OthersBits) << 3)));
        var regrouped = entry.WithMode(mode) with { Owner = entry.Owner with { Gid = owner.Gid } };
        if (!widens && !regrouped.Access.IsWithin(entry.Access))
            mode &= ~Modes.GroupAndOthers;
        return entry.WithMode(mode) with { Owner = owner };
    }
}
