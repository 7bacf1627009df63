using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>The groups of users that an entry's own permissions let read it, or keep from reading it.</summary>
/// <param name="Group">The entry's group if that can read it, or else null.</param>
/// <param name="Granted">The users and groups that a POSIX ACL lets read.</param>
/// <param name="Denied">The subjects of the rules that deny reading.</param>
internal sealed record ReaderGroups(
    bool IsPrivate,
    bool HasOthers,
    uint? Group,
    ImmutableHashSet<string> Granted,
    ImmutableHashSet<string> Denied
)
{
    private const uint Read = 4;

    /// <summary>Whether the mode limits nobody, because it was inherited or does not apply.</summary>
    private bool FollowsDirectory { get; init; }

    public static ReaderGroups OfDirectory(DirectoryRecord directory) =>
        Of(directory.Mode, directory.Owner.Gid, directory.Attributes);

    public static ReaderGroups OfFile(DirectoryRecord directory, FileRecord file)
    {
        var readers = Of(file.Mode, file.Owner.Gid, file.Attributes);
        return PosixRules.ModeApplies(directory, file)
            ? readers
            : readers with
            {
                IsPrivate = false,
                FollowsDirectory = true,
            };
    }

    /// <summary>Returns the readers of a new subdirectory, whose inherited mode is never private.</summary>
    public static ReaderGroups OfNewDirectory(DirectoryRecord parent)
    {
        var seed = parent with { Attributes = parent.Attributes.Remove(PosixAcl.AccessKey) };
        return ForAnyCreator(OfDirectory(PosixCreation.Directory(parent, seed, wanted: null)), parent) with
        {
            IsPrivate = false,
        };
    }

    public static ReaderGroups OfNewFile(DirectoryRecord directory)
    {
        var attributes = directory.Attributes.Clear();
        if (
            directory.Attributes.GetValueOrDefault(PosixAcl.DefaultKey) is { } text
            && PosixAcl.Parse(text) is { IsExtended: true } acl
        )
            attributes = attributes.Add(PosixAcl.AccessKey, acl.StoredText);
        var mode = PosixCreation.FileMode(directory, "", wanted: null, Modes.OwnerReadWrite | Modes.AllRead);
        var readers = ForAnyCreator(Of(mode, directory.Owner.Gid, attributes), directory);
        return readers with { IsPrivate = readers.IsPrivate && directory.IsPosix() };
    }

    /// <summary>Checks whether somebody who can read another entry of a directory cannot read this one.</summary>
    public bool IsNarrowerThan(ReaderGroups other, DirectoryRecord directory)
    {
        if ((IsPrivate && !other.IsPrivate) || !Denied.IsSubsetOf(other.Denied))
            return true;
        if (HasOthers || FollowsDirectory)
            return false;

        var gid = directory.Owner.Gid;
        var losesOthers = other.HasOthers && (directory.Mode & Modes.OthersExecute) != 0;
        var losesGroup =
            (other.HasOthers || other.Group == gid) && Group != gid && (directory.Mode & Modes.GroupExecute) != 0;
        return losesOthers || losesGroup || !other.Granted.IsSubsetOf(Granted);
    }

    /// <summary>A new entry has a known group only in a set-group-ID directory.</summary>
    private static ReaderGroups ForAnyCreator(ReaderGroups readers, DirectoryRecord directory) =>
        (directory.SetIds & SetIds.Group) == 0 ? readers with { Group = null } : readers;

    private static ReaderGroups Of(uint mode, uint gid, ImmutableSortedDictionary<string, string> attributes)
    {
        var mask = (mode & Modes.GroupBits) >> 3;
        var named = (PosixAcl.Of(attributes, mode)?.Entries ?? [])
            .Where(entry => entry.Id is not null)
            .ToLookup(entry => (entry.Bits & mask & Read) != 0, entry => $"{entry.Tag}:{entry.Id}");
        var denials =
            from key in new[] { EntryAcl.SysKey, EntryAcl.UserKey, EntryAcl.OwnerKey }
            where attributes.ContainsKey(key)
            from rule in AclText.Parse(attributes[key], key != EntryAcl.SysKey).Rules
            where (rule.Denials & (AclFlags.Read | AclFlags.Browse)) != 0
            select $"{rule.Subject}:{rule.Id}:{rule.Name}";
        return new(
            PrivateEntries.IsPrivate(mode, attributes),
            (mode & Modes.OthersRead) != 0,
            (PrivateEntries.WithoutMask(mode, attributes) & Modes.GroupRead) != 0 ? gid : null,
            [.. named[true]],
            [.. named[false], .. denials]
        )
        {
            FollowsDirectory = attributes.ContainsKey(PrivateEntries.InheritedKey),
        };
    }
}
