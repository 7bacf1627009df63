namespace Eos.Host.XRootD;

/// <summary>Limits the total memory that one client's files may use. This class is thread-safe.</summary>
internal sealed class ByteBudget(long max)
{
    private long _taken;

    /// <summary>Tries to reserve the bytes. Returns false, reserving nothing, if too few are left.</summary>
    public bool TryTake(int bytes)
    {
        if (Interlocked.Add(ref _taken, bytes) <= max)
            return true;
        Return(bytes);
        return false;
    }

    public void Return(int bytes) => Interlocked.Add(ref _taken, -bytes);
}
