using Eos.Kernel;

namespace Eos.Tests.Support.Posix;

/// <summary>
/// Tracks all states that the tree may be in, given the responses so far. A command without a response may or may not
/// have run, so both states are kept. Each response rules out the states that contradict it; if none is left, there is
/// a bug.
/// </summary>
internal sealed class PossibleTrees
{
    /// <summary>The exit code of a client that gave up. Any other code is a response.</summary>
    private const Errno NotAnswered = Errno.NoNetwork;

    private List<PosixTree> _trees = [new()];

    /// <summary>The number of commands with an unknown outcome.</summary>
    public int Unknown { get; private set; }

    /// <summary>Records a command's outcome. Returns the mismatch, or null if the outcome is valid.</summary>
    public string? RecordOutcome(TreeCommand command, Outcome outcome)
    {
        var code = (Errno)outcome.Code;
        var before = _trees.Select(tree => tree.Copy()).ToList();
        var expected = _trees.Select(tree => tree.Do(command)).ToList();
        if (code == NotAnswered)
        {
            Unknown++;
            _trees.AddRange(before);
            return null;
        }
        // A rename that is aborted by a crash returns EBUSY and has no effect.
        var givenUp = code == Errno.Busy && command.Verb == TreeVerb.Rename;
        var left = givenUp ? before : [.. _trees.Where((_, i) => IsRight(expected[i]))];
        if (left.Count == 0)
            return $"expected {string.Join(" or ", expected.Select(e => $"{string.Join('/', e.Why)} {e.Shown}").Distinct())}, not {code}: {outcome.Output}{outcome.Error}";
        _trees = left;
        return null;

        bool IsRight((IReadOnlyList<Errno> Why, string Shown) said) =>
            said.Why.Contains(code)
            && (
                command.Verb != TreeVerb.List
                || code != Errno.None
                || said.Why.Count > 1
                || said.Shown == outcome.Output
            );
    }

    /// <summary>Returns null if a full listing matches a possible tree, or else the mismatch.</summary>
    public string? FindMismatch(IReadOnlyList<string> found) =>
        _trees.Any(tree => tree.All.SequenceEqual(found))
            ? null
            : $"found\n{string.Join('\n', found)}\nexpected\n{string.Join("\nor\n", _trees.Select(tree => string.Join('\n', tree.All)))}";
}
