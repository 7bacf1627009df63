using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;

namespace Eos.Operations;

/// <summary>Describes the top of a tree to its mirror, which does not get the directories above it.</summary>
internal static class MirroredTop
{
    public static DirectoryRecord Narrow(DirectoryRecord top, IEnumerable<DirectoryRecord> ancestors, UserBook users)
    {
        var narrowed = new SourceAncestors([.. ancestors.Select(AccessOf)]).Narrow(AccessOf(top), GroupsOf);
        return top with { Owner = narrowed.Owner, Mode = narrowed.Mode, Attributes = narrowed.Attributes };

        // An owner without an account gets her group from her login, and the directory records it.
        ImmutableArray<uint> GroupsOf(uint uid) =>
            users
                .GroupsOf(uid)
                .Add(
                    uid == top.Owner.Uid && users.Accounts.User(uid) is null ? top.Owner.Gid : users.PrimaryGroupOf(uid)
                );
    }

    private static DirectoryAccess AccessOf(DirectoryRecord directory) =>
        new(directory.Owner, directory.Mode, directory.Attributes);
}
