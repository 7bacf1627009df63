using Eos.Client;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Mount;

/// <summary>
/// Keeps the kernel's size of a file current while it is open for reading and appending. The kernel takes the position
/// after an append from that size, without asking. So the mount holds a lease on the directory, and fetches the size
/// before it confirms a recall, which the other writer's commit waits for.
/// </summary>
internal sealed class AppendPosition(OpenFile file, MountContext mount)
{
    /// <summary>One retry, because the mount's own commit can recall the lease that the first attempt got.</summary>
    private const int MaxAttempts = 2;

    /// <summary>The last request for the size, and the directory whose lease covers it.</summary>
    private (RequestStamp Asked, Node? Directory)? _lastCheck;

    /// <summary>The number of descriptors that are open for reading and appending.</summary>
    public int Descriptors { get; set; }

    /// <summary>The size that the kernel is known to have cached.</summary>
    public long KernelSize { get; set; } = (long)file.Node.Stored.Size;

    /// <summary>Whether another client could append without this mount noticing.</summary>
    public bool IsUnwatched =>
        Descriptors > 0
        && file is { Changes: null, Hold.IsDelegated: false, Node.IsRemoved: false }
        && mount.Leases.HasOpenState
        && (_lastCheck is not ({ } asked, { } directory) || mount.Leases.TtlOf(directory, asked, asked.Caller) is null);

    /// <summary>Fetches the size and acquires the lease, if needed. Do not hold the file's mutex.</summary>
    public async Task WatchAsync(Handle handle)
    {
        for (var attempt = 0; attempt < (mount.Leases.AreBinding ? MaxAttempts : 1) && IsUnwatched; attempt++)
        {
            await file.Hold.RenewAsync([(handle.Client, handle.Rights)]);
            await mount.Leases.RenewAsync();
        }
    }

    /// <param name="directory">The directory whose lease can cover the renewal, or null if there is none.</param>
    public async Task OnRenewedAsync(RequestStamp asked, Node? directory)
    {
        if (Descriptors == 0 || !await TryExtendAsync(asked.Caller))
            return;

        _lastCheck = (asked, directory);
        if (directory is not null)
            mount.Leases.Acquire(directory.Stored.Id, directory, asked);
    }

    /// <summary>Raises the kernel's size by storing the file's last byte in the page cache.</summary>
    private async Task<bool> TryExtendAsync(EosClient client)
    {
        var (node, version, last) = (file.Node, file.Node.Stored, new byte[1]);
        if ((long)version.Size > KernelSize && file.Changes is null)
        {
            try
            {
                using var reader = new StoredReader(node, client);
                await reader.ReadAsync((long)version.Size - 1, last, MountRetries.For(client));
            }
            catch (Exception failure) when (failure is EosException or TransferFault)
            {
                return false;
            }

            if (file.Changes is not null || !Node.IsSameVersion(version, node.Stored))
                return false;
            await mount.Channel.StoreAsync(node.Id, (long)version.Size - 1, last);
        }

        KernelSize = (long)version.Size;
        return true;
    }
}
