using Eos.Api;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Compares the access that modes and POSIX ACLs give, without knowing who is in which group.</summary>
internal static class SyncAccess
{
    /// <summary>The permissions, as in one digit of a mode.</summary>
    public const uint ReadAndEnter = 5,
        All = 7;

    private static readonly (char Tag, uint Id) Others = ('o', 0);

    /// <summary>Checks that one entry gives nobody any of the permissions that another withholds.</summary>
    public static bool IsWithin(SyncEntry inner, SyncEntry outer, uint permissions)
    {
        var (given, allowed) = (PermissionsOf(inner), PermissionsOf(outer));

        // A user or group that an entry does not name may be in any of its groups.
        var maxGiven = given.Where(one => one.Key.Tag != 'u').Aggregate(0u, (all, one) => all | one.Value);
        var minAllowed = allowed.Where(one => one.Key.Tag != 'u').Aggregate(All, (all, one) => all & one.Value);
        return given
            .Keys.Union(allowed.Keys)
            .All(who =>
                (
                    given.GetValueOrDefault(who, who.Tag == 'u' ? maxGiven : given[Others])
                    & ~allowed.GetValueOrDefault(who, minAllowed)
                    & permissions
                ) == 0
            );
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
        return existing.IsPrivate && !PrivateEntries.IsPrivate(limited.Mode)
            ? limited.WithMode(limited.Mode & ~Modes.GroupAndOthers)
            : limited;
    }

    private static SyncEntry Narrow(SyncEntry wanted, SyncEntry existing, bool setsOwner)
    {
        if (setsOwner || IsPublicPlaceholder(existing))
            existing = existing with { Owner = wanted.Owner };
        var allowsRemovals =
            (existing.Mode & ~wanted.Mode & Modes.Sticky) != 0 && (wanted.Mode & Modes.GroupAndOthersWrite) != 0;
        if (IsWithin(wanted, existing, All) && !allowsRemovals)
            return wanted;

        var attributes = wanted
            .Attributes.Remove(PosixAcl.AccessKey)
            .AddRange(existing.Attributes.Where(one => one.Key == PosixAcl.AccessKey));
        var mode =
            (existing.Mode & ~Modes.OwnerBits & (wanted.Mode | ~Modes.GroupAndOthers))
            | (wanted.Mode & Modes.OwnerBits);
        var narrowed = (wanted with { Owner = existing.Owner, Attributes = attributes }).WithMode(mode);
        return IsWithin(narrowed, wanted, ReadAndEnter) ? narrowed : narrowed.WithMode(mode & ~Modes.GroupAndOthers);
    }

    /// <summary>
    /// Checks for a directory as root's <c>mkdir</c> makes it, whose owner hides nothing from anybody.
    /// </summary>
    private static bool IsPublicPlaceholder(SyncEntry directory) =>
        directory.Owner.Uid == 0
        && (directory.Mode & ReadAndEnter) == ReadAndEnter
        && ((directory.Mode >> 3) & All) == (directory.Mode & All)
        && !directory.Attributes.ContainsKey(PosixAcl.AccessKey);

    private static Dictionary<(char Tag, uint Id), uint> PermissionsOf(SyncEntry entry)
    {
        var mask = (entry.Mode >> 3) & All;
        var acl = PosixAcl.Of(entry.Attributes, entry.Mode)?.Entries ?? [new('g', null, mask)];
        var permissions = new Dictionary<(char, uint), uint> { [Others] = entry.Mode & All };
        foreach (var one in acl.Where(one => one.Tag == 'g' || one.Id is not null))
        {
            var who = (one.Tag, one.Id ?? entry.Owner.Gid);
            permissions[who] = permissions.GetValueOrDefault(who) | (one.Bits & mask);
        }

        // The owner can change the mode.
        permissions[('u', entry.Owner.Uid)] = permissions[('u', 0)] = All;
        return permissions;
    }
}
