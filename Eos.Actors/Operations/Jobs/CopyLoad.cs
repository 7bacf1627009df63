using Eos.Kernel;

namespace Eos.Operations;

/// <summary>
/// Counts the running copies that read or write each filesystem, so that jobs can choose idle disks. Reports come too
/// late for that. Thread-safe.
/// </summary>
internal sealed class CopyLoad
{
    private readonly Lock _lock = new();
    private readonly Dictionary<OpId, FsId[]> _jobs = [];
    private readonly Dictionary<FsId, int> _copies = [];

    public int Of(FsId fs)
    {
        lock (_lock)
            return _copies.GetValueOrDefault(fs);
    }

    /// <summary>Records the filesystems that a job uses from now on; none once it has ended.</summary>
    public void Set(OpId job, FsId[] filesystems)
    {
        lock (_lock)
        {
            foreach (var fs in _jobs.Remove(job, out var earlier) ? earlier : [])
                _copies[fs]--;
            foreach (var fs in filesystems)
                _copies[fs] = _copies.GetValueOrDefault(fs) + 1;
            if (filesystems.Length > 0)
                _jobs[job] = filesystems;
        }
    }
}
