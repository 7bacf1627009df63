using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Evaluates mode bits and POSIX ACLs.</summary>
internal static class ModeRules
{
    public static Need BitsOf(Caller caller, DirectoryRecord directory) =>
        BitsOf(caller, directory.Owner, directory.Mode, directory.Attributes);

    public static Need BitsOf(Caller caller, FileRecord file) => BitsOf(caller, file.Owner, file.Mode, file.Attributes);

    public static bool IsOwnerOnly(FileRecord file) => (file.Mode & Modes.GroupAndOthers) == 0;

    /// <summary>
    /// Checks whether the caller may read or write a file whose mode applies. The file's own EOS ACLs apply in full.
    /// Directory ACLs and tokens grant at most the owner's permissions, and none on an owner-only file.
    /// </summary>
    /// <param name="granted">The combined rights from the directory's and file's EOS ACLs, or a token.</param>
    public static bool Allows(Caller caller, FileRecord file, Need need, AclRights granted)
    {
        var flag = need == Need.Read ? AclFlags.Read : AclFlags.Write;
        var isOwnerOnly = IsOwnerOnly(file);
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
        if (BitsOf(caller, file).HasFlag(need))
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
