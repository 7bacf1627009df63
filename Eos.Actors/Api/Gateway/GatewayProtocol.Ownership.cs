using System.Collections.Immutable;
using System.ComponentModel;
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
    [Message("gw.chmod")]
    public sealed partial record ChangeMode(Head Head, string Path, [Field(3)] uint Mode) : IOwnershipRequest
    {
        [Field(4)]
        public bool Recursive { get; init; }

        /// <inheritdoc cref="Api.SetIds"/>
        [Field(40)]
        internal uint SetIds { get; init; }

        string IRequest.Command => "Chmod";
    }

    /// <summary>Changes the owner (<c>chown</c>). Unknown names or ids cause EINVAL; empty ones are ignored.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.chown")]
    public sealed partial record ChangeOwner(
        Head Head,
        string Path,
        [Field(3)] string User,
        [Field(4)] string Group,
        [Field(5)] bool OfLink
    ) : IOwnershipRequest
    {
        [Field(6)]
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
    [Message("gw.acl")]
    public sealed partial record EditAcl(
        Head Head,
        string Path,
        [Field(3)] string Edit,
        [Field(4)] bool? OfUser,
        [Field(5)] uint? Position
    ) : IOwnershipRequest
    {
        [Field(6)]
        public bool Recursive { get; init; }

        string IRequest.Command => "Acl";
    }

    /// <summary>Requests that extended attributes be set, or that one be removed.</summary>
    /// <param name="Removed">The key to remove, or an empty string for none. A missing key causes ENODATA.</param>
    /// <param name="OnlyNew">Whether to fail with EEXIST if one of the keys already exists.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.attributes")]
    public sealed partial record ChangeAttributes(
        Head Head,
        string Path,
        [Field(3)] ImmutableSortedDictionary<string, string> Set,
        [Field(4)] string Removed,
        [Field(5)] bool OnlyNew
    ) : IOwnershipRequest
    {
        [Field(6)]
        public bool Recursive { get; init; }

        /// <summary>Whether root imports the settings of a bucket, which otherwise only S3 requests change.</summary>
        [Field(170)]
        internal bool IsImport { get; init; }

        string IRequest.Command => Removed.Length > 0 ? "AttrRm" : "AttrSet";
    }

    /// <summary>Removes a directory's attributes that duplicate the linked directory's (<c>attr fold</c>).</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.fold")]
    public sealed partial record FoldAttributes(Head Head, string Path) : IPathRequest
    {
        string IRequest.Command => "AttrSet";
    }

    /// <summary>Reads attributes (<c>attr ls</c>, <c>attr get</c>). Returns <see cref="AttributeList"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.attributes-of")]
    public sealed partial record ReadAttributes(Head Head, string Path) : ILook, IPathRequest
    {
        string IRequest.Command => "AttrLs";
    }

    /// <summary>Reads the ACLs (<c>acl -l</c>). The response is <see cref="AclListing"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.acl-of")]
    public sealed partial record ReadAcl(Head Head, string Path) : ILook, IPathRequest
    {
        string IRequest.Command => "Acl";
    }

    /// <summary>
    /// Carries the effective attributes: the entry's own, plus those of the linked directory that it does not override.
    /// <c>sys.*</c> attributes are included only for callers who may change some of them.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.r.attributes")]
    public sealed partial record AttributeList(
        OpId Op,
        [Field(2)] string Path,
        [Field(3)] ImmutableSortedDictionary<string, string> Attributes
    ) : IFinal;

    /// <summary>Carries the system and user ACLs, with names instead of ids. A missing ACL is empty.</summary>
    [Message("gw.r.acl")]
    public sealed partial record AclListing(
        OpId Op,
        [Field(2)] string Path,
        [Field(3)] string Sys,
        [Field(4)] string User
    ) : IFinal;
}

/// <summary>Lists the mode, owner, ACL and attribute requests.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GatewayOwnershipWire
{
    public static IEnumerable<Manifest> Manifests =>
        [
            ChangeMode.Manifest,
            ChangeOwner.Manifest,
            EditAcl.Manifest,
            ChangeAttributes.Manifest,
            FoldAttributes.Manifest,
            ReadAttributes.Manifest,
            ReadAcl.Manifest,
            AttributeList.Manifest,
            AclListing.Manifest,
        ];
}
