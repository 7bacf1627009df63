using System.Collections.Concurrent;
using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Tracks recently failed filesystems, which transfers avoid. Thread-safe.</summary>
internal sealed class SuspectFilesystems(TimeSpan avoid, IClock clock)
{
    private readonly ConcurrentDictionary<FsId, Instant> _until = new();

    public ImmutableArray<FsId> Current
    {
        get
        {
            var now = clock.Now;
            return [.. _until.Where(suspect => suspect.Value > now).Select(suspect => suspect.Key).Order()];
        }
    }

    public bool Contains(FsId fs) => _until.TryGetValue(fs, out var until) && until > clock.Now;

    public void Add(FsId fs) => _until[fs] = clock.Now + avoid;

    /// <summary>Clears the list. Used when no other filesystem is available.</summary>
    public void Clear() => _until.Clear();
}
