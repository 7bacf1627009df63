using System.Diagnostics;
using Eos.Kernel;
using Eos.Raft;

namespace Eos.Kv;

/// <summary>Notifies a member when snapshot disk errors start or stop. Runs on the background thread.</summary>
/// <param name="lifetime">How long an error lasts if no member retries.</param>
internal sealed class SnapshotErrors(string file, IStateMachineOwner owner, TimeSpan lifetime)
{
    private long? _failedAt;

    /// <summary>Runs a task and only reports a disk error, because the chunk is requested or sent again.</summary>
    public void Guard(Action errand)
    {
        try
        {
            errand();
        }
        catch (Exception e) when (IsDiskError(e))
        {
            if (_failedAt is null)
                owner.Snapshots(
                    new IOException($"a snapshot could not be stored or read next to {file}: {ErrorText.Of(e)}", e)
                );
            _failedAt = Stopwatch.GetTimestamp();
            return;
        }
        if (_failedAt is not null)
            Clear();
    }

    public void Expire()
    {
        if (_failedAt is { } at && Stopwatch.GetElapsedTime(at) > lifetime)
            Clear();
    }

    private static bool IsDiskError(Exception e) =>
        e
            is IOException
                or UnauthorizedAccessException
                or SqliteFailure { IsDamage: false }
                or StateRefused { InnerException: SqliteFailure { IsDamage: false } };

    private void Clear()
    {
        _failedAt = null;
        owner.Snapshots(null);
    }
}
