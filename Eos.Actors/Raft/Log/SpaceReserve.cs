namespace Eos.Raft;

/// <summary>
/// Space for a member's files on a disk that others fill as well: a file that is removed when the disk is full, so that
/// log and state go on, and made again when there is room. Safe for concurrent use.
/// </summary>
/// <param name="folder">The member's.</param>
/// <param name="size">Bytes; 0: none. A disk that has not twice as many free is too small for it.</param>
/// <param name="health">Told when the member lives on it, and with null when it is there again.</param>
internal sealed class SpaceReserve(string folder, long size, Action<Exception?> health)
{
    private readonly Lock _gate = new();
    private readonly string _file = Path.Combine(folder, "reserve");
    private bool _isUsed;

    /// <summary>
    /// Looks at how much is free. To be called from time to time, and when the disk refuses something.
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
                    Make();
                else if (File.Exists(_file) && free < size / 4)
                    Use();
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // log and state meet the same disk, and tell
            }
        }
    }

    private void Make()
    {
        File.OpenHandle(_file, FileMode.CreateNew, FileAccess.Write, preallocationSize: size).Dispose();
        if (_isUsed)
            health(null);
        _isUsed = false;
    }

    private void Use()
    {
        File.Delete(_file);
        _isUsed = true;
        health(
            new IOException(
                $"the disk of {folder} is full: the member goes on with the {size} bytes that it had reserved; "
                    + "make space"
            )
        );
    }
}
