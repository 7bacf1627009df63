using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Makes the owner of a share a second owner of what its recipients create. The entry itself has the mark, so the
/// rights follow it out of the share, and nothing that is moved or linked in gets them.
/// </summary>
internal static class RecipientEntries
{
    /// <summary>The attribute with the two uids, as <c>SHARER:CREATOR</c>. A change of the owner voids it.</summary>
    public const string Key = AttributeKeys.CreatedFor;

    /// <summary>Returns the uid of the user in whose share the entry's owner created it, or null.</summary>
    public static uint? SharerOf(Owner owner, ImmutableSortedDictionary<string, string> attributes) =>
        attributes.GetValueOrDefault(Key)?.Split(':') is [var sharer, var creator]
        && creator == $"{owner.Uid}"
        && uint.TryParse(sharer, out var uid)
            ? uid
            : null;

    public static bool IsSharer(Caller caller, Owner owner, ImmutableSortedDictionary<string, string> attributes) =>
        caller.Uid != owner.Uid && !caller.IsLent && SharerOf(owner, attributes) == caller.Uid;

    /// <summary>Returns the directory with the caller as its owner, if the caller is its second owner.</summary>
    public static DirectoryRecord SeenBy(Caller caller, DirectoryRecord directory) =>
        IsSharer(caller, directory.Owner, directory.Attributes)
            ? directory with
            {
                Owner = new(caller.Uid, directory.Owner.Gid),
            }
            : directory;

    /// <summary>Returns the file with the caller as its owner, if the caller is its second owner.</summary>
    public static FileRecord? SeenBy(Caller caller, FileRecord? file) =>
        file is not null && IsSharer(caller, file.Owner, file.Attributes)
            ? file with
            {
                Owner = new(caller.Uid, file.Owner.Gid),
            }
            : file;

    /// <summary>Adds the mark to the attributes of a new entry, if a recipient creates it.</summary>
    public static ImmutableSortedDictionary<string, string> Mark(
        ImmutableSortedDictionary<string, string> attributes,
        Caller caller,
        DirectoryRecord parent
    ) =>
        caller.ShareIn(parent.Id) is { } scope
        && parent.Attributes.GetValueOrDefault(AttributeKeys.ShareOwner) is { } sharer
        && scope.Grants.Any(grant => grant is { IsForTree: true, IsWritable: true } && $"{grant.Owner.Uid}" == sharer)
        && !TeamDirectory.Is(parent)
            ? attributes.SetItem(Key, $"{sharer}:{caller.Uid}")
            : attributes;

    /// <summary>Marks an upload that will be the caller's: a new file, an import or a private copy.</summary>
    public static OpenPlan PlanUpload(DirectoryRecord parent, OpenFile c, bool isNew)
    {
        var headers = c.Plan.Headers ?? ImmutableSortedDictionary<string, string>.Empty;
        if (!isNew && c.Plan.Import is null && !headers.ContainsKey(PosixRules.Key))
            return c.Plan;

        headers = Mark(headers, c.Call.Caller, parent);
        return headers.ContainsKey(Key) ? c.Plan with { Headers = headers } : c.Plan;
    }
}
