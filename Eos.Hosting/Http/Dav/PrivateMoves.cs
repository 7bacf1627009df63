using System.Globalization;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>
/// Tracks the private entries that one device may have moved. If the entry has also changed on either side, the client
/// uploads it as a new one in the same sync, under a name that it does not announce.
/// </summary>
/// <remarks>
/// A row has the key <c>?TRAITS</c>, and holds the number of syncs for which it counts, the time at which it expires,
/// and the <see cref="FileTraits"/>. One row stands for all folders. The time ends the rows of a device that has
/// stopped syncing.
/// </remarks>
internal sealed class PrivateMoves(SyncDevices devices, DeviceRows rows, IClock clock)
{
    /// <summary>The number of syncs in which the upload is expected, since a sync can be interrupted.</summary>
    public const int Syncs = 3;

    private const string Prefix = "?";

    private static readonly FileTraits AnyFolder = new(Version: "folder");

    /// <summary>Records that a private folder is no longer at the path where the device has it.</summary>
    public Task AddFolderAsync() => AddFilesAsync([AnyFolder]);

    /// <summary>Records that private files may have another name on the device.</summary>
    public Task AddFilesAsync(IEnumerable<FileTraits> files) =>
        SaveAsync([.. files.Select(file => new Move(Syncs, (clock.Now + PrivateNames.RetryTime).Seconds, file))]);

    /// <summary>Records that the client has moved a file in the instance, and so will not upload it.</summary>
    public async Task RemoveFileAsync(string name) =>
        await rows.RemoveAsync(await rows.ReadAsync(KeyOf(new(Name: name))).ToListAsync());

    /// <summary>Checks whether a new folder may be a private one, or contain one.</summary>
    public Task<bool> ExpectsFolderAsync() => ExpectsFileAsync(AnyFolder);

    /// <summary>Checks whether a new file may be a private one.</summary>
    public async Task<bool> ExpectsFileAsync(FileTraits file) =>
        await rows.ReadAsync(Prefix).AnyAsync(row => ReadCurrent(row) is { } move && move.Original.Resembles(file));

    /// <summary>Records that a sync begins.</summary>
    public async Task CountSyncAsync()
    {
        var all = await rows.ReadAsync(Prefix).Select(row => (Row: row, Move: ReadCurrent(row))).ToListAsync();
        var lasts = all.ToLookup(one => one.Move is { SyncsLeft: > 1 });
        await SaveAsync([.. lasts[true].Select(one => one.Move! with { SyncsLeft = one.Move.SyncsLeft - 1 })]);
        await rows.RemoveAsync(lasts[false].Select(one => one.Row));
    }

    private static string KeyOf(FileTraits original) => Prefix + DeviceRows.DigestOf($"{original}");

    private Move? ReadCurrent(DeviceRow row) =>
        row
            .Candidates.Select(text => Move.Parse(text) with { SeenAt = row.SeenAt })
            .Where(move => move.Expiry > clock.Now.Seconds)
            .MaxBy(move => move.SyncsLeft);

    private async Task SaveAsync(List<Move> moves)
    {
        await rows.WriteAsync(moves.Select(move => (KeyOf(move.Original), move.Write(), move.SeenAt)));

        // These rows also match unrelated entries, so their syncs should pass before the user's next change.
        if (moves.Exists(move => move.Original == AnyFolder || move.Original.Name.Length > 0))
            devices.RequestSync(rows.Device);
    }

    private sealed record Move(long SyncsLeft, long Expiry, FileTraits Original)
    {
        /// <summary>The <see cref="DeviceRow.SeenAt"/> of a stored row, or null for a new one.</summary>
        public long? SeenAt { get; init; }

        public static Move Parse(string text)
        {
            var fields = text.Split(' ', 3);
            var numbers = Array.ConvertAll(fields[..2], field => long.Parse(field, CultureInfo.InvariantCulture));
            return new(numbers[0], numbers[1], FileTraits.Parse(fields[2]));
        }

        public string Write() => $"{SyncsLeft} {Expiry} {Original}";
    }
}
