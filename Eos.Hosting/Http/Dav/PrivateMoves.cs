using System.Globalization;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Host.Http;

/// <summary>
/// Tracks the private entries that one device may have moved. The client cannot move an entry whose original has
/// changed in the instance. It uploads its copy as a new one in the same sync, under a name that it does not announce.
/// </summary>
/// <remarks>
/// A row has the key <c>?NAME</c>, and holds the number of syncs for which it counts, the time at which it expires, and
/// the name. One row stands for all folders. The time ends the rows of a device that has stopped syncing.
/// </remarks>
internal sealed class PrivateMoves(SyncDevices devices, DeviceRows rows, IClock clock)
{
    /// <summary>The number of syncs in which the upload is expected, since a sync can be interrupted.</summary>
    public const int Syncs = 3;

    private const string Prefix = "?";
    private const string AnyFolder = "/";

    /// <summary>Records that a private folder is no longer at the path where the device has it.</summary>
    public Task AddFolderAsync() => AddFileAsync(AnyFolder);

    /// <summary>Records that the client checks whether it can move a private file.</summary>
    public Task AddFileAsync(string name) =>
        SaveAsync(new(Syncs, (clock.Now + PrivateNames.RetryTime).Seconds, name), seenAt: null);

    /// <summary>Records that the client has moved a file.</summary>
    public async Task RemoveFileAsync(string name) =>
        await rows.RemoveAsync(await rows.ReadAsync(KeyOf(name)).ToListAsync());

    /// <summary>Checks whether a new folder may be a private one, or contain one.</summary>
    public Task<bool> ExpectsFolderAsync() => ExpectsAsync(original => original == AnyFolder);

    /// <summary>Checks whether a new file may be a private one.</summary>
    public Task<bool> ExpectsFileAsync(string name) =>
        ExpectsAsync(original => original != AnyFolder && SyncRenames.AreSimilar(original, name));

    /// <summary>Records that a sync begins.</summary>
    public async Task CountSyncAsync()
    {
        foreach (var row in await rows.ReadAsync(Prefix).ToListAsync())
        {
            if (ReadCurrent(row) is { SyncsLeft: > 1 } move)
                await SaveAsync(move with { SyncsLeft = move.SyncsLeft - 1 }, row.SeenAt);
            else
                await rows.RemoveAsync([row]);
        }
    }

    private static string KeyOf(string name) => Prefix + DeviceRows.DigestOf(name);

    private async Task<bool> ExpectsAsync(Func<string, bool> matches) =>
        await rows.ReadAsync(Prefix).AnyAsync(row => ReadCurrent(row) is { } move && matches(move.Name));

    private Move? ReadCurrent(DeviceRow row) =>
        row.Candidates.Select(Move.Parse).Where(move => move.Expiry > clock.Now.Seconds).MaxBy(move => move.SyncsLeft);

    /// <summary>Also requests a sync, or else the row would wait for the next change, and make that private.</summary>
    private async Task SaveAsync(Move move, long? seenAt)
    {
        await rows.WriteAsync([(KeyOf(move.Name), $"{move.SyncsLeft} {move.Expiry} {move.Name}", seenAt)]);
        devices.RequestSync(rows.Device);
    }

    private sealed record Move(long SyncsLeft, long Expiry, string Name)
    {
        public static Move Parse(string text)
        {
            var fields = text.Split(' ', 3);
            var numbers = Array.ConvertAll(fields[..2], field => long.Parse(field, CultureInfo.InvariantCulture));
            return new(numbers[0], numbers[1], fields[2]);
        }
    }
}
