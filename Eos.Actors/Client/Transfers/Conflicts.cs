using Eos.Kernel;

namespace Eos.Client;

/// <summary>Repeats a step that another writer has interfered with. Each attempt reads the state again.</summary>
internal static class Conflicts
{
    private const int MaxRetries = 16;

    /// <param name="isConflict">Null: ESTALE is one.</param>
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
                // The next attempt sees what the other writer has done.
            }
        }
    }
}
