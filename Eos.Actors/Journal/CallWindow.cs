namespace Eos.Journal;

/// <summary>
/// A sliding window of a session's unanswered calls. The state machine retains only <see cref="Size"/> results per
/// session, so a new sequence number must be less than that far ahead of the oldest unanswered one.
/// </summary>
internal sealed class CallWindow
{
    /// <summary>The number of results that the state machine retains per client.</summary>
    public const int Size = 1024;

    private readonly KvCall?[] _calls = new KvCall?[Size];
    private ulong _next = 1;

    /// <summary>The sequence number below which all calls are answered.</summary>
    public ulong Floor { get; private set; } = 1;

    public bool HasCapacity => _next - Floor < Size;

    public bool IsEmpty => _next == Floor;

    /// <summary>Adds a call and assigns it the next sequence number.</summary>
    public void Add(KvCall call)
    {
        call.Number = _next++;
        _calls[call.Number % Size] = call;
    }

    /// <summary>Returns the call with this sequence number, or null if it has been answered.</summary>
    public KvCall? Find(ulong number) => number >= Floor && number < _next ? _calls[number % Size] : null;

    /// <summary>Removes a call that was answered or has timed out.</summary>
    public void Remove(ulong number)
    {
        if (Find(number) is null)
            return;
        _calls[number % Size] = null;
        while (Floor < _next && _calls[Floor % Size] is null)
            Floor++;
    }

    /// <summary>Returns the unanswered calls in order.</summary>
    public IEnumerable<KvCall> Unanswered()
    {
        for (var number = Floor; number < _next; number++)
            if (_calls[number % Size] is { } call)
                yield return call;
    }
}
