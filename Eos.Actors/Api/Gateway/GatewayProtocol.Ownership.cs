using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

// Mode, owner, rules and attributes, of files and directories.
public static partial class GatewayProtocol
{
    /// <summary>
    /// A request that changes what one entry is. `OwnershipCommands` makes the same change of any entry,
    /// for walks.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public interface IOwnershipRequest : IPathRequest
    {
        /// <summary>A symbolic link itself is meant, not what it points to.</summary>
        bool OfLink => false;

        /// <summary>All below too, as far as it applies there; answered <see cref="TreeDone"/>.</summary>
        bool Recursive { get; }
    }

    /// <summary>`chmod`. The directory inherits unless 04000 is among the bits.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ChangeMode(Head Head, string Path, uint Mode) : IOwnershipRequest
    {
        public bool Recursive { get; init; }

        /// <inheritdoc cref="Api.SetIds"/>
        internal uint SetIds { get; init; }

        string IRequest.Command => "Chmod";
    }

    /// <summary>
    /// `chown`. Names or numbers as the instance's node knows them, EINVAL if it does not; empty: stays.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ChangeOwner(Head Head, string Path, string User, string Group, bool OfLink) : IOwnershipRequest
    {
        public bool Recursive { get; init; }

        string IRequest.Command => "Chown";
    }

    /// <summary>`acl`: changes one rule where it is.</summary>
    /// <param name="Edit">`u:ann=rwx`, `g:zp:+w-d`, `u:7=`…</param>
    /// <param name="OfUser">`user.acl`, or `sys.acl`; null: a sudoer's is `sys.acl`, others' `user.acl`.</param>
    /// <param name="Position">Where the rule is to be, from 1; null: where it is, a new one at the end.</param>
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

    /// <summary>`attr fold`: takes away what a directory has as its own although the linked one has the same.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record FoldAttributes(Head Head, string Path) : IPathRequest
    {
        string IRequest.Command => "AttrSet";
    }

    /// <summary>`attr ls` and `attr get`. Answered <see cref="AttributeList"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ReadAttributes(Head Head, string Path) : ILook, IPathRequest
    {
        string IRequest.Command => "AttrLs";
    }

    /// <summary>`acl -l`. Answered <see cref="AclListing"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ReadAcl(Head Head, string Path) : ILook, IPathRequest
    {
        string IRequest.Command => "Acl";
    }

    /// <summary>
    /// What counts: own attributes, and those of the linked directory that are not there. `sys.*` only for those who
    /// may change some of it.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record AttributeList(OpId Op, string Path, ImmutableSortedDictionary<string, string> Attributes)
        : IFinal;

    /// <summary>Both texts with names in place of numbers; empty: there is none.</summary>
    public sealed record AclListing(OpId Op, string Path, string Sys, string User) : IFinal;
}

/// <summary>The bytes of requests about mode, owner, rules and attributes. Requests: 1 head, 2 path.</summary>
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
