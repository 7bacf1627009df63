using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Api.FeedProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Reads a page of a change feed, and resolves each change to its directory's current path.</summary>
internal sealed class ReadChangesOperation(ReadChanges request, VirtualIdentity who, OperationFacts facts)
    : FeedOperation(request, who, facts)
{
    /// <summary>The max number of path characters in a page, so that it fits into a message.</summary>
    private const int MaxPathChars = 200_000;

    private readonly Dictionary<DirectoryId, string?> _paths = [];

    /// <summary>The view that limits the changes, or null to return them all.</summary>
    private BucketView? _view;

    protected override async Task<IFinal> RunAsync(DirectoryRecord directory, TreeSettings tree)
    {
        if (Facts.DeletionPause.Check(DeletionKind.Cleanup) == PauseCause.Starting)
            return new Unknown(Op, "the node is starting");
        if (tree.IsUnread && !await TryKeepChangesAsync(directory.Tree))
            return new Unknown(Op, "the metadata store does not respond");
        if (
            FindAbsorbedTree(directory) is not { } own
            || !request.Since.StartsWith(FeedOf(directory.Id, own), StringComparison.Ordinal)
        )
            return await ReadPageAsync(directory, tree);

        // An absorbed feed gets no further changes, and continues at the start of the enclosing one.
        var read = await ReadPageAsync(directory with { Tree = directory.Id }, own);
        return read is Changes { Page: { HasMore: false } page } last
            ? last with
            {
                Page = page with { Cursor = $"{FeedOf(directory.Tree, tree)}-0", HasMore = true },
            }
            : read;
    }

    private string RestoredStore => $"{Store} {Facts.DeletionPause.Restores}";

    /// <summary>Returns the first part of a feed's cursors.</summary>
    private string FeedOf(DirectoryId id, TreeSettings tree) =>
        MirrorKeys.Digest($"{RestoredStore} {id} {tree.Number}")[..12];

    private async Task<bool> TryKeepChangesAsync(DirectoryId tree)
    {
        var key = TreeSettings.KeyOf(tree);
        var change = new InstanceProtocol.Change(Facts.NewOp(), now =>
            now[TreeSettings.Section, key] is { } text && TreeSettings.Parse(text) is { IsUnread: true } unread
                ? Revision.Set(TreeSettings.Section, key, $"{unread with { IsUnread = false }}")
                : Revision.None
        );
        return await Context.AskInstanceAsync(change) is InstanceProtocol.Changed;
    }

    private async Task<IFinal> ReadPageAsync(DirectoryRecord directory, TreeSettings tree)
    {
        var id = directory.Tree;
        var feed = FeedOf(id, tree);
        var last = await Context.ReadRowsAsync(Feeds.Index, Feeds.Key(id), default, 1)
            is { Rows: [{ Key.Length: sizeof(ulong) } head] }
            ? Keys.Number(head.Value.Span)
            : 0;
        var (since, end) = ParseCursor(feed, last);
        if (end is not null)
            return end;

        var rows =
            since == last
                ? []
                : (
                    await Context.ReadRowsAsync(Feeds.Index, Feeds.Changes(id), Feeds.Change(id, since), MaxNames)
                )!.Rows;
        if (request.Since == Oldest)
            since = rows is [var oldest, ..] ? Feeds.NumberOf(oldest) - 1 : last;
        if (since < last && (rows.IsEmpty || Feeds.NumberOf(rows[0]) != since + 1))
            return StaleCursorError();

        if (request.Viewer is { } viewer && !rows.IsEmpty && !await IsOpenToOwnerAsync(directory))
            _view = new(Session, directory, viewer);
        _paths[directory.Id] = request.Path.TrimEnd('/');
        var (changes, named, room) = (new List<TreeChange>(), new List<FeedRow>(), MaxPathChars);
        foreach (var stored in rows.TakeWhile(_ => room > 0))
        {
            var cursor = $"{feed}-{++since}";
            foreach (var row in await ExpandAsync(FeedRow.Codec.Decode(stored.Value)))
            {
                var change = request.WantsRows ? null : await ToChangeAsync(id, row, cursor);
                changes.AddRange(change is null ? [] : [change]);
                named.AddRange(request.WantsRows ? [row] : []);
                room -= 100 + row.At.Name.Length + (change?.Path.Length + change?.From.Length ?? 0);
            }
        }

        return new Changes(Op, new ChangePage([.. changes], $"{feed}-{since}", since < last), id, RestoredStore)
        {
            Rows = [.. named],
            Term = tree.State == TreeState.Following ? 0 : tree.Term,
            IsDemoted =
                tree.State == TreeState.Demoted
                && (await TreeRows.ReadAsync<KeeperStatus>(Context, id, TreeRows.Keeper))?.Cursor == last,
        };
    }

    /// <summary>Checks for a bucket that is not a link. Its owner can list every folder in it.</summary>
    private async Task<bool> IsOpenToOwnerAsync(DirectoryRecord bucket)
    {
        var (all, _) = await GetCachedDirectoryAsync(
            EosPath.ParseUnchecked(ObjectNames.BucketsOf(Facts.Settings.Instance))
        );
        return all?.Directory == bucket.Parent && !bucket.IsOfTeam();
    }

    private Refused StaleCursorError() =>
        Refuse(
            Errno.Stale,
            $"{request.Path}: the feed does not have all changes since that cursor; get a new cursor and walk the tree"
        );

    private Result<ulong> ParseCursor(string feed, ulong last)
    {
        if (request.Since is "" or Oldest)
            return request.Since == Oldest ? 0 : last;
        if (request.Since.Split('-') is not [{ Length: 12 } of, var text] || !Digits.TryParse(text, out ulong number))
            return Refuse(Errno.Invalid, $"'{request.Since}' is not a valid cursor");
        return of == feed && number <= last ? number : StaleCursorError();
    }

    /// <summary>Expands the row of a hard link target into one row per link in other directories.</summary>
    private async Task<ImmutableArray<FeedRow>> ExpandAsync(FeedRow row)
    {
        var spots = await Task.WhenAll(
            row.Links.Select(link => ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(new FileId(link))))
        );
        return row.Links.IsEmpty
            ? [row]
            :
            [
                .. from spot in spots
                where spot?.Name.Length > 0
                select row with
                {
                    At = new(spot.Value.Directory, spot.Value.Name),
                    Links = [],
                },
            ];
    }

    /// <summary>Returns null if the change is outside the requested directory or another row reports it.</summary>
    private async Task<TreeChange?> ToChangeAsync(DirectoryId tree, FeedRow row, string cursor)
    {
        var to = await PathOfAsync(tree, row.At, EntryAction.List);
        var from = row.From is { } old ? await PathOfAsync(tree, old, EntryAction.List) : null;
        if ((to ?? from) is not { } path || (row.IsSecondHalf && from is not null))
            return null;
        var kind =
            row.From is null || (from is not null && to is not null) ? row.Kind
            : to is null ? ChangeKind.Removed
            : row.IsDirectory ? ChangeKind.Arrived
            : row.IsSecondHalf ? row.Kind
            : ChangeKind.Created;

        // A version that is moved away gets a new id and leaves a delete marker.
        if (row is { From: not null, Version.Length: > 0 } && kind == ChangeKind.Removed)
            row = row with { Effect = KeyEffect.Marked, Version = "" };
        return new TreeChange(
            cursor,
            kind,
            path.Length == 0 ? "/" : path,
            row.IsDirectory,
            row.Id,
            row.Size,
            row.Time.ToDateTimeOffset()
        )
        {
            From = kind == ChangeKind.Renamed ? from! : "",
            Generation = row.Generation,
            ETag = row.ETag,
            DerivedETag = row.DerivedETag,
            Origin = row.From is null ? row.Origin : "",
            UserAgent = row.UserAgent,
            Effect = row.Effect,
            Version = row.Version,
        };
    }

    /// <param name="action">What the viewer must be allowed in the name's directory.</param>
    private async Task<string?> PathOfAsync(DirectoryId tree, TreeName name, EntryAction action) =>
        await PathOfAsync(tree, name.Directory) is not { } above ? null
        : _view is not null && !await _view.MayAsync(action, name.Directory) ? null
        : name.Name.Length == 0 ? above
        : EntryRoles.OfName(name.Name).HasKey() ? $"{above}/{EntryRoles.VisibleName(name.Name)}"
        : null;

    /// <summary>Returns null unless the directory is below the requested one, or was on leaving the tree.</summary>
    private async Task<string?> PathOfAsync(DirectoryId tree, DirectoryId directory)
    {
        if (!_paths.TryAdd(directory, null) || directory == tree)
            return _paths[directory];
        var current = await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(directory));
        if (
            current is { } spot
            && await PathOfAsync(tree, new(spot.Directory, spot.Name), EntryAction.Enter) is { } path
        )
            return _paths[directory] = path;

        var last = await Context.ReadRowsAsync(Feeds.Index, Feeds.LastLocationKey(tree, directory), default, 1);
        if (last is not { Rows: [var place] } || await IsInTreeAsync(tree, directory))
            return null;
        return _paths[directory] = await PathOfAsync(tree, TreeName.Codec.Decode(place.Value), EntryAction.Enter);
    }

    /// <summary>Checks whether a directory is still in the tree; its old path must then not be shown.</summary>
    private async Task<bool> IsInTreeAsync(DirectoryId tree, DirectoryId? directory)
    {
        for (var depth = 0; directory is { } at && at != tree && depth < EosPath.MaxPath; depth++)
            directory = (await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(at)))?.Directory;
        return directory == tree;
    }
}
