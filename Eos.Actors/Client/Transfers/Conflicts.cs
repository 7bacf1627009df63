using Eos.Kernel;

namespace Eos.Client;

/// <summary>Retries an operation that conflicted with another writer. Each attempt rereads the state.</summary>
internal static class Conflicts
{
    private const int MaxRetries = 16;

    /// <param name="isConflict">Selects the errors to retry. The default is ESTALE.</param>
    public static async Task<T> RetryAsync<T>(Func<Task<T>> attempt, Func<EosException, bool>? isConflict = null)
    {
        for (var left = MaxRetries; ; left--)
        {
            try
            {
                return await attempt();
            }
            catch (EosException error) when (left > 0 && (isConflict?.Invoke(error) ?? error.Why == Errno.Stale))
            {
                // The next attempt sees the other writer's changes.
            }
        }
    }
}
