using Eos.Fst;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>Lets the order to keep a small replica travel with its filesystem's next one. Thread-safe.</summary>
internal sealed class WaitingKeeps(Func<Task> delay)
{
    private readonly Lock _lock = new();
    private readonly List<ChainGrant> _waiting = [];

    public WaitingKeeps()
        : this(() => Task.Delay(TimeSpan.FromMilliseconds(10))) { }

    /// <summary>Checks that the order is for a small replica, and that it fits into a header.</summary>
    public static bool Accepts(ChainGrant keep) => keep is { Capability.IsSmall: true, Text.Length: <= 8 << 10 };

    /// <summary>Offers an order for a short time. Returns false if the caller must send it.</summary>
    public async Task<bool> OfferAsync(ChainGrant keep)
    {
        lock (_lock)
            _waiting.Add(keep);
        await delay();
        return Take(other => ReferenceEquals(other, keep)) is null;
    }

    /// <summary>Removes and returns the oldest order for a filesystem, or null if none waits.</summary>
    public ChainGrant? Take(FsId fs) => Take(keep => keep.Place.Fs == fs);

    private ChainGrant? Take(Predicate<ChainGrant> matches)
    {
        lock (_lock)
        {
            if (_waiting.FindIndex(matches) is not (>= 0 and var index))
                return null;
            var keep = _waiting[index];
            _waiting.RemoveAt(index);
            return keep;
        }
    }
}
