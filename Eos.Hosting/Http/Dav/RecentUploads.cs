using System.Globalization;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>Makes the user's file at a path of the top folder private. Returns false if it is not stored.</summary>
internal delegate Task<bool> FileCloser(string path);

/// <summary>
/// Tracks the new files of one device's current and previous sync. The client may upload a renamed private file before
/// it deletes the original, and the upload must then become private afterward.
/// </summary>
/// <remarks>
/// A row has the key <c>+PATH</c>, and holds a state, the time at which the row expires, the file's version and its
/// path. An upload is marked private before it is closed, so a retry or the next sync finishes what a failure has left.
/// </remarks>
internal sealed class RecentUploads(DeviceRows rows, IClock clock)
{
    /// <summary>How long the retries of an upload are recognized.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(30);

    private const string Prefix = "+";

    private enum State
    {
        CurrentSync,
        PreviousSync,
        Private,
    }

    private long Expiry => (clock.Now + Lifetime).Seconds;

    /// <summary>Records that an upload begins, and returns whether an earlier attempt was marked private.</summary>
    public async Task<bool> AddAsync(string path, string version)
    {
        var earlier = await ReadAsync(KeyOf(path)).FirstOrDefaultAsync();
        if (earlier is { State: State.Private })
            return true;
        if (earlier is not { State: State.CurrentSync } || earlier.Version != version)
            await SaveAsync([new(State.CurrentSync, Expiry, version, path)]);
        return false;
    }

    /// <summary>Marks an upload private until it is stored, however many attempts that takes.</summary>
    public Task MarkPrivateAsync(string path) => SaveAsync([new(State.Private, Expiry, "", path)]);

    /// <summary>Closes a finished upload if it was marked private in the meantime.</summary>
    public Task FinishAsync(string path, FileCloser close) => CloseMarkedAsync(KeyOf(path), close);

    /// <summary>Makes the uploads private that may be renamed originals.</summary>
    public async Task CloseAsync(IReadOnlyList<FileTraits> originals, FileCloser close)
    {
        var similar = await ReadAsync(Prefix)
            .Where(upload => upload.State != State.Private && originals.Any(upload.Traits.Resembles))
            .ToListAsync();
        if (similar.Count == 0)
            return;

        await SaveAsync(similar.Select(upload => upload with { State = State.Private }));
        await CloseMarkedAsync(Prefix, close);
    }

    /// <summary>Follows the device's move of a file or folder.</summary>
    /// <param name="to">The new path, or null if the entry was deleted.</param>
    public async Task MoveAsync(string from, string? to, bool isFolder)
    {
        var moved = await rows.ReadAsync(isFolder ? Prefix : KeyOf(from))
            .Select(row => (Row: row, Upload: Upload.Of(row)))
            .Where(one => !isFolder || TopFolder.IsWithin(one.Upload.Path, from))
            .ToListAsync();
        await rows.RemoveAsync(moved.Select(one => one.Row));
        if (to is not null)
            await SaveAsync(
                moved.Select(one => one.Upload with { Path = isFolder ? to + one.Upload.Path[from.Length..] : to })
            );
    }

    /// <summary>Records that a sync begins.</summary>
    public async Task CountSyncAsync(FileCloser close)
    {
        await foreach (var some in rows.ReadAsync(Prefix).Chunk(DeviceStore.RowsPerWrite))
        {
            var states = some.ToLookup(row => ReadCurrent(row)?.State ?? State.PreviousSync);
            await rows.RemoveAsync(states[State.PreviousSync]);
            await SaveAsync(
                states[State.CurrentSync].Select(row => Upload.Of(row) with { State = State.PreviousSync })
            );
            foreach (var row in states[State.Private])
                await CloseAsync(row, close);
        }
    }

    private static string KeyOf(string path) => Prefix + DeviceRows.DigestOf(path);

    private IAsyncEnumerable<Upload> ReadAsync(string prefix) =>
        rows.ReadAsync(prefix).Select(ReadCurrent).OfType<Upload>();

    private Upload? ReadCurrent(DeviceRow row) =>
        Upload.Of(row) is var upload && upload.Expiry > clock.Now.Seconds ? upload : null;

    private async Task CloseMarkedAsync(string prefix, FileCloser close)
    {
        await foreach (var row in rows.ReadAsync(prefix).Where(row => ReadCurrent(row) is { State: State.Private }))
            await CloseAsync(row, close);
    }

    private async Task CloseAsync(DeviceRow row, FileCloser close)
    {
        if (await close(Upload.Of(row).Path))
            await rows.RemoveAsync([row]);
    }

    private Task SaveAsync(IEnumerable<Upload> uploads) =>
        rows.WriteAsync(uploads.Select(upload => (KeyOf(upload.Path), upload.Write(), (long?)DeviceValue.NeverSeen)));

    private sealed record Upload(State State, long Expiry, string Version, string Path)
    {
        public FileTraits Traits => new(Version, SyncRequests.OriginalOf(Path[(Path.LastIndexOf('/') + 1)..]));

        public static Upload Of(DeviceRow row)
        {
            var fields = row.Own!.Split(' ', 4);
            var expiry = long.Parse(fields[1], CultureInfo.InvariantCulture);
            return new(Enum.Parse<State>(fields[0]), expiry, fields[2], fields[3]);
        }

        public string Write() => $"{State} {Expiry} {Version} {Path}";
    }
}
