using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>
/// How many bytes of request bodies a node keeps in memory, and how they are shared. A caller never holds more than
/// stays free, so one gets half at most and there is room for the next. All anonymous callers together count as one
/// caller, and share that half in the same way by their addresses.
/// </summary>
internal sealed class BodyBudget(long maxBytes)
{
    private const string Anonymous = "anonymous";

    private readonly Lock _lock = new();
    private readonly Dictionary<string, long> _held = [];
    private long _total;

    /// <summary>For all ports of the process. A parsed body takes a few times what is counted for it.</summary>
    public static BodyBudget OfProcess { get; } = new(Math.Clamp(ProcessLimits.Memory / 32, 40 << 20, 512 << 20));

    public Lease OpenForUser(uint uid) => new(this, [$"uid {uid}"]);

    public Lease OpenForAnonymous(string address) => new(this, [Anonymous, address]);

    private bool TryTake(string[] accounts, long bytes)
    {
        lock (_lock)
        {
            var free = maxBytes - _total - bytes;
            foreach (var account in accounts)
            {
                var held = _held.GetValueOrDefault(account) + bytes;
                if (held > free)
                    return false;
                free = (free - held) / 2; // what this account could still take
            }

            Add(accounts, bytes);
            return true;
        }
    }

    private void Add(string[] accounts, long bytes)
    {
        lock (_lock)
        {
            _total += bytes;
            foreach (var account in accounts)
            {
                _held[account] = _held.GetValueOrDefault(account) + bytes;
                if (_held[account] == 0)
                    _held.Remove(account);
            }
        }
    }

    /// <summary>What one request holds, until it is disposed.</summary>
    /// <param name="accounts">Each is a part of the one before it.</param>
    internal sealed class Lease(BodyBudget budget, string[] accounts) : IDisposable
    {
        private long _bytes;

        /// <summary>False: the caller's share has no room for so many in all, and the lease stays as it is.</summary>
        public bool TryGrowTo(long bytes)
        {
            if (bytes > _bytes && !budget.TryTake(accounts, bytes - _bytes))
                return false;
            _bytes = Math.Max(_bytes, bytes);
            return true;
        }

        public void Dispose() => budget.Add(accounts, -Interlocked.Exchange(ref _bytes, 0));
    }
}
