namespace Eos.Fst;

/// <summary>
/// The waiting calls of one <see cref="IoClass"/>, whose callers get turns in proportion to their weights. Not
/// thread-safe.
/// </summary>
internal sealed class ClassQueue
{
    private readonly Dictionary<DiskCaller, LinkedList<DiskCall>> _calls = [];
    private readonly Dictionary<uint, WeightGroup> _groups = [];

    /// <summary>The <see cref="WeightGroup.Progress"/> of the last turn.</summary>
    private double _progress;

    /// <summary>The disk time that the class has used, in seconds, divided by its share.</summary>
    public double Usage { get; set; }

    public int Callers => _calls.Count;

    public int CountOf(DiskCaller caller) => _calls.GetValueOrDefault(caller)?.Count ?? 0;

    public DiskCall? FindFirstOf(DiskCaller caller) => _calls.GetValueOrDefault(caller)?.First!.Value;

    public void Add(DiskCall call)
    {
        if (!_calls.TryGetValue(call.Caller, out var own))
        {
            _calls[call.Caller] = own = [];
            if (!_groups.TryGetValue(call.Caller.Weight, out var group))
                _groups[call.Caller.Weight] = group = new WeightGroup();
            group.Progress = Math.Max(group.Progress, _progress); // Turns cannot be saved up.
            group.Turns.AddLast(call.Caller);
        }
        own.AddLast(call);
    }

    /// <summary>Returns the next call of a nonempty queue. Within a weight, idle callers come first.</summary>
    public DiskCall Peek(Func<DiskCaller, bool> isRunning)
    {
        var turns = _groups.Values.Where(group => group.Turns.Count > 0).MinBy(group => group.Progress)!.Turns;
        return _calls[turns.FirstOrDefault(caller => !isRunning(caller), turns.First!.Value)].First!.Value;
    }

    /// <summary>Removes a call, and ends its caller's turn. Returns false if the call is not waiting.</summary>
    public bool Remove(DiskCall call)
    {
        if (!_calls.TryGetValue(call.Caller, out var own) || !own.Remove(call))
            return false;

        var group = _groups[call.Caller.Weight];
        var weight = call.Caller.Weight == 0 ? DiskCaller.DefaultWeight : call.Caller.Weight;
        _progress = _groups.Values.Where(other => other.Turns.Count > 0).Min(other => other.Progress);
        group.Progress += 1.0 / (weight * group.Turns.Count);
        group.Turns.Remove(call.Caller);
        if (own.Count > 0)
            group.Turns.AddLast(call.Caller);
        else
            _calls.Remove(call.Caller);
        return true;
    }

    /// <summary>The waiting callers that have the same weight, in the order of their turns.</summary>
    private sealed class WeightGroup
    {
        public LinkedList<DiskCaller> Turns { get; } = [];

        /// <summary>The turns that each caller has had, divided by the weight. The lowest value goes next.</summary>
        public double Progress { get; set; }
    }
}
