using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Translates a request to change an entry into a directory command. User and group names are resolved to ids once, so
/// the command can be used for every entry of a tree.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class OwnershipCommands
{
    /// <summary>Creates the command for a file or, if the name is empty, for the directory itself.</summary>
    public delegate DirectoryProtocol.IOwnershipCommand Make(
        DirectoryId directory,
        DirectoryProtocol.Call call,
        string name
    );

    /// <summary>Returns the command factory, or EINVAL for an unknown user or group or an invalid ACL rule.</summary>
    public static (Make? Command, Refusal? Refusal) Of(IOwnershipRequest request, VirtualIdentity who, UserBook users)
    {
        switch (request)
        {
            case ChangeMode x:
                return (
                    (d, call, name) => new DirectoryProtocol.ChangeMode(d, call, name, x.Mode) { SetIds = x.SetIds },
                    null
                );
            case ChangeOwner x:
                return ForOwnerChange(x, users);
            case EditAcl x:
                return ForAclEdit(x, who, users);
            case ChangeAttributes x:
                var set = x.Set;
                var removed =
                    x.Removed.Length == 0 ? System.Collections.Immutable.ImmutableArray<string>.Empty : [x.Removed];
                foreach (
                    var key in new[]
                    {
                        EntryAcl.SysKey,
                        EntryAcl.UserKey,
                        EntryAcl.OwnerKey,
                        PosixAcl.AccessKey,
                        PosixAcl.DefaultKey,
                    }
                )
                    if (set.TryGetValue(key, out var text))
                        set = set.SetItem(key, AclText.Numbered(text, users.Uid, users.Gid));
                return (
                    (d, call, name) => new DirectoryProtocol.SetAttributes(d, call, name, set, removed, x.OnlyNew),
                    null
                );
            default:
                return (null, new Refusal(Errno.NotSupported, $"unsupported request {request.GetType().Name}"));
        }
    }

    private static (Make?, Refusal?) ForOwnerChange(ChangeOwner x, UserBook users)
    {
        var uid = x.User.Length == 0 ? null : users.Uid(x.User);
        var gid = x.Group.Length == 0 ? null : users.Gid(x.Group);
        if (x.User.Length > 0 && uid is null)
            return (null, new Refusal(Errno.Invalid, $"unknown user '{x.User}'"));
        if (x.Group.Length > 0 && gid is null)
            return (null, new Refusal(Errno.Invalid, $"unknown group '{x.Group}'"));
        return uid is null && gid is null
            ? (null, new Refusal(Errno.Invalid, "a user or a group must be specified"))
            : ((d, call, name) => new DirectoryProtocol.ChangeOwner(d, call, name, uid, gid), null);
    }

    private static (Make?, Refusal?) ForAclEdit(EditAcl x, VirtualIdentity who, UserBook users)
    {
        var edit = AclText.Numbered(x.Edit, users.Uid, users.Gid);
        var ofUser = x.OfUser ?? !who.IsSudoer;
        return AclEdit.Parse(edit, ofUser).Bad is { } bad
            ? (null, bad)
            : (
                (d, call, name) =>
                    new DirectoryProtocol.EditAcl(d, call, name, ofUser, edit, x.Position)
                    {
                        MayShare = ofUser && x.OfUser is null,
                    },
                null
            );
    }
}
