using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Decides on entries in snapshots. Nobody may change them. Readers need their own permissions, both those of that
/// time and today's, so a share, link or S3 grant opens no history. A token does only if it was issued for it.
/// </summary>
internal static class TreeSnapshotAccessRules
{
    public static readonly Refusal ReadOnlyError = new(Errno.ReadOnly, "snapshots are read-only")
    {
        Reason = ErrorReason.ReadOnlyTree,
    };

    /// <summary>Returns the verdict, or null if the request is not about a snapshot.</summary>
    public static Verdict? Check(in AccessRequest request)
    {
        var entry = request.File?.InSnapshot ?? (request.Entry as ChildEntry)?.Seed.InSnapshot;
        if (
            request.Action.IsChange
            && request.Action != EntryAction.IssueToken
            && (entry ?? request.Directory?.InSnapshot) is not null
        )
            return new(AccessRule.Snapshot, ReadOnlyError);
        if (request.Directory is not { InSnapshot: { } item } directory)
            return null;

        var caller = request.Caller;
        if (
            caller is not { Grant: null, IsLent: false }
            || caller.Token?.Paths.All(NamesSnapshots) == false
            || caller.ShareIn(directory.Id) is { IsExclusive: true }
            || request.Path?.Context.Who is { Scopes: not null } or { Link: not null }
        )
            return Verdict.AccessDenied(
                AccessRule.Snapshot,
                "a share, link or grant opens no snapshot, nor does a token whose path has no .snap"
            );

        var own = request with { Caller = caller with { Shares = [], Linked = null } };
        var verdict = CheckOwn(own);
        if (!verdict.IsAllowed)
            return verdict;

        // Everybody may pass through a directory, to reach their own entries below it.
        var limits = own switch
        {
            { Action.Intent: Intent.Read } => item.Limits.AddRange(entry?.Limits ?? []),
            { File: not null } => item.Limits,
            _ => [],
        };
        if (!limits.All(limit => IsWithin(limit, own)))
            return Verdict.AccessDenied(AccessRule.Snapshot, "was made private after the snapshot");

        DirectoryEntry?[] entries = [own.Entry, .. (entry?.Files ?? []).Select(file => new FileEntry("", file))];
        var others = (
            from record in item.Directories.AddRange(entry?.Directories ?? []).Add(directory)
            from one in entries
            select own with
            {
                Directory = record,
                Entry = one,
            }
        ).Concat(
            (entry?.Ancestors ?? []).Select(above =>
                own with
                {
                    Action = EntryAction.Enter,
                    Directory = above,
                    Entry = null,
                }
            )
        );
        return others.All(other => CheckOwn(other).IsAllowed)
            ? verdict
            : Verdict.AccessDenied(AccessRule.Snapshot, "no permission today, or in a directory above it at that time");
    }

    /// <summary>Returns the S3 key or prefix without its <c>.snap/NAME</c>, or null if it has none.</summary>
    public static string? LiveKeyOf(string? key)
    {
        var names =
            key?.Contains(TreeSnapshotSettings.DirectoryName, StringComparison.Ordinal) == true ? key.Split('/') : [];
        return Array.IndexOf(names, TreeSnapshotSettings.DirectoryName) is var at and >= 0
            ? string.Join('/', names.Take(at).Concat(names.Skip(at + 2)))
            : null;
    }

    private static bool IsWithin(HistoryLimit limit, in AccessRequest request)
    {
        var uid = request.Caller.Uid;
        if (uid == 0 || uid == limit.Owner || uid == (request.File?.Owner ?? request.Directory!.Owner).Uid)
            return true;

        var last = request with { Directory = limit.Directory ?? request.Directory };
        if (limit.IsAbove)
            last = last with { Action = EntryAction.Enter, Entry = null };
        else if (limit.File is { } file)
            last = last with { Entry = new FileEntry("", file) };
        return !limit.IsUnknown && CheckOwn(last).IsAllowed;
    }

    private static bool NamesSnapshots(string path) => path.Split('/').Contains(TreeSnapshotSettings.DirectoryName);

    /// <summary>Checks the caller's own permissions, which include those as the owner of a share.</summary>
    private static Verdict CheckOwn(in AccessRequest request) =>
        PermissionRules.Check(request) is var own && own.IsAllowed ? own : ShareRules.Check(request) ?? own;
}
