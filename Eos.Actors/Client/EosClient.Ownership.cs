using System.Collections.Immutable;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <remarks>Ownership methods manage modes, owners, ACLs and extended attributes.</remarks>
public sealed partial class EosClient
{
    /// <summary>Sets the permission bits. A directory has inheritance enabled unless they include 04000.</summary>
    public Task ChangeModeAsync(string path, uint mode, CancellationToken cancel = default) =>
        NotNull(path).AskAsync<Done>(head => new ChangeMode(head, path, mode), cancel);

    /// <summary>
    /// Changes the owner and group, given as names or ids known to the instance. An empty string keeps the current
    /// value.
    /// </summary>
    public Task ChangeOwnerAsync(
        string path,
        string user,
        string group,
        bool ofLink = false,
        CancellationToken cancel = default
    ) =>
        NotNull(path)
            .NotNull(user)
            .NotNull(group)
            .AskAsync<Done>(head => new ChangeOwner(head, path, user, group, ofLink), cancel);

    /// <summary>Edits one ACL rule in place, for example `u:ann=rwx`.</summary>
    /// <param name="ofUser">
    /// True for `user.acl`, false for `sys.acl`, or null for the one the caller may change.
    /// </param>
    public Task EditAclAsync(
        string path,
        string edit,
        bool? ofUser = null,
        uint? position = null,
        CancellationToken cancel = default
    ) => NotNull(path).NotNull(edit).AskAsync<Done>(head => new EditAcl(head, path, edit, ofUser, position), cancel);

    /// <summary>
    /// Applies the change recursively to all directories of a tree, and to files where applicable. Failures are passed
    /// to <paramref name="take"/>; if it is null, they cause an exception at the end.
    /// </summary>
    public Task<TreeDone> ChangeModeOfTreeAsync(
        string path,
        uint mode,
        Action<TreePart>? take = null,
        CancellationToken cancel = default
    ) => NotNull(path).ChangeAsync(head => new ChangeMode(head, path, mode) { Recursive = true }, take, cancel);

    /// <inheritdoc cref="ChangeModeOfTreeAsync"/>
    public Task<TreeDone> ChangeOwnerOfTreeAsync(
        string path,
        string user,
        string group,
        bool ofLinks = false,
        Action<TreePart>? take = null,
        CancellationToken cancel = default
    ) =>
        NotNull(path)
            .NotNull(user)
            .NotNull(group)
            .ChangeAsync(head => new ChangeOwner(head, path, user, group, ofLinks) { Recursive = true }, take, cancel);

    /// <inheritdoc cref="ChangeModeOfTreeAsync"/>
    public Task<TreeDone> EditAclOfTreeAsync(
        string path,
        string edit,
        bool? ofUser = null,
        uint? position = null,
        Action<TreePart>? take = null,
        CancellationToken cancel = default
    ) =>
        NotNull(path)
            .NotNull(edit)
            .ChangeAsync(head => new EditAcl(head, path, edit, ofUser, position) { Recursive = true }, take, cancel);

    /// <inheritdoc cref="ChangeModeOfTreeAsync"/>
    /// <param name="removed">The key to remove, or an empty string for none.</param>
    public Task<TreeDone> ChangeAttributesOfTreeAsync(
        string path,
        IEnumerable<KeyValuePair<string, string>> set,
        string removed = "",
        bool onlyNew = false,
        Action<TreePart>? take = null,
        CancellationToken cancel = default
    ) =>
        NotNull(path)
            .NotNull(set)
            .NotNull(removed)
            .ChangeAsync(
                head => new ChangeAttributes(
                    head,
                    path,
                    ImmutableSortedDictionary.CreateRange(StringComparer.Ordinal, set),
                    removed,
                    onlyNew
                )
                {
                    Recursive = true,
                },
                take,
                cancel
            );

    /// <summary>Gets the access control lists of a file or directory.</summary>
    public Task<AclListing> AclAsync(string path, CancellationToken cancel = default) =>
        NotNull(path).AskAsync<AclListing>(head => new ReadAcl(head, path), cancel);

    /// <summary>Gets the effective extended attributes that the caller is allowed to see.</summary>
    public async Task<ImmutableSortedDictionary<string, string>> AttributesAsync(
        string path,
        CancellationToken cancel = default
    )
    {
        CallerContext.Leave();
        return (await NotNull(path).AskAsync<AttributeList>(head => new ReadAttributes(head, path), cancel)).Attributes;
    }

    /// <summary>
    /// Sets extended attributes. If <paramref name="onlyNew"/> is true, an existing key causes EEXIST.
    /// </summary>
    public Task SetAttributesAsync(
        string path,
        IEnumerable<KeyValuePair<string, string>> attributes,
        bool onlyNew = false,
        CancellationToken cancel = default
    ) =>
        NotNull(path)
            .NotNull(attributes)
            .AskAsync<Done>(
                head => new ChangeAttributes(
                    head,
                    path,
                    ImmutableSortedDictionary.CreateRange(StringComparer.Ordinal, attributes),
                    "",
                    onlyNew
                ),
                cancel
            );

    /// <summary>Removes an extended attribute, or fails with ENODATA if it does not exist.</summary>
    public Task RemoveAttributeAsync(string path, string key, CancellationToken cancel = default) =>
        NotNull(path)
            .NotNull(key)
            .AskAsync<Done>(
                head => new ChangeAttributes(head, path, ImmutableSortedDictionary<string, string>.Empty, key, false),
                cancel
            );

    /// <summary>Removes the attributes of a directory that duplicate those of the directory it is linked to.</summary>
    public Task FoldAttributesAsync(string path, CancellationToken cancel = default) =>
        NotNull(path).AskAsync<Done>(head => new FoldAttributes(head, path), cancel);
}
