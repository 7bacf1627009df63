using Akka.Actor;
using Eos.Kernel;
using static Eos.Fst.FilesystemProtocol;
using static Eos.Fst.FstProtocol;

namespace Eos.Fst;

/// <summary>
/// Admits a disk only to the metadata store that it belongs to, and writes the store's id into the disk's label. The
/// filesystem actor calls this class and receives the results as messages.
/// </summary>
internal sealed class DiskAdmission(FolderDisk disk, DiskLane lane, MetadataStore store, FileIdGuard fileIds)
{
    private const ConfigureAwaitOptions OnThreadPool = ConfigureAwaitOptions.ForceYielding;

    private readonly Dictionary<FilesystemEffect.Attach, Task<object>> _attaching = [];
    private Task<object>? _labelUpdate;
    private volatile string? _registeredStoreId;

    /// <summary>The store id in the label when it was last read or written.</summary>
    private volatile string? _labelStoreId;

    /// <summary>Whether the label lacks the current store id, for example after an upgrade.</summary>
    public bool IsOutdated => store.Id() is { } id && _labelStoreId != id && _labelUpdate is not { IsCompleted: false };

    /// <summary>Checks and attaches the disk. Returns <see cref="Attached"/> or <see cref="Unchanged"/>.</summary>
    /// <param name="attach">Attaches the disk and returns <see cref="Attached"/>.</param>
    public Task<object> AttachAsync(FsIdentity identity, FilesystemEffect.Attach effect, Func<Task<object>> attach)
    {
        if (_attaching.GetValueOrDefault(effect) is { IsCompleted: false })
            return Task.FromResult<object>(new Unchanged());

        return _attaching[effect] = RunAsync(async () =>
        {
            var id = await CheckAsync(identity);
            var attached = await attach().ConfigureAwait(OnThreadPool);
            if (attached is Attached { Refusal: null })
            {
                await lane.RunAsync(() => WriteLabel(identity, id));
                await fileIds.ProtectAsync(identity.Id, lane);
            }
            return attached;
        });
    }

    /// <summary>Relabels an online disk. Returns <c>Unchanged</c>, or <c>Attached</c> with an error.</summary>
    public Task<object> UpdateLabelAsync(FsIdentity identity) =>
        _labelUpdate = RunAsync(async () =>
        {
            var id = await CheckAsync(identity);
            await lane.RunAsync(() => WriteLabel(identity, id));
            return new Unchanged();
        });

    private static async Task<object> RunAsync(Func<Task<object>> work)
    {
        await Task.CompletedTask.ConfigureAwait(OnThreadPool);
        try
        {
            return await work();
        }
        catch (DiskFault fault)
        {
            return new Attached(default, new Refusal(fault.Why, fault.Message));
        }
        catch (Exception e) when (e is EosException or AskTimeoutException or OperationCanceledException)
        {
            return new Unchanged(); // The next report retries.
        }
    }

    /// <summary>Checks the disk. Returns the store id for its label, or null if there is none yet.</summary>
    private async Task<string?> CheckAsync(FsIdentity identity)
    {
        var (number, uuid) = await lane.RunAsync(disk.ReadLabel);
        if (uuid is not null && uuid != identity.Uuid)
            return null; // The attach step rejects a disk of another filesystem.

        var label = await lane.RunAsync(() => StoreLabel.Read(disk));
        var id = store.Id();
        if (number is not null && !await store.Rows.OwnsAsync(id, label, identity.Uuid))
            throw new DiskFault(
                Errno.NoDevice,
                $"{disk.Root} belongs to another metadata store: restore that store ('eos restore'), or use an empty disk"
            );

        // A store that was restored from before its upgrade recovers its id from the disk labels.
        if (id is null && label is not null)
            id = await store.Rows.GetOrSetIdAsync(label.Store);
        if (id is not null && label is null && !StoreId.IsUpgraded(id) && _registeredStoreId != id)
        {
            await store.Rows.RegisterAsync(identity.Id, identity.Uuid);
            _registeredStoreId = id;
        }
        return id;
    }

    private void WriteLabel(FsIdentity identity, string? id)
    {
        if (id is null)
            return;
        _labelStoreId = null;
        try
        {
            var label = new StoreLabel(id, identity.Id, identity.Uuid) { Position = store.Position };
            if (StoreLabel.Read(disk) != label)
                label.Write(disk);
            _labelStoreId = id;
        }
        catch (DiskFault)
        {
            // A full or read-only disk can still serve reads, and the next report retries.
        }
    }

    /// <summary>The result that leaves the filesystem's state unchanged.</summary>
    public sealed record Unchanged;
}
