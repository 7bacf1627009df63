namespace Eos.Fst;

/// <summary>The keys that sign capabilities, tickets and tokens, as a node has last read them. Thread-safe.</summary>
internal sealed class SigningKeys(CapabilityKeys first)
{
    private volatile CapabilityKeys _keys = first;
    private volatile TaskCompletionSource _replaced = NewSignal();

    public CapabilityKeys Keys => _keys;

    /// <summary>Ends when another key signs than now.</summary>
    public Task Replaced => _replaced.Task;

    /// <summary>One caller at a time.</summary>
    public void Set(CapabilityKeys keys)
    {
        var isOther = keys.Current.Id != _keys.Current.Id;
        _keys = keys;
        if (isOther)
            Interlocked.Exchange(ref _replaced, NewSignal()).SetResult();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
