using System.Security.Cryptography;
using System.Text.Json;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>What is stored about a device as a whole, from format 10 on.</summary>
/// <param name="Epoch">The <see cref="TopFolder.Epoch"/> of its last sync.</param>
internal sealed record DeviceProgress(string Epoch)
{
    /// <summary>
    /// A part of the device's data fingerprint. A new one makes the client upload what a listing lacks.
    /// </summary>
    public string Salt { get; init; } = "";

    /// <summary>Whether the fingerprint has changed since the sync before the current one.</summary>
    public bool HasNewFingerprint { get; init; }

    /// <summary>
    /// No folder that the device has was born later, and no file has changed later. In Unix nanoseconds.
    /// </summary>
    public long Newest { get; init; }

    /// <summary>The value of <see cref="Newest"/> when the current sync began.</summary>
    public long NewestBeforeSync { get; init; }

    /// <summary>The time at which the current sync began, in Unix nanoseconds.</summary>
    public long SyncBegan { get; init; }
}

/// <summary>Reads and changes the <see cref="DeviceProgress"/> for one request.</summary>
internal sealed class DeviceState(SyncDevices devices, DeviceRows rows, IClock clock)
{
    private const string Key = "#state";

    /// <summary>Null until the device's first sync after <c>eos upgrade finish</c>.</summary>
    public DeviceProgress? Progress { get; private set; }

    /// <summary>Whether the device's listings have virtual folders for private entries.</summary>
    public bool HasPrivateFolders => Progress is not null;

    public static string NewSalt() => RandomNumberGenerator.GetHexString(12, lowercase: true);

    /// <summary>Can be called before the request is authenticated.</summary>
    public async Task LoadAsync()
    {
        if (!await rows.HasUserAsync())
            return;
        var row = await rows.ReadOwnAsync(Key).FirstOrDefaultAsync();
        Progress = row is null ? null : JsonSerializer.Deserialize<DeviceProgress>(row.Own!);
    }

    /// <param name="needsNewFingerprint">Whether the client must upload what this sync's listings lack.</param>
    public Task BeginSyncAsync(TopFolder top, bool needsNewFingerprint) =>
        ChangeAsync(async old =>
        {
            // A laptop that has synced before the upgrade, or with another password, may have anything.
            var now = old ?? new("") { Newest = await rows.AnyAsync("") ? clock.Now.Nanoseconds : 0 };
            return now with
            {
                Epoch = top.Epoch!,
                Salt = needsNewFingerprint ? NewSalt() : now.Salt,
                HasNewFingerprint = needsNewFingerprint || now.Epoch != top.Epoch,
                NewestBeforeSync = now.Newest,
                SyncBegan = clock.Now.Nanoseconds,
            };
        });

    /// <summary>Records that the device has an entry of a time.</summary>
    /// <param name="margin">What is added to a time that is stored, so that the next entries need no write.</param>
    public Task AddEntryAsync(Instant time, TimeSpan margin = default) =>
        Progress?.Newest < time.Nanoseconds
            ? ChangeAsync(old =>
                Task.FromResult(old! with { Newest = Math.Max(old.Newest, (time + margin).Nanoseconds) })
            )
            : Task.CompletedTask;

    private Task ChangeAsync(Func<DeviceProgress?, Task<DeviceProgress>> change) =>
        devices.UpdateAsync(rows.Device, async () =>
        {
            await LoadAsync();
            var next = await change(Progress);
            await rows.SetOwnAsync([(Key, JsonSerializer.Serialize(next))]);
            Progress = next;
        });
}
