namespace Eos.Mount;

/// <summary>
/// Keeps the kernel's size of a file current while it is open for reading and appending. The kernel takes the position
/// after an append from that size, without asking. So the mount holds a lease on the directory, and fetches the size
/// before it confirms a recall, which the other writer's commit waits for.
/// </summary>
internal sealed class AppendPosition(OpenFile file, MountContext mount)
{
    /// <summary>The first lease may be recalled at once, because of the mount's own commit.</summary>
    private const int MaxAttempts = 2;

    /// <summary>The last request for the size, and the directory whose lease covers it.</summary>
    private (RequestStamp Asked, Node? Directory)? _lastCheck;

    /// <summary>The number of descriptors that are open for reading and appending.</summary>
    public int Descriptors { get; set; }

    /// <summary>Whether another client could append without this mount noticing.</summary>
    public bool IsUnwatched =>
        Descriptors > 0
        && file is { Changes: null, Hold.IsDelegated: false, Node.IsRemoved: false }
        && mount.Leases.HasOpenState
        && (_lastCheck is not ({ } asked, { } directory) || mount.Leases.TtlOf(directory, asked, asked.Caller) is null);

    /// <summary>Fetches the size and acquires the lease, if needed.</summary>
    public async Task WatchAsync(Handle handle)
    {
        for (var attempt = 0; attempt < (mount.Leases.AreBinding ? MaxAttempts : 1) && IsUnwatched; attempt++)
        {
            await file.Hold.RenewAsync([(handle.Client, handle.Rights)]);
            await mount.Leases.RenewAsync();
        }
    }

    /// <param name="directory">The directory whose lease can cover the renewal, or null if there is none.</param>
    public void OnRenewed(RequestStamp asked, Node? directory)
    {
        if (Descriptors == 0)
            return;

        mount.Channel.ExtendSize(file.Node.Id, file.Length);
        _lastCheck = (asked, directory);
        if (directory is not null)
            mount.Leases.Acquire(directory.Stored.Id, directory, asked);
    }
}
