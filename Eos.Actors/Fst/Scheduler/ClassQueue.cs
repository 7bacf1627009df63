namespace Eos.Fst;

/// <summary>The waiting calls of one <see cref="IoClass"/>, whose callers take turns. Not thread-safe.</summary>
internal sealed class ClassQueue
{
    private readonly Dictionary<DiskCaller, LinkedList<DiskCall>> _calls = [];
    private readonly LinkedList<DiskCaller> _turns = [];

    /// <summary>The disk time that the class has used, in seconds, divided by its share.</summary>
    public double Usage { get; set; }

    public int Callers => _calls.Count;

    public int CountOf(DiskCaller caller) => _calls.GetValueOrDefault(caller)?.Count ?? 0;

    public void Add(DiskCall call)
    {
        if (!_calls.TryGetValue(call.Caller, out var own))
        {
            _calls[call.Caller] = own = [];
            _turns.AddLast(call.Caller);
        }
        own.AddLast(call);
    }

    /// <summary>Returns the next call of a nonempty queue. Callers that have no running call come first.</summary>
    public DiskCall Peek(Func<DiskCaller, bool> isRunning) =>
        _calls[_turns.FirstOrDefault(caller => !isRunning(caller), _turns.First!.Value)].First!.Value;

    /// <summary>Removes a call, and ends its caller's turn. Returns false if the call is not waiting.</summary>
    public bool Remove(DiskCall call)
    {
        if (!_calls.TryGetValue(call.Caller, out var own) || !own.Remove(call))
            return false;

        _turns.Remove(call.Caller);
        if (own.Count > 0)
            _turns.AddLast(call.Caller);
        else
            _calls.Remove(call.Caller);
        return true;
    }
}
