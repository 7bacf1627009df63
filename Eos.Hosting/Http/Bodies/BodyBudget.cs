using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>
/// Limits the request body bytes that a node buffers and shares them fairly. A caller never holds more than remains
/// free, so it gets at most half. All anonymous callers count as one caller and share that half in the same way, by
/// address.
/// </summary>
internal sealed class BodyBudget(long maxBytes)
{
    private const string Anonymous = "anonymous";

    private readonly Lock _lock = new();
    private readonly Dictionary<string, long> _held = [];
    private long _total;

    /// <summary>The process-wide budget. A parsed body uses a few times the memory that is charged for it.</summary>
    public static BodyBudget ProcessWide { get; } = new(Math.Clamp(ProcessLimits.Memory / 32, 40 << 20, 512 << 20));

    /// <summary>The budget for inline uploads. It is separate, because they can be streamed instead.</summary>
    public static BodyBudget ForUploads { get; } = new(Math.Clamp(ProcessLimits.Memory / 32, 40 << 20, 512 << 20));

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
                free = (free - held) / 2; // the bytes that this account could still take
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

    /// <summary>The bytes that one request holds until disposal.</summary>
    /// <param name="accounts">The accounts to charge, each nested in the previous one.</param>
    internal sealed class Lease(BodyBudget budget, string[] accounts) : IDisposable
    {
        private long _bytes;

        /// <summary>Grows the lease to the given total, or returns false if the caller's share is too small.</summary>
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
