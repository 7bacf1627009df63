using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Tests.Support;

/// <summary>Tracks unanswered operations, to assert that no command marks one as answered.</summary>
public sealed class Unanswered
{
    private readonly HashSet<OpId> _open = [];

    public void Add(OpId op) => _open.Add(op);

    public void Remove(OpId op) => _open.Remove(op);

    public void AssertNoneMarkedAnswered(DirectoryProtocol.Call call) =>
        Assert.DoesNotContain(_open, op => op.Client == call.Op.Client && op.Number < call.AnsweredBelow);
}
