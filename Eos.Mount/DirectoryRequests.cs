using System.Collections.Immutable;
using Eos.Client;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Handles directory listings. An open listing buffers only about one page of entries.</summary>
internal sealed class DirectoryRequests(MountParts parts)
{
    /// <summary>The size of <c>fuse_dirent</c> without the name, in bytes.</summary>
    private const int RowSize = 24;

    private readonly Dictionary<ulong, OpenListing> _listings = parts
        .Journal.Inherited(Table.Listings, Progress.Codec)
        .ToDictionary(
            row => row.Key,
            row => new OpenListing(parts.Callers.ClientOf(row.Value.Login)) { Inherited = row.Value }
        );

    private ulong _lastId;

    public async Task OpenAsync(FuseRequest request)
    {
        var client = request.Caller;
        var directory = parts.Nodes[request.Node];
        var first = await parts.Walker.InAsync([directory], request, () => ReadFirstAsync(directory, client));
        while (!_listings.TryAdd(++_lastId, new OpenListing(client) { Opened = first }))
        {
            // Skip ids that the previous worker has assigned.
        }

        Note(_lastId, client, 0, []);
        if (!request.Answer(new FuseAnswer().U64(_lastId).U64(0)))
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
        var directory = parts.Nodes[request.Node];
        var id = request.U64();
        var listing = _listings[id];
        var offset = request.U64();
        var room = request.U32();
        await SeekAsync(directory, listing, offset);
        if (request.IsAnswered)
            return;

        var answer = new FuseAnswer();
        foreach (var row in listing.Rows)
        {
            var name = NameBytes.ToBytes(row.Entry.Name);
            var padding = -name.Length & 7;
            if (answer.Bytes.Length + FuseAnswer.EntrySize + RowSize + name.Length + padding > room)
                break;

            Describe(answer, directory, row, listing.Client);
            answer.U64(Node.InodeOf(row.Entry)).U64(++offset).U32((uint)name.Length).U32(Node.TypeOf(row.Entry) >> 12);
            answer.Add(name).Zeros(padding);
        }

        if (offset > listing.First)
            Note(
                id,
                listing.Client,
                listing.First,
                [.. listing.Rows.Take((int)(offset - listing.First)).Select(row => row.Entry.Name)]
            );
        request.Answer(answer);
    }

    /// <summary>Reads the first page. Returns null if the caller may open the directory but not search it.</summary>
    private async Task<ListedPage?> ReadFirstAsync(Node directory, EosClient client)
    {
        try
        {
            return await parts.Listings.ReadAsync(directory, "", client);
        }
        catch (EosException denied) when (denied.Why == Errno.AccessDenied)
        {
            await parts.Finder.LocateAsync(directory, client, Api.MountProtocol.Rights.Read);
            return null;
        }
    }

    private void Note(ulong id, EosClient client, ulong first, ImmutableArray<string> names) =>
        parts.Journal.Put(
            Table.Listings,
            id,
            Progress.Codec,
            new Progress(parts.Callers.LoginOf(client), first, names)
        );

    private void Close(ulong id)
    {
        _listings.Remove(id);
        parts.Journal.Remove(Table.Listings, id);
    }

    /// <summary>Writes an entry's attributes, or zeros if they may have changed since the page was fetched.</summary>
    private void Describe(FuseAnswer answer, Node directory, Row row, EosClient client)
    {
        if (row.Asked is not { } asked || LifeOf(directory, row.Entry, asked, client) is not { Ticks: > 0 } life)
        {
            answer.Zeros(FuseAnswer.EntrySize);
            return;
        }

        var node = parts.Nodes.Add(directory, row.Entry.Name, row.Entry, asked.AskedAt);
        parts.Leases.Note(node, asked);
        answer.Entry(node.Id, node.Attributes, life);
    }

    private TimeSpan? LifeOf(Node directory, Entry entry, Question asked, EosClient client) =>
        parts.Listings.LeaseOn(directory, entry, asked, client)
        ?? (
            asked.AskedAt < parts.Nodes.NamesChangedAt
                ? null
                : parts.Options.Cache - (BootClock.Instance.Now - asked.Sent)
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
            listing.First = offset;
            listing.After = last.Names[(int)(offset - last.First - 1)];
            listing.HasMore = true;
        }

        if (offset == 0 || offset < listing.First || listing.After is null)
        {
            var above = directory.Names is [.., var named] ? named.Parent : directory;
            listing.Rows = new([Dot(directory, "."), Dot(above, "..")]);
            listing.First = 0;
            listing.After = "";
            listing.HasMore = true;
        }

        while (true)
        {
            for (; listing.First < offset && listing.Rows.Count > 0; listing.First++)
                listing.Rows.Dequeue();
            if (!listing.HasMore || listing.Rows.Count > 2)
                return;
            await FetchAsync(directory, listing);
        }

        static Row Dot(Node node, string name) => new(node.Stored with { Name = name }, Asked: null);
    }

    private async Task FetchAsync(Node directory, OpenListing listing)
    {
        var (client, after) = (listing.Client, listing.After!);
        var page =
            after.Length == 0 && parts.Leases.YouthOf(listing.Opened?.Asked, client) is not null
                ? listing.Opened!
                : await ReadOnAsync(directory, after, client);
        listing.Opened = null;
        foreach (var entry in page.Entries)
            listing.Rows.Enqueue(new Row(entry, page.Asked));
        listing.HasMore = page.Next is not null;
        listing.After = page.Next ?? after;
    }

    private async Task<ListedPage> ReadOnAsync(Node directory, string after, EosClient client)
    {
        try
        {
            return await parts.Finder.AtAsync(directory, client, _ =>
                parts.Listings.ReadAsync(directory, after, client)
            );
        }
        catch (EosException gone) when (gone.Why == Errno.Stale)
        {
            throw new EosException(Errno.NoEntry, "the directory was removed");
        }
    }

    /// <param name="Asked">The request that fetched the entry, or null for <c>.</c> and <c>..</c>.</param>
    private sealed record Row(Entry Entry, Question? Asked);

    /// <summary>The journal record of a listing: the names in its last response and their starting offset.</summary>
    private sealed record Progress(Login Login, ulong First, ImmutableArray<string> Names)
    {
        public static readonly Shape<Progress> Codec = new(
            "mount-listing",
            (v, w) =>
            {
                w.Part(1, Login.Codec, v.Login);
                w.UInt(2, v.First);
                w.Text(3, string.Join('/', v.Names));
            },
            r => new Progress(
                r.Part(1, Login.Codec),
                r.UInt(2),
                [.. r.Text(3).Split('/', StringSplitOptions.RemoveEmptyEntries)]
            )
        );
    }

    private sealed class OpenListing(EosClient client)
    {
        public EosClient Client => client;

        /// <summary>The progress of the previous worker, or null if this worker opened the listing.</summary>
        public Progress? Inherited { get; init; }

        /// <summary>The first page as fetched by the open, or null once it has been used.</summary>
        public ListedPage? Opened { get; set; }

        public Queue<Row> Rows { get; set; } = [];

        /// <summary>The offset of the first buffered row.</summary>
        public ulong First { get; set; }

        /// <summary>The last name fetched, or null if the listing has not started.</summary>
        public string? After { get; set; }

        public bool HasMore { get; set; }
    }
}
