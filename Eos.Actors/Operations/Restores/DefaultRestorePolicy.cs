using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Chooses the steps of a default restore, which only adds entries, and replaces files on request.</summary>
/// <param name="IsCopy">Whether the target is elsewhere, where it has no quota and belongs to its creator.</param>
internal sealed record DefaultRestorePolicy(Caller Caller, ExactProperties Properties, bool IsCopy, bool Overwrites)
{
    public static bool IsOtherKind(EntryState past, EntryState? live) =>
        live is not null && (live.IsDirectory, live.File?.IsLink) != (past.IsDirectory, past.File?.IsLink);

    public RestoreItem Plan(RestoreItem item, EntryState past, EntryState? live)
    {
        if (past.Directory.Exclusion.IsActive && past.IsDirectory)
            return Skip(Errno.NoData, "is skipped, because the snapshot left it out");
        if (IsOtherKind(past, live))
            return Skip(Errno.Exists, "exists as another kind of entry; use --force to replace it, or --keep-both");
        if (live is not null)
            item = AddDifferences(item, past, live);
        if (live is not null && (past.IsDirectory || IsIntact(past.File!, live.File!)))
            return item;
        if (!EntryRoles.OfName(item.Name).IsListed())
            return Skip(Errno.NotSupported, "is an S3 key that is no file name, such as 'dir/'; use --exact");
        if (live is not null && !Overwrites)
            return Skip(Errno.Exists, "has changed since; use --force to replace it, or --keep-both");
        return item with
        {
            Action = past.File is { IsLink: false, Special.Type: 0 } ? RestoreAction.Copy : RestoreAction.Create,
            Size = past.File?.Content.Size ?? 0,
        };

        RestoreItem Skip(Errno why, string text) =>
            item with
            {
                Action = RestoreAction.Skip,
                Why = why,
                Warning = text,
            };
    }

    /// <summary>Describes how the state that an entry has, or will have, differs from that in the snapshot.</summary>
    public RestoreItem AddDifferences(RestoreItem item, EntryState past, EntryState state) =>
        item with
        {
            Warning = DescribeAccess(past, state) is [_, ..] differences ? $"not restored: {differences}" : "",
            Why = !IsCopy && LocksOwnerOut(past, state) ? Errno.NotPermitted : Errno.None,
            IsClosed = state.IsPrivate && !past.IsPrivate,
        };

    /// <summary>Names the permissions that differ.</summary>
    private string DescribeAccess(EntryState past, EntryState live)
    {
        var isOwnCopy = IsCopy && !Caller.IsRoot;
        past = past.With(isOwnCopy ? live.Owner : past.Owner, past.Mode, past.SetIds, live.Modified, past.Attributes);
        if (IsCopy || !Caller.IsRoot || live.Directory.IsQuotaNode)
            past = past with { Quota = live.Quota };
        return Properties.Describe(live, past, key =>
            PosixAcl.IsKey(key)
            || key is EntryAcl.UserKey or EntryAcl.OwnerKey
            || (key == EntryAcl.SysKey && !isOwnCopy)
            || (key == PrivateEntries.InheritedKey && !IsCopy && live.IsPrivate)
        );
    }

    /// <summary>Checks whether today's mode keeps the owner of that time from reading the entry.</summary>
    private static bool LocksOwnerOut(EntryState past, EntryState live)
    {
        var needed =
            live.Owner.Uid == past.Owner.Uid ? Modes.OwnerRead
            : live.Owner.Gid == past.Owner.Gid ? Modes.GroupRead
            : Modes.OthersRead;
        return past.Owner.Uid != 0 && (past.Mode & Modes.OwnerRead) != 0 && (live.Mode & needed) == 0;
    }

    /// <summary>Checks for the same contents. The time alone proves nothing, because ransomware can keep it.</summary>
    private bool IsIntact(FileRecord past, FileRecord live)
    {
        var (then, now) = (past.Content, live.Content);
        var hasSameSum = then.Size == 0 || (then.Checksum.Hex.Length > 0 && then.Checksum == now.Checksum);
        var isCopy = !past.IsLink && (then.Size, past.Special) == (now.Size, live.Special) && hasSameSum;
        var mayNarrow = Overwrites && (Caller.IsRoot || live.Owner.Uid == Caller.Uid);
        return (isCopy || Properties.HasSameContents(past, live))
            && (past.IsLink || past.Times.Modified == live.Times.Modified)
            && !(mayNarrow && (live.Mode & ~past.Mode) != 0);
    }
}
