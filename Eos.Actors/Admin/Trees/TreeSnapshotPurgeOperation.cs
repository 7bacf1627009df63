using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>snapshot purge PATH</c>, which takes every entry that has or had the path out of the unlocked
/// snapshots, also under its other names. Without the option <c>yes</c>, it only reports what it would do.
/// </summary>
internal sealed class TreeSnapshotPurgeOperation(AdminFacts admin, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    public static readonly AdminVerb Verb = new("snapshot", "purge", AdminRight.Root, f =>
        AdminVerdict.Run(facts => new TreeSnapshotPurgeOperation(f, facts))
    );

    /// <summary>The entries to purge, by directory id or inode.</summary>
    private readonly HashSet<(DirectoryId, ulong)> _entries = [];

    /// <summary>The names that these entries may have had.</summary>
    private readonly Dictionary<TreeName, NameHistory> _names = [];

    private DirectoryId _mark;
    private TreeSnapshotSettings _settings = null!;

    private NameHistories Histories => new(_mark, Facts, Context);

    protected override async Task<IFinal> RunAsync()
    {
        var (path, end) = await ParseAsync(admin.Word(0));
        if ((end ?? await FindEntriesAsync(path)) is { } error)
            return error;

        var names = _names.Values.Select(history => (History: history, Epochs: EpochsOf(history))).ToList();
        var unlocked = _settings
            .Snapshots.Where(one => one.LockedUntil <= Facts.ExpiryTime.Seconds)
            .Select(one => one.Epoch)
            .ToHashSet();
        var records = await DescribeAsync(names, unlocked);
        var epochs = names.SelectMany(name => name.Epochs).ToHashSet();
        var (purged, kept) = (epochs.Count(unlocked.Contains), epochs.Except(unlocked).Count());
        if (purged == 0 && !admin.Has("yes")) // A confirmed request may be the retry of one that has finished.
            return kept == 0
                ? Refuse(Errno.NoEntry, $"{path}: is not in any snapshot")
                : Refuse(Errno.NotPermitted, $"{path}: is only in locked snapshots; see 'eos snapshot ls'");

        var purge = new TreeSnapshotPurge(_mark, _settings, unlocked, Facts, Context);
        await purge.PlanAsync(names);
        var summary = $"{path} (snapshots: {purged}, files: {purge.Files}, size: {ByteCount.Format(purge.Bytes)})";
        var rest = kept == 0 ? "" : $"; locked snapshots that keep it: {kept}";
        if (!admin.Has("yes"))
            return AdminOperation.Part(admin, Facts, [.. records], [$"would purge {summary}{rest}"]);
        return await PurgeAsync(purge, PlainText.OneLine($"snapshot purge {summary}"))
            ?? new Report(Op, [], [$"{(kept == 0 ? "success" : "warning")}: purged {summary}{rest}"]);
    }

    private List<ulong> EpochsOf(NameHistory history) =>
        [
            .. _settings
                .Snapshots.Select(one => one.Epoch)
                .Where(epoch => _entries.Contains(NameHistories.IdentityOf(history.Entries.At(epoch)))),
        ];

    /// <summary>
    /// Logs the purge before it begins. The last change makes the worker clean, and gateways read again.
    /// </summary>
    private async Task<IFinal?> PurgeAsync(TreeSnapshotPurge purge, string note)
    {
        var logged = await Context.AskInstanceAsync(
            new InstanceProtocol.Change(Facts.NewOp(), now => CountRemoval(now, $"{note}: started"))
        );
        if (logged is not InstanceProtocol.Changed)
            return new Unknown(Op, "the purge could not be logged");
        if (await purge.RunAsync() is { } error)
            return Refuse(error);
        return await ChangeInstanceAsync(now => CountRemoval(now, $"{note}: finished"));
    }

    private Revision CountRemoval(InstanceState now, string note) =>
        TreeSnapshotTable.Of(now)[_mark] is { } tree
            ? TreeSnapshotTable.Set(_mark, tree with { Removals = tree.Removals + 1 }, note)
            : Revision.None;

    /// <summary>
    /// Follows the rest of the path from each of its directories that exists, as any may have been renamed.
    /// </summary>
    private async Task<IFinal?> FindEntriesAsync(EosPath path)
    {
        for (var depth = path.Names.Length - 1; depth > 0; depth--)
        {
            var (place, end) = await GetCachedDirectoryAsync(path.Above(depth));
            if (end is Refused { Why: Errno.NoEntry or Errno.NotADirectory })
                continue;
            if (end is not null)
                return end;
            if (place.Record.InSnapshot is not null)
                return Refuse(Errno.Invalid, $"{path}: give the path without .snap/NAME");
            // A user's link must not lead root to the history of somebody else.
            if (place.Links > 0 || TreeSnapshotList.Of(place.Record, Facts) is null)
                continue;

            _mark = place.Record.Snapshots;
            _settings ??= Facts.Snapshots[_mark]!;
            // The highest epoch stands for the live tree.
            await FollowAsync(
                place.Directory,
                [.. path.Names[depth..]],
                [.. _settings.Snapshots.Select(one => one.Epoch), ulong.MaxValue]
            );
        }

        return _mark == default
            ? Refuse(Errno.Invalid, $"{path}: is not below the top of a tree with snapshots; see 'eos snapshot ls'")
            : null;
    }

    private async Task FollowAsync(DirectoryId directory, string[] names, List<ulong> epochs)
    {
        Context.NoteProgress();
        var history = await Histories.ReadAsync(new(directory, names[0]));
        foreach (var same in epochs.GroupBy(epoch => NameHistories.IdentityOf(history.Entries.At(epoch))))
        {
            var entry = history.Entries.At(same.First());
            if (names.Length == 1 && entry is not null)
                await AddAsync(history, entry);
            else if (entry is ChildEntry child)
                await FollowAsync(child.Id, names[1..], [.. same]);
        }
    }

    private async Task AddAsync(NameHistory history, DirectoryEntry entry)
    {
        _names[history.Name] = history;
        if (!_entries.Add(NameHistories.IdentityOf(entry)))
            return;

        Context.NoteProgress();
        var others = entry is FileEntry { File: var file }
            ? await Histories.OfFileAsync(file.Inode, file.Id)
            : await Histories.OfDirectoryAsync(((ChildEntry)entry).Id);
        others.ForEach(other => _names[other.Name] = other);
        if (entry is not FileEntry { File: { IsHardLink: true } link })
            return;

        foreach (var home in await Histories.OfTargetAsync(history.Name.Directory, link.Link))
        foreach (var target in home.Entries.Rows.Select(row => row.State).Append(home.Entries.Live).OfType<FileEntry>())
            await AddAsync(home, target);
    }

    private async Task<List<AdminRecord>> DescribeAsync(
        List<(NameHistory History, List<ulong> Epochs)> names,
        HashSet<ulong> unlocked
    )
    {
        var records = new List<AdminRecord>();
        var top = await AscendAsync(new DirectoryId(_settings.Top), []) ?? EosPath.Root;
        foreach (var snapshot in _settings.Snapshots)
        {
            Context.NoteProgress();
            var reader = new TreeSnapshotReader(_mark, _settings, snapshot.Epoch, Facts, Context);
            var paths = new SortedSet<string>(StringComparer.Ordinal);
            foreach (var ((name, entries), _) in names.Where(one => one.Epochs.Contains(snapshot.Epoch)))
            {
                if (await reader.ReadWayAsync(name.Directory) is not { } way)
                    continue;
                var parent = way.SkipLast(1).Reverse().Aggregate(top, (above, one) => above.Child(one.Name.Name));
                var file = (entries.At(snapshot.Epoch) as FileEntry)?.File;
                paths.Add($"{SharedNames.VisiblePath(parent.Child(name.Name), file)}");
            }

            var action = unlocked.Contains(snapshot.Epoch) ? "purge" : "locked";
            records.AddRange(
                paths.Select(path =>
                    AdminRecord.Empty.Add("snapshot", snapshot.Name).Add("action", action).Add("path", path)
                )
            );
        }

        return records;
    }
}
