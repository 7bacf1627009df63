using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Gateway;

/// <summary>A question to nodes, until all have answered, one well enough, or their time is over.</summary>
internal sealed class NodeSurvey(int nodes, Func<INodeReply, bool>? isEnough)
{
    private readonly List<INodeReply> _replies = [];

    public TaskCompletionSource<ImmutableArray<INodeReply>> Replies { get; } = new();

    /// <summary>True: it need not go on.</summary>
    public bool Add(INodeReply reply)
    {
        _replies.Add(reply);
        return _replies.Count == nodes || isEnough?.Invoke(reply) == true;
    }

    public void End() => Replies.SetResult([.. _replies]);
}
