using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Operations;

/// <summary>The base class of service jobs, which find one file by id and send orders about its copies.</summary>
internal abstract class JobOperation(SourceItem item, JobStart start)
    : ReplicaOperation(start.Head, RecycleBin.Keeper, start.Facts)
{
    /// <summary>How long a repair and a move wait for a writer, since a crashed writer's open lasts a day.</summary>
    protected static readonly TimeSpan RepairWaitForWriter = TimeSpan.FromSeconds(30),
        MoveWaitForWriter = TimeSpan.FromMinutes(10);

    private DirectoryId _directory = item.Directory;

    protected SourceItem Item => item;

    protected LocationEvaluator Places => Facts.Places with { Overdue = start.Options.Overdue };

    /// <summary>The number of bytes written for this job.</summary>
    protected ulong Written { get; set; }

    /// <inheritdoc cref="JobResult.WasDegraded"/>
    protected bool WasDegraded { get; set; }

    protected CopyLoad Load { get; } = start.Options.Load ?? new();

    private protected override ulong Bandwidth => start.Options.Bandwidth;

    /// <summary>Returns the file's current entry, or null if it was removed.</summary>
    protected async Task<FoundFile?> FindAsync()
    {
        if (await LookupByIdAsync() is { } found)
            return found;
        if (await ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(item.File)) is not { Name.Length: > 0 } spot)
            return null;

        _directory = spot.Directory;
        return await LookupByIdAsync();
    }

    protected JobResult Ended(Refusal? failure = null) =>
        new(Op, failure) { Bytes = Written, WasDegraded = WasDegraded };

    protected ReplicaOrder OrderFor(FsId fs, OrderKind kind, FoundFile found, IEnumerable<FsId> sources) =>
        new(fs, Facts.NewOp(), kind, item.File, Capability(found.Path, found.Parent, found.Record, [.. sources]))
        {
            Token = start.Options.Token,
            Lease = start.Options.Lease,
        };

    /// <summary>Runs an order. Returns the error, or null on success.</summary>
    protected async Task<Refusal?> RunOrderAsync(ReplicaOrder order, ulong bytes)
    {
        var result = (await Context.OrderAsync([order]))[0];
        Load.Set(Op, []);
        if (!result.IsDone)
            return FailureOf(result);

        Written += bytes;
        return null;
    }

    /// <summary>
    /// Orders a copy, which is accepted only if the file's locations have not changed since the check.
    /// </summary>
    protected Task<Refusal?> CopyAsync(FoundFile found, FileHealth health, FsId target, FsId? replaces)
    {
        var content = found.Record.Content;
        var sources = SourcesOf(health, replaces, Places.Of(target).Node).ToList();
        Load.Set(
            Op,
            RepairPlan.OnlySource(health, replaces) is { } only
                ? [target, only]
                : [target, .. sources.Take(content.Layout.Needed)]
        );
        var order = OrderFor(target, OrderKind.Copy, found, sources) with
        {
            Replaces = replaces,
            Condition = new PlaceCondition(
                content.Locations,
                health.State == FileState.Degraded ? RepairWaitForWriter : MoveWaitForWriter
            ),
        };
        return RunOrderAsync(order, content.Size / (ulong)content.Layout.Needed);
    }

    /// <summary>
    /// Returns the locations to read from, least busy first, with the one being dropped last. Damaged stripes are
    /// included, as their intact blocks help and their records show which stripes exist; damaged replicas only if none
    /// is intact.
    /// </summary>
    /// <param name="reader">The reading node. Its own stripes come first. Data stripes win a tie.</param>
    protected IEnumerable<FsId> SourcesOf(FileHealth health, FsId? leaves, string reader = "")
    {
        var sound = health
            .Good.Concat(health.Surplus)
            .OrderBy(place => (place.IsSuspect, place.Fs == leaves))
            .ThenBy(place =>
                (health.Layout.IsCoded && place.Node != reader, Load.Of(place.Fs), place.Stripe >= health.Layout.Needed)
            )
            .ThenBy(place => DeterministicRandom.Mix(item.File.Value * 31 + place.Fs.Value))
            .Select(place => place.Fs);
        return health.Layout.IsCoded || health.Good.IsEmpty
            ? sound.Concat(health.Bad.Select(place => place.Fs).Where(fs => fs != leaves))
            : sound;
    }

    /// <summary>
    /// Converts a failed order to an error. A file that is not found has changed, so the error is transient.
    /// </summary>
    protected static Refusal FailureOf(OrderResult result) =>
        new(
            result.Why is Errno.NoEntry or Errno.None ? Errno.TryAgain : result.Why,
            $"filesystem {result.Fs}: {result.Text}"
        );

    /// <summary>Looks up the file by id. Capabilities need only the name, so the full path is not resolved.</summary>
    private async Task<FoundFile?> LookupByIdAsync()
    {
        if (_directory == default)
            return null;

        var reply = await Context.AskDirectoryAsync(new LookupFiles(_directory, Facts.NewOp(), [item.File]));
        return reply is FilesFound { Files: [var entry] }
            ? new FoundFile(EosPath.Root.Child(entry.Name), _directory, entry)
            : null;
    }
}
