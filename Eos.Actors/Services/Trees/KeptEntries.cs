using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>Maintains the two directories into which a mirror moves the entries that are in its way.</summary>
/// <param name="maxReplaced">The limit for replaced entries in bytes, or 0 for a share of the site's capacity.</param>
internal sealed class KeptEntries(
    TreeDependencies dependencies,
    DirectoryId top,
    MirrorProgress progress,
    ulong maxReplaced
)
{
    private static readonly uint RootOnly = Modes.Parse("700");

    /// <summary>The default limit for replaced entries is the site's capacity divided by this.</summary>
    private const ulong CapacityShare = 4;

    /// <summary>The ratio of the pause between two sweeps to the duration of one.</summary>
    private const int SweepPauseFactor = 20;

    private static readonly TimeSpan MeasureInterval = TimeSpan.FromSeconds(5),
        MinSweepInterval = TimeSpan.FromSeconds(2),
        MaxSweepInterval = TimeSpan.FromHours(1);

    private volatile bool _needsMeasuring = true;
    private volatile bool _needsSweep;
    private Instant _measuredAt;
    private Instant _sweptAt;
    private TimeSpan _sweepPause;

    /// <summary>The directory for entries that are kept for some days.</summary>
    public DirectoryId Replaced { get; private set; }

    /// <summary>The directory for entries that are kept until an administrator removes them.</summary>
    public DirectoryId Conflicts { get; private set; }

    public PropertyConflicts Properties { get; } = new(dependencies);

    public DirectoryId[] Both => [Replaced, Conflicts];

    private string Directory => MirrorSettings.DirectoryOf(dependencies.InstanceName, top);

    public void RecordChange()
    {
        _needsMeasuring = true;
        _needsSweep = true;
    }

    /// <summary>Creates the directories if they are missing, and records their contents in the status.</summary>
    public async Task MeasureAsync(CancellationToken cancel)
    {
        if (!_needsMeasuring && (dependencies.Now - _measuredAt).Duration() < MeasureInterval)
            return;
        var replaced = await OpenAsync("replaced", cancel);
        Replaced = new(replaced.Id);
        Conflicts = new((await OpenAsync("conflicts", cancel)).Id);
        var (conflicts, capacity) = await dependencies.RunAsync(
            async steps => (await steps.CountAsync(Conflicts), steps.Capacity),
            cancel
        );
        await Properties.RefreshAsync(Conflicts, conflicts, cancel);
        var limit = maxReplaced > 0 ? maxReplaced : capacity / CapacityShare;
        progress.Change(status => status with { Conflicts = conflicts });
        progress.ChangeDetails(details =>
            details with
            {
                ReplacedBytes = replaced.Size,
                IsFull = limit > 0 && replaced.Size >= limit,
            }
        );
        _needsMeasuring = false;
        _measuredAt = dependencies.Now;
    }

    /// <summary>Removes expired replaced entries, skipping those that can't be removed, such as locked ones.</summary>
    public async Task SweepAsync(CancellationToken cancel)
    {
        var startedAt = dependencies.Now;
        if (startedAt - _sweptAt < (_needsSweep ? _sweepPause : MaxSweepInterval))
            return;
        _needsSweep = false;
        var root = dependencies.Client.As(dependencies.Client.Claim with { App = TreeService.Name }).WithoutWorkflows();
        var kinds = new Dictionary<string, EntryKind>();
        await foreach (var entry in root.ListAsync($"{Directory}/replaced", cancel: cancel))
            kinds[entry.Name] = entry.Kind;
        foreach (var name in ReplacedNames.Expired(kinds.Keys, dependencies.Pause.ExpiryTime(dependencies.Now).Seconds))
        {
            var path = $"{Directory}/replaced/{name}";
            await (
                kinds[name] == EntryKind.Directory
                    ? root.RemoveTreeAsync(path, _ => { }, forced: true, cancel: cancel)
                    : root.RemoveAsync(path, forced: true, cancel)
            ).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        _sweptAt = dependencies.Now;
        _sweepPause = TimeSpan.FromTicks(
            Math.Clamp((_sweptAt - startedAt).Ticks * SweepPauseFactor, MinSweepInterval.Ticks, MaxSweepInterval.Ticks)
        );
    }

    private async Task<Entry> OpenAsync(string name, CancellationToken cancel)
    {
        var path = $"{Directory}/{name}";
        try
        {
            return await dependencies.Client.StatAsync(path, cancel);
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            await dependencies.Client.MakeDirectoryAsync(Directory, parents: true, RootOnly, cancel);
            await dependencies.Client.MakeDirectoryAsync(path, parents: true, RootOnly, cancel);
            return await dependencies.Client.StatAsync(path, cancel);
        }
    }
}
