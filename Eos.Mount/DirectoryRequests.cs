using System.Collections.Immutable;
using Eos.Client;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Handles directory listings. An open listing buffers only about one page of entries.</summary>
internal sealed partial class DirectoryRequests(MountContext mount)
{
    /// <summary>The size of <c>fuse_dirent</c> without the name, in bytes.</summary>
    public const int DirentSize = 24;

    private readonly Dictionary<ulong, OpenListing> _listings = mount
        .Journal.Inherited(Table.Listings, Progress.Codec)
        .ToDictionary(
            row => row.Key,
            row => new OpenListing(mount.Callers.ClientOf(row.Value.Login)) { Inherited = row.Value }
        );

    private ulong _lastId;

    public async Task OpenAsync(FuseRequest request)
    {
        var client = request.Caller;
        var directory = mount.Nodes[request.Node];
        mount.SoughtSnapshotLists.Remove((request.Pid, directory.Id), out var sought);
        var first = await mount.Walker.RunInAsync([directory], request, () => ReadFirstAsync(directory, client));
        var listing = new OpenListing(client)
        {
            FirstPage = first,
            Directory = directory,
            SnapshotList = sought,
        };
        while (!_listings.TryAdd(++_lastId, listing))
        {
            // Skip ids that the previous worker has assigned.
        }

        directory.OpenedBy = request.Pid;
        JournalProgress(_lastId, client, 0, []);
        if (!request.Respond(new FuseResponse().U64(_lastId).U64(0)))
            Close(_lastId);
    }

    public Task ReleaseAsync(FuseRequest request)
    {
        Close(request.U64());
        return Task.CompletedTask;
    }

    /// <summary>Returns entries with attributes, so <c>ls -l</c> and <c>find</c> need no more requests.</summary>
    public async Task ReadAsync(FuseRequest request)
    {
        var directory = mount.Nodes[request.Node];
        var id = request.U64();
        var listing = _listings[id];
        var offset = request.U64();
        var room = request.U32();
        await SeekAsync(directory, listing, offset);
        if (request.IsAnswered)
            return;

        var answer = new FuseResponse();
        foreach (var row in listing.Rows)
        {
            var name = NameBytes.ToBytes(row.Entry.Name);
            var padding = -name.Length & 7;
            if (answer.Bytes.Length + FuseResponse.EntrySize + DirentSize + name.Length + padding > room)
                break;

            WriteEntry(answer, directory, row, listing.Client);
            answer.U64(Node.InodeOf(row.Entry)).U64(++offset).U32((uint)name.Length).U32(Node.TypeOf(row.Entry) >> 12);
            answer.Add(name).Zeros(padding);
        }

        if (offset > listing.Offset)
            JournalProgress(
                id,
                listing.Client,
                listing.Offset,
                [.. listing.Rows.Take((int)(offset - listing.Offset)).Select(row => row.Entry.Name)]
            );
        request.Respond(answer);
    }

    /// <summary>Checks that the caller may open a directory. Returns the first page if that has read it.</summary>
    private async Task<ListedPage?> ReadFirstAsync(Node directory, EosClient client)
    {
        if (mount.Listings.IsListable(directory, client))
            return null; // Databases open a directory only to sync it.

        try
        {
            return await mount.Listings.ReadAsync(directory, "", client);
        }
        catch (EosException denied) when (denied.Why == Errno.AccessDenied)
        {
            await mount.Locator.LocateAsync(directory, client, Api.MountProtocol.Rights.Read);
            return null;
        }
    }

    private void JournalProgress(ulong id, EosClient client, ulong first, ImmutableArray<string> names) =>
        mount.Journal.Put(
            Table.Listings,
            id,
            Progress.Codec,
            new Progress(mount.Callers.LoginOf(client), first, names)
        );

    private void Close(ulong id)
    {
        if (_listings.Remove(id, out var closed) && _listings.Values.All(other => other.Directory != closed.Directory))
            closed.Directory?.OpenedBy = null;
        mount.Journal.Remove(Table.Listings, id);
    }

    /// <summary>Writes an entry's attributes, or zeros if they may have changed since the page was fetched.</summary>
    private void WriteEntry(FuseResponse answer, Node directory, Row row, EosClient client)
    {
        if (row.Stamp is not { } asked || TtlOf(directory, row.Entry, asked, client) is not { Ticks: > 0 } life)
        {
            answer.Zeros(FuseResponse.EntrySize);
            return;
        }

        var node = mount.Nodes.Add(directory, row.Entry.Name, row.Entry, asked.Tick);
        mount.Leases.RecordLookup(node, asked);
        answer.Entry(node.Id, node.Attributes, life, mount.Options.KernelCachesNames);
    }

    private TimeSpan? TtlOf(Node directory, Entry entry, RequestStamp asked, EosClient client) =>
        mount.Listings.LeaseTtlOf(directory, entry, asked, client)
        ?? (
            asked.Tick < mount.Nodes.NamesChangedAt
                ? null
                : mount.Options.Cache - (BootClock.Instance.Now - asked.SentAt)
        );

    /// <summary>Advances the buffered rows to an offset. No rows remain at the end of the directory.</summary>
    private async Task SeekAsync(Node directory, OpenListing listing, ulong offset)
    {
        // Resume by name, because earlier entries may have been removed and cannot be counted again.
        if (
            listing is { After: null, Inherited: { } last }
            && offset > Math.Max(last.First, 2)
            && offset - last.First <= (ulong)last.Names.Length
        )
        {
            listing.Offset = offset;
            listing.After = last.Names[(int)(offset - last.First - 1)];
            listing.HasMore = true;
        }

        if (offset == 0 || offset < listing.Offset || listing.After is null)
        {
            var above = directory.Names is [.., var named] ? named.Parent : directory;
            listing.Rows = new([Dot(directory, "."), Dot(above, "..")]);
            if (listing.SnapshotList is { } list)
                listing.Rows.Enqueue(new(list, Stamp: null));
            listing.Offset = 0;
            listing.After = "";
            listing.HasMore = true;
        }

        while (true)
        {
            for (; listing.Offset < offset && listing.Rows.Count > 0; listing.Offset++)
                listing.Rows.Dequeue();
            if (!listing.HasMore || listing.Rows.Count > 2)
                return;
            await FetchAsync(directory, listing);
        }

        static Row Dot(Node node, string name) => new(node.Stored with { Name = name }, Stamp: null);
    }

    private async Task FetchAsync(Node directory, OpenListing listing)
    {
        var (client, after) = (listing.Client, listing.After!);
        var page =
            after.Length == 0 && mount.Leases.UnleasedTtlOf(listing.FirstPage?.Stamp, client) is not null
                ? listing.FirstPage!
                : await ReadNextPageAsync(directory, after, client);
        listing.FirstPage = null;
        foreach (var entry in page.Entries)
            listing.Rows.Enqueue(new Row(entry, page.Stamp));
        listing.HasMore = page.Next is not null;
        listing.After = page.Next ?? after;
    }

    private async Task<ListedPage> ReadNextPageAsync(Node directory, string after, EosClient client)
    {
        try
        {
            return await mount.Locator.WithAddressAsync(directory, client, _ =>
                mount.Listings.ReadAsync(directory, after, client)
            );
        }
        catch (EosException gone) when (gone.Why == Errno.Stale)
        {
            throw new EosException(Errno.NoEntry, "the directory was removed");
        }
    }

    /// <param name="Stamp">The request that fetched the entry, or null if the mount has added it.</param>
    private sealed record Row(Entry Entry, RequestStamp? Stamp);

    /// <summary>The journal record of a listing: the names in its last response and their starting offset.</summary>
    [Wire("mount-listing")]
    private sealed partial record Progress(
        [Field(1)] Login Login,
        [Field(2)] ulong First,
        [Field(3, As = nameof(KernelShapes.Names))] ImmutableArray<string> Names
    ) { }

    private sealed class OpenListing(EosClient client)
    {
        public EosClient Client => client;

        /// <summary>The directory, or null if the previous worker opened the listing.</summary>
        public Node? Directory { get; init; }

        /// <summary>The progress of the previous worker, or null if this worker opened the listing.</summary>
        public Progress? Inherited { get; init; }

        /// <summary>The first page as fetched by the open, or null once it has been used.</summary>
        public ListedPage? FirstPage { get; set; }

        /// <summary>The entry <c>.snap</c> if the kernel is looking for it, or null.</summary>
        public Entry? SnapshotList { get; init; }

        public Queue<Row> Rows { get; set; } = [];

        /// <summary>The offset of the first buffered row.</summary>
        public ulong Offset { get; set; }

        /// <summary>The last name fetched, or null if the listing has not started.</summary>
        public string? After { get; set; }

        public bool HasMore { get; set; }
    }
}
