using Eos.Kernel;

namespace Eos.Mount;

/// <summary>An earlier name of a file that the kernel may still have cached.</summary>
/// <param name="LookedUpAt">When the file was last returned to the kernel before it got a newer name.</param>
internal sealed record FormerName((Node Parent, string Name) Name, Instant LookedUpAt);

/// <summary>
/// Prevents <c>open</c> and <c>truncate</c> from reaching a file through a cached name that now belongs to another
/// file. Both are checked against the file's newest name, because the kernel does not pass the name that it used. After
/// ESTALE, the kernel repeats the lookup, but only once per system call.
/// </summary>
internal sealed class StaleNames(TimeSpan cache, IClock clock)
{
    private static readonly TimeSpan MaxRetryTime = TimeSpan.FromMinutes(1);

    /// <summary>The threads that are repeating a lookup, with their start times.</summary>
    private readonly Dictionary<uint, Instant> _retrying = [];

    /// <remarks>
    /// The kernel's timeout starts later than the mount's, so the time is doubled. Threads outside the mount's PID
    /// namespace all have the id 0, so their retries cannot be recognized.
    /// </remarks>
    public bool NeedsLookup(Node file, uint thread) =>
        clock.Now - file.FormerName?.LookedUpAt < 2 * cache && thread != 0 && !_retrying.ContainsKey(thread);

    public void OnResponse(FuseRequest request, Errno error)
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
