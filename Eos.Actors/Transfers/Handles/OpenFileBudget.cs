using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// The descriptors that open files of one node may take: a third of those of the process. A user gets three quarters
/// of them and a client half, so that others are served. Safe for concurrent use.
/// </summary>
internal sealed class OpenFileBudget(long most)
{
    private readonly Dictionary<object, long> _taken = [];

    public static OpenFileBudget ForProcess() => new(ProcessLimits.OpenFiles / 3);

    /// <summary>What is taken is given back when the result is disposed.</summary>
    /// <exception cref="EosException">ENOMEM, as XRootD says it.</exception>
    public IDisposable Take(uint uid, object client, int descriptors)
    {
        (object Key, long Most, string Who)[] shares =
        [
            (client, most / 2, "this client"),
            (uid, most * 3 / 4, $"user {uid}"),
            (this, most, "this node"),
        ];
        lock (_taken)
        {
            foreach (var (key, limit, who) in shares)
                if (_taken.GetValueOrDefault(key) + descriptors > limit)
                    throw new EosException(Errno.OutOfMemory, $"too many open files: {who} may have {limit}");
            Add([client, uid, this], descriptors);
        }
        return new Share(() => Add([client, uid, this], -descriptors));
    }

    private void Add(object[] keys, int descriptors)
    {
        lock (_taken)
            foreach (var key in keys)
                if ((_taken[key] = _taken.GetValueOrDefault(key) + descriptors) == 0)
                    _taken.Remove(key);
    }

    private sealed class Share(Action giveBack) : IDisposable
    {
        private Action? _giveBack = giveBack;

        public void Dispose() => Interlocked.Exchange(ref _giveBack, null)?.Invoke();
    }
}
