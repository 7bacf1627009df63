namespace Eos.Host.XRootD;

/// <summary>Memory that the files of one client may take together. Safe for concurrent use.</summary>
internal sealed class ByteBudget(long max)
{
    private long _taken;

    /// <summary>False: there is not as much left, and nothing is taken.</summary>
    public bool TryTake(int bytes)
    {
        if (Interlocked.Add(ref _taken, bytes) <= max)
            return true;
        Return(bytes);
        return false;
    }

    public void Return(int bytes) => Interlocked.Add(ref _taken, -bytes);
}
