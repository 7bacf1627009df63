using Eos.Kernel;

namespace Eos.Mount;

/// <summary>A name of a file, other than its newest, that the kernel may have cached.</summary>
/// <param name="LookedUpAt">When the kernel was last given the file before it got a newer name.</param>
internal sealed record FormerName((Node Parent, string Name) Name, Instant LookedUpAt);

/// <summary>
/// Keeps `open` and `truncate` from reaching a file by a cached name that now belongs to another file. They are checked
/// against the file's newest name, and the kernel does not say which name it has used. After ESTALE it looks the path
/// up again, but only once in each system call.
/// </summary>
internal sealed class StaleNames(TimeSpan cache, IClock clock)
{
    private static readonly TimeSpan MaxRetryTime = TimeSpan.FromMinutes(1);

    /// <summary>The threads that are repeating a lookup, and since when.</summary>
    private readonly Dictionary<uint, Instant> _retrying = [];

    /// <remarks>
    /// The kernel's timeout starts later than ours, so it is doubled. Threads outside the mount's PID namespace all
    /// have the id 0, so their retries can't be recognized.
    /// </remarks>
    public bool NeedsLookup(Node file, uint thread) =>
        clock.Now - file.FormerName?.LookedUpAt < 2 * cache && thread != 0 && !_retrying.ContainsKey(thread);

    public void NoteAnswer(FuseRequest request, Errno error)
    {
        if (error == Errno.Stale)
            _retrying[request.Pid] = clock.Now;
        else if (EndsRetry(request.Opcode, error))
            _retrying.Remove(request.Pid);
    }

    public void RemoveExpired()
    {
        foreach (var (thread, since) in _retrying)
            if (clock.Now - since > MaxRetryTime)
                _retrying.Remove(thread);
    }

    private static bool EndsRetry(Opcode opcode, Errno error) =>
        opcode is Opcode.Open or Opcode.Create or Opcode.SetAttributes || (opcode == Opcode.Lookup && error != 0);
}
