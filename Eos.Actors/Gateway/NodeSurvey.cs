using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Gateway;

/// <summary>Collects replies from nodes until all have replied, one suffices, or the query times out.</summary>
internal sealed class NodeSurvey(int nodes, Func<INodeReply, bool>? isEnough)
{
    private readonly List<INodeReply> _replies = [];

    public TaskCompletionSource<ImmutableArray<INodeReply>> Replies { get; } = new();

    /// <summary>Adds a reply. Returns true if no more replies are needed.</summary>
    public bool Add(INodeReply reply)
    {
        _replies.Add(reply);
        return _replies.Count == nodes || isEnough?.Invoke(reply) == true;
    }

    public void End() => Replies.SetResult([.. _replies]);
}
