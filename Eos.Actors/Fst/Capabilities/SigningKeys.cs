namespace Eos.Fst;

/// <summary>A node's cached keys for signing capabilities, tickets and tokens. Thread-safe.</summary>
internal sealed class SigningKeys(CapabilityKeys initialKeys)
{
    private volatile CapabilityKeys _keys = initialKeys;
    private volatile TaskCompletionSource _replaced = NewSignal();

    public CapabilityKeys Keys => _keys;

    /// <summary>A task that completes when the current signing key changes.</summary>
    public Task Replaced => _replaced.Task;

    /// <summary>Replaces the keys. Must not be called concurrently.</summary>
    public void Set(CapabilityKeys keys)
    {
        var isOther = keys.Current.Id != _keys.Current.Id;
        _keys = keys;
        if (isOther)
            Interlocked.Exchange(ref _replaced, NewSignal()).SetResult();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
