using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Describes the top of a tree to its mirror, which does not get the directories above it.</summary>
internal static class MirroredTop
{
    /// <param name="ancestors">The directories above the top, beginning with its parent.</param>
    public static DirectoryRecord Narrow(
        DirectoryRecord top,
        EosPath path,
        List<DirectoryRecord> ancestors,
        UserBook users
    )
    {
        var denials = ancestors
            .SelectMany((one, index) => BucketDenials.Find(one.Attributes, path.Names.TakeLast(index + 1)))
            .Select(denial => AccessOf(denial, users));
        var narrowed = new SourceAncestors([.. ancestors.Select(AccessOf), .. denials]).Narrow(AccessOf(top), GroupsOf);
        return top with { Owner = narrowed.Owner, Mode = narrowed.Mode, Attributes = narrowed.Attributes };

        // An owner without an account gets her group from her login, and the directory records it.
        ImmutableArray<uint> GroupsOf(uint uid) =>
            users
                .GroupsOf(uid)
                .Add(
                    uid == top.Owner.Uid && users.Accounts.User(uid) is null ? top.Owner.Gid : users.PrimaryGroupOf(uid)
                );
    }

    /// <summary>Returns a directory that keeps out everybody to whom a Deny statement can apply.</summary>
    private static DirectoryAccess AccessOf(PolicyStatement denial, UserBook users)
    {
        var (names, isNegated) = denial.Principals;
        if (names.Contains("*"))
            return DirectoryAccess.Closed with { Mode = isNegated ? Modes.AllExecute : 0 };

        var rules =
            from name in names
            let subject = name.Split('/', 2) switch
            {
                ["group", var team] when users.Gid(team) is { } gid => $"g:{gid}",
                [not "group", var user] when users.Uid(user) is { } uid => $"u:{uid}",
                _ => null,
            }
            where subject is not null
            select new SubjectRule(subject, isNegated ? "x" : "!x");
        var attributes = DirectoryAccess.Closed.Attributes.Add(AttributeKeys.SysAcl, string.Join(',', rules));
        return new(default, isNegated ? 0 : Modes.AllExecute, attributes);
    }

    private static DirectoryAccess AccessOf(DirectoryRecord directory) =>
        new(directory.Owner, directory.Mode, directory.Attributes);
}
