using Eos.Kernel;

namespace Eos.Operations;

/// <summary>Counts how often a path had to be resolved again. Running out of retries never means absence.</summary>
internal struct WalkRetries
{
    private const int MaxRetries = 16;

    /// <summary>How often new lookups must lead to the same missing directory until it counts as absent.</summary>
    private const int Confirmations = 3;

    private int _retries;
    private DirectoryId _gone;
    private int _confirmations;

    /// <summary>
    /// Records that a directory on the path is gone. Returns true if its parent keeps naming it, as after the removal
    /// of a snapshot, so that another attempt is useless.
    /// </summary>
    public bool StaysGone(DirectoryId directory)
    {
        _confirmations = directory == _gone ? _confirmations + 1 : 0;
        _gone = directory;
        return _confirmations == Confirmations;
    }

    /// <summary>Counts a retry. If there are too many, the request ends with an unknown outcome.</summary>
    public Task NextAsync(IOperationContext context) =>
        ++_retries <= MaxRetries ? Task.CompletedTask : context.GiveUpAsync("a directory of the path keeps changing");
}
