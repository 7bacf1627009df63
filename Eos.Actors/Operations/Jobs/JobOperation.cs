using Eos.Api;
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

    /// <summary>How often a fill asks whether the update that was running at its start has ended.</summary>
    private const int MaxFillPolls = 50;
    private static readonly TimeSpan FillPollInterval = TimeSpan.FromMilliseconds(200);

    private DirectoryId _directory = item.Directory;

    protected SourceItem Item => item;

    protected LocationEvaluator Places => Facts.Places with { Overdue = start.Options.Overdue };

    /// <summary>The number of bytes written for this job.</summary>
    protected ulong Written { get; set; }

    /// <inheritdoc cref="JobResult.WasDegraded"/>
    protected bool WasDegraded { get; set; }

    protected CopyLoad Load { get; } = start.Options.Load ?? new();

    private protected override ulong Bandwidth => start.Options.Bandwidth;

    /// <summary>Returns the file's current entry, or null if it was removed or is between two directories.</summary>
    protected async Task<FoundFile?> FindAsync()
    {
        if (await LookupByIdAsync() is { } found)
            return found;
        if (await ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(item.File)) is not { Name.Length: > 0 } spot)
            return null;

        _directory = spot.Directory;
        return await LookupByIdAsync();
    }

    /// <summary>Checks whether the file is gone. One that is between two directories keeps its index row.</summary>
    protected async Task<bool> IsRemovedAsync() =>
        await ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(item.File)) is null;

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
        return WriteCopyAsync(found, health, order);
    }

    /// <summary>Runs the order that copies or repairs a file at rest, or else a fill with the same effect.</summary>
    protected async Task<Refusal?> WriteCopyAsync(FoundFile found, FileHealth health, ReplicaOrder order)
    {
        var before = found.Record.Content;
        if (!NeedsFill(found.Record))
        {
            var failure = await RunOrderAsync(order, before.Size / (ulong)before.Layout.Needed);
            if (failure is null || await FindAsync() is not { } now || !NeedsFill(now.Record))
                return failure;
            if (!now.Record.Content.Fills.IsEmpty || !now.Record.Content.Locations.SequenceEqual(before.Locations))
                return new Refusal(Errno.TryAgain, "the locations of the file have changed");
            found = now;
        }

        return await StartFillAsync(found, health, order.Fs, order.Replaces);
    }

    /// <summary>Runs a new fill, which supersedes any other.</summary>
    protected async Task<Refusal?> StartFillAsync(FoundFile found, FileHealth health, FsId target, FsId? replaces)
    {
        var online = health.All.Where(place => place.Presence == Presence.Online).Select(place => place.Fs);
        return await OrdersFor(found).CreateAsync(Facts.NewOp(), target, replaces, online) is { } fill
            ? await RunFillAsync(found, health, fill)
            : new Refusal(Errno.TryAgain, "cannot determine which stripe to create");
    }

    /// <summary>Registers a fill unless the file has it already, and has its target complete it.</summary>
    protected async Task<Refusal?> RunFillAsync(FoundFile found, FileHealth health, Fill fill)
    {
        var refusal = await SetFillAsync(found, fill);
        for (var polls = 1; refusal?.Why == Errno.Busy && polls < MaxFillPolls; polls++)
        {
            await Context.DelayAsync(FillPollInterval);
            refusal = await SetFillAsync(found, fill);
        }

        // The directory has set the basis.
        if (
            refusal is null
            && await FindAsync() is { Record.Content: var content } now
            && content.ActiveFill?.Id == fill.Id
        )
        {
            var sources = SourcesOf(health, fill.Replaces, Places.Of(fill.Target).Node)
                .Intersect(content.Locations)
                .ToList();
            Load.Set(Op, [fill.Target, .. sources.Take(content.Layout.Needed)]);
            var order = OrdersFor(now).OrderFor(content, sources) with
            {
                Token = start.Options.Token,
                Lease = start.Options.Lease,
            };
            if ((refusal = await RunOrderAsync(order, content.Size / (ulong)content.Layout.Needed)) is null)
                return null;
        }

        // The gateway that has started the fill, or another job, may have completed it.
        var isDone =
            await FindAsync() is { Record.Content: { Fills.IsEmpty: true } after }
            && after.Locations.Contains(fill.Target)
            && (refusal is null || !found.Record.Content.Locations.Contains(fill.Target));
        return isDone ? null : refusal ?? new Refusal(Errno.TryAgain, "the locations of the file have changed");
    }

    /// <inheritdoc cref="SetFill"/>
    protected async Task<Refusal?> SetFillAsync(FoundFile found, Fill? fill)
    {
        var (name, file) = (found.Entry.Name, found.Record);
        var reply = await ChangeWithOwnIdAsync(call => new SetFill(
            found.Parent,
            call,
            name,
            file.Id,
            fill,
            file.Content.Locations,
            file.Content.ActiveFill?.Id
        ));
        return reply switch
        {
            DirectoryProtocol.Done => null,
            DirectoryProtocol.Refused { Why: not Errno.NoEntry } refused => new Refusal(refused.Why, refused.Text),
            _ => new Refusal(Errno.TryAgain, "the file has moved, or its directory does not respond"),
        };
    }

    private FillOrders OrdersFor(FoundFile found) =>
        new(Facts, Context, found.Record, ToRead(found.Path, found.Parent, found.Record, []));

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
