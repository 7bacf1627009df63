using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Gateway;

/// <summary>
/// Limits concurrent requests. A request over a limit is queued. If the queue is full, the request is dropped, and its
/// client retries with backoff, so nothing is lost. Mutable; owned by one gateway.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Admission<T>(int maxRunning, int maxPerClient, int maxWaiting)
{
    private readonly Dictionary<object, int> _perClient = [];
    private readonly Dictionary<OpId, object> _running = [];
    private readonly LinkedList<(OpId Op, object Client, T Request)> _waiting = new();

    public int Running => _running.Count;
    public int Waiting => _waiting.Count;

    /// <summary>The number of requests that were dropped because the queue was full.</summary>
    public ulong Overflow { get; private set; }

    /// <summary>Returns true if the request may run now. Otherwise queues or drops it.</summary>
    /// <remarks>A retry of a running request is dropped, so that the request is counted and started once.</remarks>
    /// <param name="client">The key for the per-client limit.</param>
    public bool Enter(OpId op, object client, T request)
    {
        if (_running.ContainsKey(op))
            return false;
        if (HasCapacity(client))
        {
            Start(op, client);
            return true;
        }
        for (var node = _waiting.First; node is not null; node = node.Next)
        {
            if (node.Value.Op != op)
                continue;
            node.Value = (op, client, request);
            return false;
        }
        if (_waiting.Count < maxWaiting)
            _waiting.AddLast((op, client, request));
        else
            Overflow++;
        return false;
    }

    /// <summary>Ends a request. Returns the queued requests that may start, already counted as running.</summary>
    public IEnumerable<T> Leave(OpId op)
    {
        if (!_running.Remove(op, out var client))
            yield break;
        if (--_perClient[client] == 0)
            _perClient.Remove(client);
        for (var node = _waiting.First; node is not null && Running < maxRunning; )
        {
            var next = node.Next;
            if (_running.ContainsKey(node.Value.Op))
                _waiting.Remove(node); // A retry from another sender has overtaken it.
            else if (HasCapacity(node.Value.Client))
            {
                _waiting.Remove(node);
                Start(node.Value.Op, node.Value.Client);
                yield return node.Value.Request;
            }
            node = next;
        }
    }

    /// <summary>Removes an abandoned request from the queue. A running request is not affected.</summary>
    public void Forget(OpId op)
    {
        for (var node = _waiting.First; node is not null; node = node.Next)
        {
            if (node.Value.Op != op)
                continue;
            _waiting.Remove(node);
            return;
        }
    }

    private bool HasCapacity(object client) =>
        Running < maxRunning && _perClient.GetValueOrDefault(client) < maxPerClient;

    private void Start(OpId op, object client)
    {
        _running[op] = client;
        _perClient[client] = _perClient.GetValueOrDefault(client) + 1;
    }
}
