using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Computes the mode and ACLs of new and overwritten entries.</summary>
internal static class PosixCreation
{
    /// <summary>The private placeholder mode of an unpublished upload that requested no mode.</summary>
    public const uint PlaceholderMode = Permission.Sticky | Modes.OwnerReadWrite;

    private const uint ReadWriteForAll = Modes.AllRead | Modes.AllWrite;

    /// <summary>The attributes that open a file to others, which an overwrite keeps.</summary>
    private static readonly string[] AccessKeys =
    [
        PosixAcl.AccessKey,
        EntryAcl.OwnerKey,
        AttributeKeys.ShareId,
        PrivateEntries.InheritedKey,
        RecipientEntries.Key,
    ];

    /// <param name="wanted">The mode, or null for a default that the directory's writers can write.</param>
    public static uint FileMode(DirectoryRecord directory, string name, uint? wanted, Facts facts) =>
        FileMode(directory, name, wanted, (uint)facts.Settings.FileMode);

    /// <summary>Returns the mode of a new file, given the default of the instance.</summary>
    public static uint FileMode(DirectoryRecord directory, string name, uint? wanted, uint standard)
    {
        var acl = DefaultAclOf(directory);
        if (acl is null && !directory.IsPosix())
            return wanted ?? standard;
        if (wanted is null && (directory.HoldsParts() || EntryRoles.OfName(name).IsUnfinished()))
            return PlaceholderMode;
        if (acl is not null)
            return Masked(TeamDirectory.ModeOfNew(directory, wanted) ?? ReadWriteForAll, acl);
        return wanted
            ?? (
                standard | ((directory.Mode & Permission.Sticky) == 0 ? directory.Mode & Modes.GroupAndOthersWrite : 0)
            );
    }

    /// <summary>Returns the file with the access ACL that it inherits from its directory.</summary>
    public static FileRecord WithAcl(DirectoryRecord directory, FileRecord file) =>
        DefaultAclOf(directory) is { IsExtended: true } acl && !file.IsLink
            ? file with
            {
                Attributes = file.Attributes.SetItem(PosixAcl.AccessKey, acl.StoredText),
            }
            : file;

    /// <summary>Sets an upload's permissions. An overwrite keeps the old owner and mode, like a write.</summary>
    /// <param name="old">The overwritten file, or null if the name is new.</param>
    /// <param name="plan">The open's plan. The copy of a private file keeps the open's owner and mode.</param>
    public static FileRecord Committed(DirectoryRecord directory, FileRecord? old, FileRecord file, OpenPlan plan)
    {
        if (plan.Headers is { } headers && headers.ContainsKey(PosixRules.Key))
            return file with { Attributes = file.Attributes.RemoveRange(AccessKeys).SetItems(headers) };
        if (old is null || old.IsLink)
            return WithAcl(directory, file);
        return PosixRules.ModeApplies(directory, old) ? file with { Owner = old.Owner, Mode = old.Mode } : file;
    }

    /// <summary>
    /// Returns one file for each set of permissions that running uploads will store. An upload that keeps the
    /// permissions of an existing file is left out.
    /// </summary>
    public static IEnumerable<FileEntry> PredictUploads(DirectoryState s) =>
        (
            from open in s.Opens.Values
            let headers = open.Plan.Headers ?? ImmutableSortedDictionary<string, string>.Empty
            where !open.IsIdle && (s.Entries.Find(open.Name) is null || headers.ContainsKey(PosixRules.Key))
            orderby open.File.Value
            let content = new Content(0, Checksum.None, open.Plan.Layout, [])
            let empty = new FileRecord(open.File, open.Id, open.Owner, open.Mode, default, content, headers)
            let file = Committed(s.Self!, null, empty, open.Plan)
            select new FileEntry(open.Name, open.Plan.Settings?.ApplyTo(file) ?? file)
        ).DistinctBy(entry =>
            (
                entry.File.Owner,
                entry.File.Mode,
                entry.File.Attributes.GetValueOrDefault(PosixAcl.AccessKey),
                EntryRoles.OfName(entry.Name)
            )
        );

    /// <summary>Returns the events that set a staged upload's owner, mode and ACLs before its rename.</summary>
    public static ImmutableArray<IEvent> Publish(
        DirectoryRecord directory,
        FileEntry upload,
        DirectoryEntry? replaced,
        string name,
        Stamp stamp,
        Facts facts
    )
    {
        if (
            replaced is FileEntry { File: var old }
            && PosixRules.ModeApplies(directory, old)
            && !IsPrivateCopy(upload.File)
        )
        {
            string[] rules = [PosixRules.Key, .. AccessKeys];
            var kept = old.Attributes.RemoveRange(old.Attributes.Keys.Except(rules));
            return
            [
                new OwnerChanged(stamp, upload.Name, old.Owner),
                new ModeChanged(stamp, upload.Name, old.Mode),
                new AttributesChanged(stamp, upload.Name, kept, [.. rules.Except(kept.Keys)]),
            ];
        }
        if (upload.File.Mode != PlaceholderMode)
            return [];

        var changed = new ModeChanged(stamp, upload.Name, FileMode(directory, name, null, facts));
        return PrivateMarks.NeedsMark(directory, upload.File with { Mode = changed.Mode })
            ? [changed, new AttributesChanged(stamp, upload.Name, PrivateMarks.Mark, [])]
            : [changed];
    }

    /// <summary>Applies POSIX inheritance to a new directory, even if attribute inheritance is off.</summary>
    /// <param name="wanted">The requested mode, or null for the parent's.</param>
    public static DirectoryRecord Directory(DirectoryRecord parent, DirectoryRecord seed, uint? wanted)
    {
        seed = seed with { SetIds = parent.SetIds & SetIds.Group };
        var acl = DefaultAclOf(parent);
        if (acl is not null)
            seed = seed with
            {
                Mode =
                    (seed.Mode & ~Modes.Permissions) | (Masked(wanted ?? Modes.Permissions, acl) & Modes.Permissions),
            };

        // The group bits of an inherited mode are the mask of the parent's ACL, so the ACL must be inherited too.
        var access =
            acl is not null ? (acl.IsExtended ? acl.StoredText : null)
            : wanted is null ? parent.Attributes.GetValueOrDefault(PosixAcl.AccessKey)
            : null;
        return access is null ? seed : seed with { Attributes = seed.Attributes.SetItem(PosixAcl.AccessKey, access) };
    }

    private static bool IsPrivateCopy(FileRecord upload) => upload.Attributes.ContainsKey(PosixRules.Key);

    private static PosixAcl? DefaultAclOf(DirectoryRecord directory) =>
        directory.Attributes.TryGetValue(PosixAcl.DefaultKey, out var text)
        && PosixAcl.Parse(text) is { IsComplete: true } acl
            ? acl
            : null;

    private static uint Masked(uint wanted, PosixAcl acl) =>
        (wanted | (wanted >> SetIds.UmaskShift)) & (acl.Mode | Permission.Sticky);
}
