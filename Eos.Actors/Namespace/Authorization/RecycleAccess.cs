using Eos.Api;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Namespace;

internal enum BinKind
{
    User,
    Team,

    /// <summary>A team's entries from directories that not all of its members could list.</summary>
    PrivateTeam,
}

/// <summary>The recycle bin of a user or a team. Its text is the name of its directory.</summary>
/// <param name="Id">The uid or gid.</param>
internal readonly record struct AccountBin(BinKind Kind, uint Id)
{
    public bool IsOfTeam => Kind != BinKind.User;

    public static AccountBin OfUser(uint uid) => new(BinKind.User, uid);

    /// <summary>Returns null for any other name, such as that of a project's bin.</summary>
    public static AccountBin? Parse(string name) =>
        name.Split(':') is [var prefix, var text, .. var rest] && Digits.TryParse(text, out uint id)
            ? (prefix, rest) switch
            {
                ("uid", []) => OfUser(id),
                ("gid", []) => new AccountBin(BinKind.Team, id),
                ("gid", ["private"]) => new AccountBin(BinKind.PrivateTeam, id),
                _ => null,
            }
            : null;

    public override string ToString() =>
        Kind switch
        {
            BinKind.User => $"uid:{Id}",
            BinKind.Team => $"gid:{Id}",
            _ => $"gid:{Id}:private",
        };
}

/// <summary>The properties of a recycled entry that decide who may access it.</summary>
/// <param name="Bin">The bin that the entry belongs to, or null for a project's.</param>
/// <param name="Path">The original path.</param>
/// <param name="Deleted">The time of removal, in Unix seconds.</param>
/// <param name="Remover">The uid that removed the entry, or null if it is unknown.</param>
internal sealed record BinEntry(AccountBin? Bin, string Path, Owner Owner, bool IsTree, long Deleted, long? Remover)
{
    /// <summary>Whether the entry was removed from the home or directory that the bin's account has now.</summary>
    public bool IsFromAccountDirectory { get; init; }
}

/// <summary>
/// Decides who may access an entry in the bin of a user or team. A restore also needs write permission at the original
/// path, and returns the entry with its owner and mode.
/// </summary>
internal static class RecycleAccess
{
    public static bool IsMember(Caller caller, AccountTable accounts, uint gid) =>
        accounts.Team(gid) is { IsRemoved: false } && caller.IsIn(gid);

    /// <summary>Checks for an entry that the caller may restore while a writable share covers its path.</summary>
    public static bool IsOwnDeletion(Caller caller, BinEntry entry) =>
        entry is { Bin: not null, IsFromAccountDirectory: true }
        && entry.Remover == caller.Uid
        && !EosPath.ParseUnchecked(entry.Path).Role.IsFileHistory();

    /// <summary>Checks whether the caller may list and restore an entry.</summary>
    public static bool MayRestore(Caller caller, AccountTable accounts, BinEntry entry)
    {
        if (caller.IsRoot || entry.Bin == AccountBin.OfUser(caller.Uid))
            return true;

        // Versions return only with their file, whose mode protects them.
        if (
            entry is not { Bin: { } bin, IsFromAccountDirectory: true }
            || caller.Uid == VirtualIdentity.NobodyId
            || EosPath.ParseUnchecked(entry.Path).Role.IsFileHistory()
        )
            return false;
        if (bin.IsOfTeam && !IsMember(caller, accounts, bin.Id))
            return false;
        return bin.Kind == BinKind.Team || entry.Owner.Uid == caller.Uid || entry.Remover == caller.Uid;
    }

    /// <summary>
    /// Checks whether the caller may delete an entry permanently. In a team's bin, this must be a file that the caller
    /// owns and has removed, because a directory may contain the work of others.
    /// </summary>
    public static bool MayPurge(Caller caller, AccountTable accounts, BinEntry entry) =>
        caller.IsRoot
        || entry.Bin == AccountBin.OfUser(caller.Uid)
        || (
            entry is { Bin.IsOfTeam: true, IsTree: false }
            && entry.Owner.Uid == caller.Uid
            && entry.Remover == caller.Uid
            && MayRestore(caller, accounts, entry)
        );
}
