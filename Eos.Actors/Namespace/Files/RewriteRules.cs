using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Handles uploads that applications see as writes to an existing file: its first data, or a rewrite after truncation.
/// </summary>
internal static class RewriteRules
{
    /// <summary>
    /// Disables versioning and the bin for the first write to an empty file. Disables versioning for a file with hard
    /// links, whose hidden name may no longer exist at commit.
    /// </summary>
    public static OpenPlan Adapt(OpenPlan plan, DirectoryEntry? entry) =>
        entry switch
        {
            FileEntry shared when HardLinkRules.IsShared(shared) => plan with
            {
                Versions = null,
                Replaces = plan.Replaces ?? shared.File.Id,
            },
            FileEntry { File.Content.Size: 0 } when plan.Continues => plan with { Versions = null, Bin = null },
            _ => plan,
        };

    /// <summary>Checks whether a mount may defer a mode or atime change to the commit of a new file.</summary>
    public static bool CanDeferSettings(DirectoryRecord directory, Caller caller, FileRecord file) =>
        file is { Content.Size: 0, Attributes.IsEmpty: true }
        && OwnershipRules.MayChangeMode(caller, directory, file) is null
        && !AttributeRules.Effective(caller, directory).ContainsKey(OwnershipRules.MaskKey);

    /// <summary>
    /// Checks whether a mount's first upload to its new file can reuse the file's id, which requires that no replica
    /// has had the id and that the mount still holds the delegation.
    /// </summary>
    public static bool KeepsId(Gateway.GatewayProtocol.Head head, [NotNullWhen(true)] FileRecord? held) =>
        head.Open is { IsFirstUpload: true }
        && held is not null
        && IsUnfilled(held)
        && held.Opened?.IsDelegatedTo(Kernel.MountIds.Of(head.Op)) == true;

    /// <summary>Checks whether an upload would reuse the id of a file that has had replicas.</summary>
    public static bool ReusesId(OpenPlan plan, DirectoryEntry? entry) =>
        plan.Continues && entry is FileEntry { File: var file } && file.Id == plan.File && !IsUnfilled(file);

    /// <summary>Checks whether no upload has ever stored data under the file's id.</summary>
    public static bool IsUnfilled(FileRecord file) => file.Content is { Size: 0, Locations.IsEmpty: true, Drops: 0 };

    /// <summary>Drops settings that are not allowed from the plan. The mount then sends them separately.</summary>
    public static OpenPlan CheckSettings(
        DirectoryRecord directory,
        Caller caller,
        OpenPlan plan,
        DirectoryEntry? entry
    ) =>
        plan.Settings is null || (entry is FileEntry { File: var file } && CanDeferSettings(directory, caller, file))
            ? plan
            : plan with
            {
                Settings = null,
            };

    /// <summary>
    /// Prepares a file to become a version or a bin entry. It gives up the hard links and the ids that the upload
    /// inherits. The hidden name of a file with hard links is made from its inode, so that counts as inherited too.
    /// </summary>
    public static FileEntry AsVersion(FileEntry old, OpenRecord open)
    {
        if (!open.Plan.Continues)
            return old;

        var (file, spare) = (SharedNames.Without(old.File), open.Plan.SpareId);
        var kept = open.Plan.InheritsInode
            ? file with
            {
                Origin = open.File,
                SyncId = default,
            }
            : file with
            {
                Origin = SharedNames.HasLinks(old.File) ? spare : file.Origin,
                SyncId = spare,
            };
        return old with { File = kept };
    }

    /// <summary>Checks whether the caller is filling their own empty file, which needs no update right.</summary>
    public static bool FillsOwnEmptyFile(DirectoryState s, OpenFile c, DirectoryEntry entry, Facts facts) =>
        c.Plan.Continues
        && entry is FileEntry { File: { Content: { Size: 0, Locations.IsEmpty: true }, IsLink: false } file }
        && file.Owner.Uid == c.Call.Caller.Uid
        && c.Authorize(s, facts, EntryAction.Create) is null;

    /// <summary>Checks whether the old file was just truncated by a mount, and so is not an S3 version.</summary>
    public static bool FillsEmptied(OpenPlan plan, FileRecord old) => plan.Continues && IsPlaceholder(old);

    /// <summary>Checks whether a file is empty and was not stored through S3.</summary>
    public static bool IsPlaceholder(FileRecord old) =>
        old.Content.Size == 0 && !old.Attributes.ContainsKey(ObjectAttributes.ETag);

    /// <summary>
    /// Returns an upload's file with what it inherits. A sync client's save gets its own inode, so that a program that
    /// has the old file open cannot write into it.
    /// </summary>
    /// <param name="leaves">The handover of the old file, or null if that is deleted.</param>
    public static FileRecord Continue(FileRecord old, FileRecord uploaded, OpenRecord open, Handover? leaves)
    {
        if (open.Plan.InheritsInode)
            return Continue(old, uploaded, isOldKept: leaves is not null && leaves.File.Origin != open.File);

        var id = old.SyncId == default ? new FileId(old.Inode) : old.SyncId;
        return Continue(old, uploaded, isOldKept: true) with { SyncId = id };
    }

    /// <param name="isOldKept">Whether the old file remains as a version and keeps its inode.</param>
    public static FileRecord Continue(FileRecord old, FileRecord uploaded, bool isOldKept) =>
        uploaded with
        {
            Owner = old.Owner,
            Mode = old.Mode,
            SetIds = uploaded.Content.Size == 0 && old.Content.Size == 0 ? old.SetIds : 0,
            Accessed = old.Accessed,
            // A mount that still asks about its update must find it, although another one has rewritten the file.
            RecentUpdates = old.RecentUpdates,
            Appends = old.RecentUpdates.Length > 0 ? AppendMarks.OfMounts(old.Appends) : "",
            Opened = old.Opened is { } state && !isOldKept ? state with { Successor = default } : null,
            Origin = isOldKept || old.Inode == uploaded.Id.Value ? default : new Kernel.FileId(old.Inode),
            SyncId = isOldKept ? default : old.SyncId,
            Attributes = uploaded.Attributes.SetItems(
                old.Attributes.Where(attribute => attribute.Key is EntryAcl.SysKey or EntryAcl.UserKey)
            ),
        };

    /// <summary>Returns the file record after an in-place update.</summary>
    public static FileRecord Updated(DirectoryRecord directory, FileRecord file, OpenRecord open, FileCommitted x) =>
        WithAppendsOrHoles(file, open, x) with
        {
            Open = x.Open,
            RecentUpdates = open.Plan.IsRecorded ? RecentUpdates.Add(file.RecentUpdates, x.Open) : "",
            SetIds = 0,
            Attributes = ObjectAttributes.AfterUpdate(directory, file),
            Times = file.Times with { Changed = x.Stamp.At, Modified = x.Modified },
            Content = file.Content with
            {
                Size = x.Size,
                Checksum = x.Checksum,
                Generation = file.Content.Generation + 1,
                Lineage = open.Plan.Lineage,
                Locations = [.. file.Content.Locations.Intersect(x.Locations).Union(x.Locations)],
                Fills = x.Fills,
                AwaitsReplicas =
                    !file.Content.Layout.IsCoded
                    && x.Locations.Length < file.Content.Layout.Stripes
                    && (file.Content.AwaitsReplicas || !open.Plan.LeftBehind(x.Locations).IsEmpty),
            },
        };

    private static FileRecord WithAppendsOrHoles(FileRecord file, OpenRecord open, FileCommitted x) =>
        open.Plan.IsAppend
            ? file with
            {
                Appends = AppendMarks.Add(file.Appends, file.Content.Size, open.Id, byMount: open.Plan.IsHeldOpen),
            }
            : file with
            {
                Holes = Holes.After(file.Holes, file.Content.Size, x.Unwritten ?? open.Plan.Unwritten, x.Size),
                Appends = open.Plan.MarksMount ? AppendMarks.AddMount(file.Appends, open.Id) : file.Appends,
            };
}
