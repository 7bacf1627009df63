using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>The parts of a tree walk that the client has not acknowledged yet. A full window pauses the walk.</summary>
internal sealed class TreePartWindow(int size)
{
    private readonly Queue<TreePart> _unacknowledged = new();
    private TaskCompletionSource? _hasRoom;
    private uint _sent;

    public IReadOnlyCollection<TreePart> Unacknowledged => _unacknowledged;

    /// <summary>Returns the part with its sequence number.</summary>
    public TreePart Add(TreePart part)
    {
        var numbered = part with { Sequence = ++_sent };
        _unacknowledged.Enqueue(numbered);
        return numbered;
    }

    public Task WaitForRoomAsync() => _unacknowledged.Count < size ? Task.CompletedTask : (_hasRoom = new()).Task;

    /// <summary>Handles a cumulative acknowledgement. The walk may continue before this returns.</summary>
    public void Acknowledge(uint sequence)
    {
        while (_unacknowledged.TryPeek(out var part) && part.Sequence <= sequence)
            _unacknowledged.Dequeue();
        if (_unacknowledged.Count >= size)
            return;
        var waiting = _hasRoom;
        _hasRoom = null;
        waiting?.SetResult();
    }
}
