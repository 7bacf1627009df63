using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>
/// What the parts of an import share. An import copies everything if <see cref="SyncOptions.CopiesAll"/> is set.
/// Otherwise it follows an ordinary sync, changes nothing, and only counts what that has left behind.
/// </summary>
/// <param name="DefaultOwner">The owner of entries whose own is not in the map.</param>
internal sealed record ImportContext(EosClient Client, SyncOptions Options, SyncReport Report, Owner DefaultOwner)
{
    public SyncReader Reader { get; } = new(Options);

    public Omissions Omissions => Report.Omissions;

    public CheckReport Check => Report.Check;

    public ImportRemovals Removals { get; } = new(Options, Report);

    public OwnerQuotas Quotas { get; } = new(Client, Report);

    /// <summary>Returns the information about an entry in the target, or null if it does not exist.</summary>
    public async Task<IFinal?> FindAsync(string path, CancellationToken cancel)
    {
        try
        {
            return await Client.InfoAsync(path, cancel);
        }
        catch (EosException missing) when (missing.Why is Errno.NoEntry or Errno.NotADirectory)
        {
            return null;
        }
    }

    /// <summary>Runs a step for each item, up to <c>--jobs</c> of them at a time.</summary>
    public Task ForEachAsync<T>(IAsyncEnumerable<T> items, Func<T, Task> step, CancellationToken cancel) =>
        Parallel.ForEachAsync(
            items,
            new ParallelOptions { MaxDegreeOfParallelism = Options.Jobs, CancellationToken = cancel },
            async (item, _) => await step(item)
        );

    /// <summary>
    /// Runs a step. Its failure is an error of a full import, which prevents all removals. After an ordinary sync, it
    /// leaves versions unknown.
    /// </summary>
    public async Task TryAsync(Func<Task> step)
    {
        if (!Options.CopiesAll)
            await Omissions.AskAsync(Omissions.Versions, step);
        else if (!await Report.TryAsync(step))
            Removals.HasIncompleteCopy = true;
    }
}
