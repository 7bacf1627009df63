using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Namespace.KeyCommands;

namespace Eos.Operations;

/// <summary>
/// Lists one page of keys. Starts at the first requested key and skips keys under a common prefix, so the cost depends
/// on the page size. Directories without keys are omitted. An unreadable directory fails the listing, because sync
/// tools delete what is not listed. In a team's bucket it is omitted, so that no member can break the others' listings.
/// </summary>
internal sealed class ListKeysOperation(ListKeys request, VirtualIdentity who, OperationFacts facts)
    : KeyOperation(request, who, facts)
{
    /// <summary>The max number of directory queries per response; empty directories could cause many.</summary>
    private const int MaxQueries = 2000;

    /// <summary>The number of rows to request when only a few may be needed.</summary>
    private const int FewRows = 16;

    private const int MaxPrefetchedDirectories = 32;

    private readonly ImmutableArray<KeyRow>.Builder _rows = ImmutableArray.CreateBuilder<KeyRow>();
    private readonly int _limit = Math.Clamp(request.Range.Limit, 1, KeyOrder.MaxRows);
    private string _from = request.Range.From;
    private string _afterVersion = request.Range.AfterVersion;
    private int _weight;
    private int _queryCount;
    private bool _isAtEnd;
    private bool _ownsBucket;
    private Refusal? _denied;
    private BufferedWrites? _writes;

    /// <inheritdoc cref="List.FlushesMounts"/>
    public bool FlushesMounts { get; init; } = true;

    private string Prefix => request.At.Key;

    private bool IsFull =>
        _denied is not null
        || _rows.Count >= _limit
        || _weight > KeyOrder.MaxReplyBytes
        || (_queryCount > MaxQueries && HasAdvanced);

    /// <summary>Whether the cursor has advanced. Reaching the first key may exceed the query limit.</summary>
    private bool HasAdvanced => (_from, _afterVersion) != (request.Range.From, request.Range.AfterVersion);

    protected override async Task<IFinal> RunInBucketAsync()
    {
        AdvanceTo(Prefix);
        var top = Prefix[..^Name.Length];
        var (reply, end) = await AskFolderAsync(Folder, at => CreateQuery(at, top, _limit));
        if (end is not null)
            return end;
        if (reply is not KeyPage page)
            return new KeyListing(Op, [], null);
        _ownsBucket =
            $"{Bucket.Parent}" == ObjectNames.BucketsOf(Facts.Settings.Instance)
            && await GetCachedDirectoryAsync(Bucket) is ({ } bucket, null)
            && Authorize(EntryAction.Own, Bucket, bucket.Record) is null;
        if (await ValidateReadingAsync(Folder, page) is { } denied)
            return Refuse(denied, Folder);

        _writes = FlushesMounts ? new(Op, Facts, Context) : null;
        await ListAsync(Folder, top, page);
        if (_denied is not null)
            return Refuse(_denied);
        if (_writes is not null && await _writes.FlushAsync())
            return await new ListKeysOperation(request, Who, Facts) { FlushesMounts = false }.RunAsync(Context);

        var next = request.Range with { From = _from, AfterVersion = _afterVersion, Limit = _limit - _rows.Count };
        return new KeyListing(Op, _rows.ToImmutable(), IsFull && !_isAtEnd ? next : null);
    }

    private static bool IsBefore(string key, string other) => NameOrder.Instance.Compare(key, other) < 0;

    /// <summary>Advances the cursor to the given key, unless it is already past it.</summary>
    private void AdvanceTo(string key)
    {
        if (IsBefore(_from, key))
            (_from, _afterVersion) = (key, "");
    }

    private bool HasPassed(string folder) =>
        IsBefore(folder, _from) && !_from.StartsWith(folder, StringComparison.Ordinal);

    /// <param name="folder">The prefix of all keys in the directory.</param>
    private ReadKeys CreateQuery(DirectoryId directory, string folder, int rows)
    {
        _queryCount++;
        var rest = _from.StartsWith(folder, StringComparison.Ordinal) ? _from[folder.Length..] : null;
        var slash = rest?.IndexOf('/') ?? -1;
        var range = request.Range with
        {
            From = (slash < 0 ? rest : rest![..(slash + 1)]) ?? "",
            AfterVersion = rest is not null && slash < 0 ? _afterVersion : "",
            Limit = rows,
        };
        return new ReadKeys(directory, Facts.NewOp(), range);
    }

    private async Task<Refusal?> ValidateReadingAsync(EosPath path, KeyPage page)
    {
        await LearnLinkAsync(page.Self);
        // Only the entry in .snap carries the permissions of the directories above a snapshot.
        var isSnapshot = page.Self.InSnapshot is not null && path.Parent.Name == TreeSnapshotSettings.DirectoryName;
        if (isSnapshot && await ResolveDirectoryIdAsync(path) is (_, Refused closed))
            return closed.Refusal;

        var isOpenToOwner = _ownsBucket && page.Directory != request.At.BucketId;
        return Authorize(EntryAction.List, path, isOpenToOwner ? null : page.Self);
    }

    private async Task ListAsync(EosPath path, string folder, KeyPage page)
    {
        while (true)
        {
            var used = await TakeAsync(path, folder, page);
            if (IsFull || _isAtEnd || HasPassed(folder) || !page.More)
                return;
            var rows = Math.Min(Math.Max(FewRows, 4 * used), _limit - _rows.Count + FewRows);
            var query = CreateQuery(page.Directory, folder, rows);
            if ((Facts.Awake?.Read(query) ?? await AskAsync(query)) is not KeyPage next)
                return;
            page = next;
        }
    }

    /// <returns>The number of the page's rows that were not skipped.</returns>
    private async Task<int> TakeAsync(EosPath path, string folder, KeyPage page)
    {
        var ahead = new Dictionary<DirectoryId, DirectoryProtocol.IReply?>();
        var used = 0;
        for (var i = 0; i < page.Rows.Length && !IsFull && !_isAtEnd && !HasPassed(folder); i++)
        {
            var row = page.Rows[i];
            var key = folder + row.Key;
            if (row.File is null ? HasPassed(key) : IsBefore(key, _from))
                continue;
            used++;
            if (!key.StartsWith(Prefix, StringComparison.Ordinal))
                _isAtEnd = true;
            else if (row.File is not null)
            {
                var file = await FileOfAsync(page.Directory, row.File) ?? row.File;
                if (CommonPrefix(key) is null && _writes?.Add(page.Directory, row.Key, file) == true)
                    _writes.Add(page.Directory, ObjectNames.EscapedFile + row.Key, file); // The key's other name.
                Add(row with { Key = key, File = file.ForListing() }, row.File);
            }
            else
            {
                if (!ahead.ContainsKey(row.Folder))
                    await PrefetchDirectoriesAsync(ahead, folder, page.Rows.Skip(i));
                await DescendAsync(path.Child(ObjectNames.FolderOf(row.Key[..^1])), key, ahead[row.Folder]);
            }
        }

        return used;
    }

    private async Task DescendAsync(EosPath path, string folder, DirectoryProtocol.IReply? reply)
    {
        AdvanceTo(folder);
        if (reply is KeyPage page)
        {
            if (await ValidateReadingAsync(path, page) is not { } denied)
                await ListAsync(path, folder, page);
            else if (!await HidesClosedFoldersAsync())
                AddClosed(folder, denied.At(path));
        }

        if (!IsFull)
            AdvanceTo(folder[..^1] + (char)('/' + 1));
    }

    /// <summary>Lists a folder that the caller cannot read as a common prefix, or else fails the listing.</summary>
    private void AddClosed(string folder, Refusal denial)
    {
        if (CommonPrefix(folder) is not null)
            Add(new KeyRow(folder, null, IsLatest: false), null);
        else
            _denied = denial;
    }

    private async Task PrefetchDirectoriesAsync(
        Dictionary<DirectoryId, DirectoryProtocol.IReply?> ahead,
        string folder,
        IEnumerable<KeyRow> rows
    )
    {
        var next = rows.Where(row =>
                row.File is null && (folder + row.Key).StartsWith(Prefix, StringComparison.Ordinal)
            )
            .Take(Math.Min(MaxPrefetchedDirectories, _limit - _rows.Count))
            .Select(row =>
                CreateQuery(row.Folder, folder + row.Key, CommonPrefix(folder + row.Key) is null ? FewRows : 1)
            )
            .ToList();
        foreach (var query in next)
            ahead[query.Directory] = Facts.Awake?.Read(query);

        next.RemoveAll(query => ahead[query.Directory] is not null);
        foreach (var (question, reply) in next.Zip(await AskAllAsync(next)))
            ahead[question.Directory] = reply;
    }

    /// <param name="stored">The row's stored record, which may be a hard link.</param>
    private void Add(KeyRow row, FileRecord? stored)
    {
        if (CommonPrefix(row.Key) is { } common)
        {
            var isKnown = !IsBefore(row.Key, KeyRange.AfterPrefix(common));
            AdvanceTo(isKnown ? KeyRange.After(row.Key) : KeyRange.AfterPrefix(common));
            if (isKnown)
                return;
            row = new KeyRow(common, null, IsLatest: false);
        }
        else if (request.Range.WithVersions)
            (_from, _afterVersion) = (row.Key, stored!.ExactVersion());
        else
            AdvanceTo(KeyRange.After(row.Key));
        _rows.Add(row);
        _weight += KeyOrder.EstimateBytes(row);
    }

    private string? CommonPrefix(string key) =>
        request.Delimiter.Length > 0
        && key.IndexOf(request.Delimiter, Prefix.Length, StringComparison.Ordinal) is >= 0 and var at
            ? key[..(at + request.Delimiter.Length)]
            : null;
}
