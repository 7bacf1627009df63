using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>snapshot history PATH [NAME]</c>, which lists the states of a path in the snapshots that the caller
/// may read, newest first. The path need not exist any more.
/// </summary>
internal sealed class TreeSnapshotHistoryOperation(AdminFacts admin, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    private Refused? _denied;

    protected override async Task<IFinal> RunAsync()
    {
        var (path, end) = await ResolveParentAsync(admin.Word(0));
        (var target, end) =
            end is null && admin.Has("to") ? await ResolveParentAsync(admin.Option("to")) : new(path, end);
        if (end is not null)
            return end;

        var directories = new List<KnownPlace>();
        for (var depth = path.Names.Length; depth > 0; depth--)
            if (
                await GetCachedDirectoryAsync(path.Above(depth)) is ({ Links: 0 } place, null)
                && TreeSnapshotList.Of(place.Record, Facts) is not null
            )
                directories.Add(place);

        var name = admin.Word(1);
        var snapshots = (directories is [var first, ..] ? Facts.Snapshots[first.Record.Snapshots]?.Snapshots : null)
            ?? [];
        var records = new List<AdminRecord>();
        var newer = default((DirectoryId, Times, ulong, TreeCounts)?);
        foreach (var snapshot in snapshots.Reverse().Where(one => name.Length == 0 || one.Name == name))
        {
            Context.NoteProgress();
            if (await FindAsync(directories, snapshot, path) is not var (source, entry, totals))
                continue;
            var state = (TreeSnapshotIds.Real(new(entry.Id)), entry.Attributes.Times, entry.Size, totals);
            if (state != newer || admin.Has("all"))
                records.Add(Describe(snapshot, source, entry, target));
            newer = state;
        }

        if (name.Length == 0 || records.Count > 0)
            return AdminOperation.Part(admin, Facts, [.. records], []);
        return _denied
            ?? Refuse(
                Errno.NoEntry,
                path.Names.Contains(TreeSnapshotSettings.DirectoryName) ? $"{path}: give the path without .snap/NAME"
                    : snapshots.Any(one => one.Name == name) ? $"{path}: is not in the snapshot '{name}'"
                    : $"{path}: has no snapshot '{PlainText.OneLine(name)}'; see 'eos snapshot history'"
            );
    }

    private AdminRecord Describe(TreeSnapshot snapshot, EosPath source, Entry entry, EosPath target)
    {
        var record = AdminRecord
            .Empty.Add("snapshot", snapshot.Name)
            .Add("created", TreeSnapshotVerbs.TimeOf(snapshot.CreatedAt))
            .Add("type", $"{entry.Kind}".ToLowerInvariant())
            .Add("size", entry.Size)
            .Add("modified", TreeSnapshotVerbs.TimeOf(entry.Attributes.Times.Modified.Seconds))
            .Add("path", $"{source}");
        return admin.Has("to") ? record.Add("to", $"{target}") : record;
    }

    /// <summary>Resolves the symbolic links in the part of a path that exists, except for its last name.</summary>
    private async Task<Result<EosPath>> ResolveParentAsync(string text)
    {
        var (path, end) = await ParseAsync(text);
        for (var depth = (path?.Names.Length ?? 0) - 1; end is null && depth > 0; depth--)
        {
            var (place, missing) = await ResolveDirectoryIdAsync(path!.Above(depth));
            if (missing is null)
                return path.Names[depth..].Aggregate(place.Path, (above, name) => above.Child(name));
            end = missing is Refused { Why: Errno.NoEntry or Errno.NotADirectory } ? null : missing;
        }

        return new(path!, end);
    }

    /// <summary>
    /// Finds the entry that had the path at that time. If there was none, it follows today's directories through their
    /// renames. Of several paths to the same entry, it returns the one through the deepest <c>.snap</c>.
    /// </summary>
    /// <param name="directories">The directories of the path, from the deepest to the top of the tree.</param>
    /// <returns>The path in the snapshot, its entry, and the totals of a directory.</returns>
    private async Task<(EosPath, Entry, TreeCounts)?> FindAsync(
        List<KnownPlace> directories,
        TreeSnapshot snapshot,
        EosPath path
    )
    {
        var nearest = await FindFirstAsync(directories, snapshot, path);
        return
            nearest is { } near
            && await FindFirstAsync([directories[^1]], snapshot, path) is { } exact
            && exact.Entry.Id != near.Entry.Id
            ? exact
            : nearest;
    }

    private async Task<(EosPath Path, Entry Entry, TreeCounts Totals)?> FindFirstAsync(
        List<KnownPlace> directories,
        TreeSnapshot snapshot,
        EosPath path
    )
    {
        foreach (var directory in directories)
        {
            var top = directory.Path.Child(TreeSnapshotSettings.DirectoryName).Child(snapshot.Name);
            var source = path.Names[directory.Path.Names.Length..].Aggregate(top, (above, name) => above.Child(name));
            var (found, end) = await StatEntryAsync(source);
            if (found is FoundFile { Record.InSnapshot: not null } file)
                return (source, EntryListing.ToEntry(path.Name, file.ShownTo(Caller)), default);
            if (found is FoundDirectory { Record.InSnapshot: not null } folder)
                return (source, EntryListing.ToEntry(path.Name, folder.Record, folder.Tree.Bytes), folder.Tree);
            if (end is Refused { Why: Errno.AccessDenied } denied)
                _denied = denied;
        }

        return null;
    }
}
