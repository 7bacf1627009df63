using Akka.Actor;
using Eos.Kernel;
using static Eos.Fst.FilesystemProtocol;
using static Eos.Fst.FstProtocol;

namespace Eos.Fst;

/// <summary>
/// Lets a disk serve only the metadata store that it belongs to, and writes the store's id into its label. The
/// filesystem's actor calls it, and gets the results as messages.
/// </summary>
internal sealed class DiskAdmission(FolderDisk disk, MetadataStore store, FileIdGuard fileIds)
{
    private const ConfigureAwaitOptions OnThreadPool = ConfigureAwaitOptions.ForceYielding;

    private readonly Dictionary<FilesystemEffect.Attach, Task<object>> _attaching = [];
    private Task<object>? _following;
    private volatile string? _registered;

    /// <summary>The store id in the label when it was last read or written.</summary>
    private volatile string? _labelled;

    /// <summary>The label lacks the id of the present store, for example because the instance was upgraded.</summary>
    public bool IsOutdated =>
        store.Format() >= Levels.VerifiedMetadata
        && (_labelled is null || _labelled != store.Id())
        && _following is not { IsCompleted: false };

    /// <summary>Gives <see cref="Attached"/> or <see cref="Unchanged"/>.</summary>
    /// <param name="attach">Attaches the disk, and gives <see cref="Attached"/>.</param>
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
                WriteLabel(identity, id);
                await fileIds.ProtectAsync(identity.Id);
            }
            return attached;
        });
    }

    /// <summary>For a disk that serves. Gives <see cref="Unchanged"/>, or a refused <see cref="Attached"/>.</summary>
    public Task<object> FollowAsync(FsIdentity identity) =>
        _following = RunAsync(async () =>
        {
            WriteLabel(identity, await CheckAsync(identity));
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
            return new Unchanged(); // the next report tries again
        }
    }

    /// <returns>The store id for the label; null: the format of the instance has none.</returns>
    private async Task<string?> CheckAsync(FsIdentity identity)
    {
        var (number, uuid) = disk.ReadLabel();
        if (uuid is not null && uuid != identity.Uuid)
            return null; // attaching refuses the disk of another filesystem

        var label = StoreLabel.Read(disk);
        var id = store.Id();
        if (number is not null && !await store.Rows.OwnsAsync(id, label, identity.Uuid))
            throw new DiskFault(
                Errno.NoDevice,
                $"{disk.Root} belongs to another metadata store: restore that one ('eos restore'), or use an empty disk"
            );

        // A store that is restored from before its upgrade takes its id back from the disks.
        if (id is null && (label is not null || store.Format() >= Levels.VerifiedMetadata))
            id = await store.Rows.GetOrSetIdAsync(label?.Store ?? StoreId.CreateUpgraded());
        if (id is not null && label is null && !StoreId.IsUpgraded(id) && _registered != id)
        {
            await store.Rows.RegisterAsync(identity.Id, identity.Uuid);
            _registered = id;
        }
        return id;
    }

    private void WriteLabel(FsIdentity identity, string? id)
    {
        if (id is null)
            return;
        _labelled = null;
        try
        {
            var label = new StoreLabel(id, identity.Id, identity.Uuid) { Position = store.Position };
            if (StoreLabel.Read(disk) != label)
                label.Write(disk);
            _labelled = id;
        }
        catch (DiskFault)
        {
            // A full or read-only disk serves readers meanwhile, and the next report tries again.
        }
    }

    /// <summary>The filesystem stays as it is.</summary>
    public sealed record Unchanged;
}
