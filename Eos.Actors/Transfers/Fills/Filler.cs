using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Runs a <see cref="Fill"/> on its target: copies the older data, catches up with the log, and registers the copy.
/// Updates wait only while the last of them are replayed. Running it again is harmless.
/// </summary>
internal sealed class Filler(IFilesystemGate gate, IPeers peers, RestoreJob job)
{
    /// <summary>The max work of a replay after which updates are paused for the next one, in bytes.</summary>
    private const int CaughtUpBytes = 8 << 20;

    /// <summary>The number of replays after which updates are paused even if the backlog does not shrink.</summary>
    private const int MaxRounds = 20;

    /// <summary>How often the directory is polled for one answer. The delays add up to about 4 s.</summary>
    private const int MaxPolls = 28;
    private static readonly TimeSpan PollStep = TimeSpan.FromMilliseconds(10);

    private readonly Fill _fill = job.Grant.Capability.Fill!;
    private readonly DiskLane _lane = gate.Meter.Scheduler.For(job.Grant.Capability);
    private DirectoryId _directory = job.Grant.Capability.Directory;

    /// <summary>The directory of the newest logged update. The file may have moved there, or away from there.</summary>
    private DirectoryId? _lastUpdatedIn;

    private FillKey Key => new(job.File, _fill.Id);

    private FolderFills Fills => gate.Disk.Fills;

    /// <exception cref="EosException">
    /// EAGAIN if the file has moved or no longer has the fill; EBUSY if it must be run again.
    /// </exception>
    public async Task RunAsync()
    {
        // The transfer keeps a delayed deletion order away from the new copy.
        var restore = job.Grant.Capability with { Operation = CapabilityOperation.Restore };
        var transfer = await gate.BeginAsync(restore, job.Cancel);
        try
        {
            // The fill of an update exists only once that update has been committed.
            var state = await PollAsync(
                () => AskAsync([]),
                state => HasFill(state) || state.File?.Open != _fill.Basis.Open
            );
            if (HasFill(state) && !await _lane.RunAsync(() => Fills.IsComplete(Key), job.Cancel))
                await CopyAsync(state);
            await RegisterAsync();
        }
        finally
        {
            gate.End(transfer);
        }
    }

    private async Task CopyAsync(FstProtocol.Owned state)
    {
        // The disks may be ahead of restored metadata, which only the file's checksum would show.
        if (state.IsAfterRestore && (_fill.Stripe is not null || state.File!.Content.Checksum.Hex.Length == 0))
            throw new EosException(Errno.TryAgain, "the metadata was restored: see 'eos ns salvage'");

        await using var copy = new FillCopy(gate, peers, job);
        await copy.CopyBasisAsync(
            from text in job.Order!.Target.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            let source = SignedCapability.Peek(text)
            where source is not null
            select new ChainGrant(source, text, -1)
        );
        for (var round = 1; ; round++)
        {
            await ListAsync(); // The newest update names the file's directory.
            var committed = RequireFill(await AskAsync([])).Open;
            var logged = await ListAsync();
            if (await copy.ReplayAsync(logged, committed) > CaughtUpBytes && round < MaxRounds)
                continue;
            if (await Fills.RunLockedAsync(Key, () => TryFinalizeAsync(copy), job.Cancel))
                return;
            await gate.DelayAsync(PollStep * MaxPolls * MaxPolls, job.Cancel);
        }
    }

    /// <summary>
    /// Finalizes the copy while no update can enter the log. Returns false if a logged one is still open.
    /// </summary>
    private async Task<bool> TryFinalizeAsync(FillCopy copy)
    {
        var logged = await ListAsync();
        var newest = logged.Select(update => update.Generation).DefaultIfEmpty().Max();
        ImmutableArray<OpenId> opens =
        [
            .. logged.Where(update => update.Generation == newest).Select(update => update.Open),
        ];
        var state = await PollAsync(() => AskAsync(opens), IsSettled);
        var file = RequireFill(state);
        if (!IsSettled(state))
            return false;

        await copy.ReplayAsync(logged, file.Open);
        await copy.FinalizeAsync(file, _directory);
        return true;

        static bool IsSettled(FstProtocol.Owned state) => !state.Verdicts.Contains(FstProtocol.Ownership.Wait);
    }

    /// <summary>Makes the copy a location. While an update is running, the directory does that at its commit.</summary>
    private async Task RegisterAsync()
    {
        var isComplete = await _lane.RunAsync(() => Fills.IsComplete(Key), job.Cancel);
        var state = await PollAsync(() => AskAsync([], isComplete), state => !HasFill(state));
        if (HasFill(state))
            throw new EosException(Errno.Busy, "the new copy is complete, and waits for an update of the file to end");
        if (!isComplete || state.File?.Content.Locations.Contains(gate.Id) != true)
            throw Canceled();
        await _lane.RunAsync(() => Fills.Remove(Key));
    }

    private async Task<List<LoggedUpdate>> ListAsync()
    {
        var logged = await _lane.Express.RunAsync(() => Fills.ListUpdates(Key), job.Cancel);
        _lastUpdatedIn = logged.MaxBy(update => update.Generation)?.Directory;
        return logged;
    }

    private bool HasFill(FstProtocol.Owned state) => state.File?.Content.ActiveFill?.Id == _fill.Id;

    private FileRecord RequireFill(FstProtocol.Owned state) => HasFill(state) ? state.File! : throw Canceled();

    private static EosException Canceled() => new(Errno.TryAgain, "the file has moved, or no longer needs this copy");

    private async Task<FstProtocol.Owned> PollAsync(
        Func<Task<FstProtocol.Owned>> ask,
        Func<FstProtocol.Owned, bool> isDone
    )
    {
        for (var polls = 1; ; polls++)
        {
            var state = await ask();
            if (isDone(state) || polls > MaxPolls)
                return state;
            await gate.DelayAsync(PollStep * polls, job.Cancel);
        }
    }

    /// <summary>Queries the file's directory, and follows a move that a later update has revealed.</summary>
    private async Task<FstProtocol.Owned> AskAsync(ImmutableArray<OpenId> opens, bool isComplete = false)
    {
        var state = await AskAsync(_directory, opens, isComplete);
        if (state.File is not null || _lastUpdatedIn is not { } other || other == _directory)
            return state;

        _directory = other;
        return await AskAsync(other, opens, isComplete);
    }

    /// <remarks>Waits out a failover of the directory, which would otherwise cost all the data copied so far.</remarks>
    private async Task<FstProtocol.Owned> AskAsync(DirectoryId directory, ImmutableArray<OpenId> opens, bool isComplete)
    {
        var query = FileQuery.For(gate, directory, job.File, opens) with
        {
            CompletedFill = isComplete ? _fill.Id : null,
        };
        for (var tries = 1; ; tries++)
        {
            if (await FileQuery.AskAsync(gate, query) is { } state)
                return state;
            if (tries > MaxPolls)
                throw new EosException(Errno.TryAgain, "the file's directory does not respond");
            await gate.DelayAsync(PollStep * tries, job.Cancel);
        }
    }
}
