using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

// Requests for the mode, owner, ACLs and attributes of files and directories.
public static partial class GatewayProtocol
{
    /// <summary>A change to an entry's metadata. <c>OwnershipCommands</c> applies it to each entry of a tree.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public interface IOwnershipRequest : IPathRequest
    {
        /// <summary>Whether the request applies to a symbolic link itself instead of its target.</summary>
        bool OfLink => false;

        /// <summary>Whether to change the whole tree where applicable and return <see cref="TreeDone"/>.</summary>
        bool Recursive { get; }
    }

    /// <summary>Changes the mode (<c>chmod</c>). A directory has inheritance enabled unless 04000 is set.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ChangeMode(Head Head, string Path, uint Mode) : IOwnershipRequest
    {
        public bool Recursive { get; init; }

        /// <inheritdoc cref="Api.SetIds"/>
        internal uint SetIds { get; init; }

        string IRequest.Command => "Chmod";
    }

    /// <summary>Changes the owner (<c>chown</c>). Unknown names or ids cause EINVAL; empty ones are ignored.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ChangeOwner(Head Head, string Path, string User, string Group, bool OfLink) : IOwnershipRequest
    {
        public bool Recursive { get; init; }

        string IRequest.Command => "Chown";
    }

    /// <summary>Edits one ACL rule in place (<c>acl</c>).</summary>
    /// <param name="Edit">The change, such as <c>u:ann=rwx</c>, <c>g:zp:+w-d</c> or <c>u:7=</c>.</param>
    /// <param name="OfUser">
    /// True for <c>user.acl</c>, false for <c>sys.acl</c>. Null selects <c>sys.acl</c> for sudoers and <c>user.acl</c>
    /// for other users.
    /// </param>
    /// <param name="Position">The rule's 1-based position, or null to keep it (new rules go last).</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record EditAcl(Head Head, string Path, string Edit, bool? OfUser, uint? Position) : IOwnershipRequest
    {
        public bool Recursive { get; init; }

        string IRequest.Command => "Acl";
    }

    /// <summary>Requests that extended attributes be set, or that one be removed.</summary>
    /// <param name="Removed">The key to remove, or an empty string for none. A missing key causes ENODATA.</param>
    /// <param name="OnlyNew">Whether to fail with EEXIST if one of the keys already exists.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ChangeAttributes(
        Head Head,
        string Path,
        ImmutableSortedDictionary<string, string> Set,
        string Removed,
        bool OnlyNew
    ) : IOwnershipRequest
    {
        public bool Recursive { get; init; }

        string IRequest.Command => Removed.Length > 0 ? "AttrRm" : "AttrSet";
    }

    /// <summary>Removes a directory's attributes that duplicate the linked directory's (<c>attr fold</c>).</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record FoldAttributes(Head Head, string Path) : IPathRequest
    {
        string IRequest.Command => "AttrSet";
    }

    /// <summary>Reads attributes (<c>attr ls</c>, <c>attr get</c>). Returns <see cref="AttributeList"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ReadAttributes(Head Head, string Path) : ILook, IPathRequest
    {
        string IRequest.Command => "AttrLs";
    }

    /// <summary>Reads the ACLs (<c>acl -l</c>). The response is <see cref="AclListing"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ReadAcl(Head Head, string Path) : ILook, IPathRequest
    {
        string IRequest.Command => "Acl";
    }

    /// <summary>
    /// Carries the effective attributes: the entry's own, plus those of the linked directory that it does not override.
    /// <c>sys.*</c> attributes are included only for callers who may change some of them.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record AttributeList(OpId Op, string Path, ImmutableSortedDictionary<string, string> Attributes)
        : IFinal;

    /// <summary>Carries the system and user ACLs, with names instead of ids. A missing ACL is empty.</summary>
    public sealed record AclListing(OpId Op, string Path, string Sys, string User) : IFinal;
}

/// <summary>Serializes mode, owner, ACL and attribute requests. Field 1 is the header, field 2 the path.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GatewayOwnershipWire
{
    public static IEnumerable<Manifest> Manifests =>
        [
            GatewayWire.Request<ChangeMode>(
                "gw.chmod",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.UInt(3, m.Mode);
                    w.Flag(4, m.Recursive);
                    w.UInt(40, m.SetIds);
                },
                r => new ChangeMode(GatewayWire.HeadOf(r), r.Text(2), r.UInt32(3))
                {
                    Recursive = r.Flag(4),
                    SetIds = r.UInt32(40),
                }
            ),
            GatewayWire.Request<ChangeOwner>(
                "gw.chown",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Text(3, m.User);
                    w.Text(4, m.Group);
                    w.Flag(5, m.OfLink);
                    w.Flag(6, m.Recursive);
                },
                r => new ChangeOwner(GatewayWire.HeadOf(r), r.Text(2), r.Text(3), r.Text(4), r.Flag(5))
                {
                    Recursive = r.Flag(6),
                }
            ),
            GatewayWire.Request<EditAcl>(
                "gw.acl",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Text(3, m.Edit);
                    w.Optional(
                        4,
                        m.OfUser is { } user
                            ? user
                                ? 1u
                                : 0u
                            : null
                    );
                    w.Optional(5, m.Position);
                    w.Flag(6, m.Recursive);
                },
                r => new EditAcl(
                    GatewayWire.HeadOf(r),
                    r.Text(2),
                    r.Text(3),
                    r.Optional(4) is { } user ? user != 0 : null,
                    (uint?)r.Optional(5)
                )
                {
                    Recursive = r.Flag(6),
                }
            ),
            GatewayWire.Request<ChangeAttributes>(
                "gw.attributes",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Map(3, m.Set);
                    w.Text(4, m.Removed);
                    w.Flag(5, m.OnlyNew);
                    w.Flag(6, m.Recursive);
                },
                r => new ChangeAttributes(GatewayWire.HeadOf(r), r.Text(2), r.Map(3), r.Text(4), r.Flag(5))
                {
                    Recursive = r.Flag(6),
                }
            ),
            GatewayWire.Request<FoldAttributes>(
                "gw.fold",
                (m, w) => w.Text(2, m.Path),
                r => new FoldAttributes(GatewayWire.HeadOf(r), r.Text(2))
            ),
            GatewayWire.Request<ReadAttributes>(
                "gw.attributes-of",
                (m, w) => w.Text(2, m.Path),
                r => new ReadAttributes(GatewayWire.HeadOf(r), r.Text(2))
            ),
            GatewayWire.Request<ReadAcl>(
                "gw.acl-of",
                (m, w) => w.Text(2, m.Path),
                r => new ReadAcl(GatewayWire.HeadOf(r), r.Text(2))
            ),
            GatewayWire.Reply<AttributeList>(
                "gw.r.attributes",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Map(3, m.Attributes);
                },
                r => new AttributeList(GatewayWire.OpOf(r), r.Text(2), r.Map(3))
            ),
            GatewayWire.Reply<AclListing>(
                "gw.r.acl",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Text(3, m.Sys);
                    w.Text(4, m.User);
                },
                r => new AclListing(GatewayWire.OpOf(r), r.Text(2), r.Text(3), r.Text(4))
            ),
        ];
}
