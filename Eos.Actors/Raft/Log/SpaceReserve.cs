namespace Eos.Raft;

/// <summary>
/// Reserves space for a member on a shared disk. The reserve file is deleted when the disk is full, so that the log and
/// state can keep writing, and is recreated when space is available. Thread-safe.
/// </summary>
/// <param name="size">The size in bytes, or 0 for no reserve. Creating it needs twice as much free space.</param>
/// <param name="health">Called with an error when the reserve is released, and with null once it is recreated.</param>
internal sealed class SpaceReserve(string folder, long size, Action<Exception?> health)
{
    private readonly Lock _gate = new();
    private readonly string _file = Path.Combine(folder, "reserve");
    private bool _isUsed;

    /// <summary>
    /// Creates or releases the reserve, based on free space. Call periodically and after disk errors.
    /// </summary>
    public void Check()
    {
        if (size == 0)
            return;
        lock (_gate)
        {
            try
            {
                var free = new DriveInfo(folder).AvailableFreeSpace;
                if (!File.Exists(_file) && free / 2 >= size)
                    Create();
                else if (File.Exists(_file) && free < size / 4)
                    Release();
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The log and the state are on the same disk, and report its errors.
            }
        }
    }

    private void Create()
    {
        File.OpenHandle(_file, FileMode.CreateNew, FileAccess.Write, preallocationSize: size).Dispose();
        if (_isUsed)
            health(null);
        _isUsed = false;
    }

    private void Release()
    {
        File.Delete(_file);
        _isUsed = true;
        health(
            new IOException(
                $"the disk of {folder} is full: the member is using the {size} bytes that it had reserved; free some space"
            )
        );
    }
}
