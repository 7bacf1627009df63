using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// What the jobs of services have in common: one file, found by its number, and orders about its copies.
/// </summary>
internal abstract class JobOperation(SourceItem item, JobStart start)
    : ReplicaOperation(start.Head, RecycleBin.Keeper, start.Facts)
{
    /// <summary>
    /// A writer that has died keeps its open for a day. A repair waits for it briefly, a move longer.
    /// </summary>
    protected static readonly TimeSpan RepairYield = TimeSpan.FromSeconds(30),
        MoveYield = TimeSpan.FromMinutes(10);

    private DirectoryId _directory = item.Directory;

    protected SourceItem Item => item;

    protected Places Places => Facts.Places with { Overdue = start.Terms.Overdue };

    /// <summary>Bytes that the job has had written.</summary>
    protected ulong Written { get; set; }

    private protected override bool IsBackground => start.Terms.Lease > TimeSpan.Zero;

    private protected override ulong Bandwidth => start.Terms.Bandwidth;

    /// <summary>The file as it is now; null: it has no name any more.</summary>
    protected async Task<FoundFile?> FindAsync()
    {
        if (await LookAsync() is { } found)
            return found;
        if (await ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(item.File)) is not { Name.Length: > 0 } spot)
            return null;

        _directory = spot.Directory;
        return await LookAsync();
    }

    protected JobResult Ended(Refusal? failure = null) => new(Op, failure) { Bytes = Written };

    protected ReplicaOrder OrderFor(FsId fs, OrderKind kind, FoundFile found, IEnumerable<FsId> sources) =>
        new(fs, Facts.NewOp(), kind, item.File, Capability(found.Path, found.Parent, found.Record, [.. sources]))
        {
            Token = start.Terms.Token,
            Lease = start.Terms.Lease,
        };

    /// <returns>Null: it is done.</returns>
    protected async Task<Refusal?> RunOrderAsync(ReplicaOrder order, ulong bytes)
    {
        var result = (await Context.OrderAsync([order]))[0];
        if (!result.IsDone)
            return FailureOf(result);

        Written += bytes;
        return null;
    }

    /// <summary>Has a copy made, which counts only if the file still has the places that were judged.</summary>
    protected Task<Refusal?> CopyAsync(FoundFile found, FileHealth health, FsId target, FsId? replaces)
    {
        var content = found.Record.Content;
        var order = OrderFor(target, OrderKind.Copy, found, SourcesOf(health, replaces, Places.Of(target).Node)) with
        {
            Replaces = replaces,
            Condition = new PlaceCondition(
                content.Locations,
                health.State == FileState.Degraded ? RepairYield : MoveYield
            ),
        };
        return RunOrderAsync(order, content.Size / (ulong)content.Layout.Needed);
    }

    /// <summary>
    /// The places to read from. They take turns by file, and the one that is given up comes last. Bad stripes are
    /// named too: their sound blocks help, and their records say which stripes are not missing. So are bad replicas
    /// if none is good.
    /// </summary>
    /// <param name="reader">The node that reads them. Its own stripes come first, then those with data.</param>
    protected IEnumerable<FsId> SourcesOf(FileHealth health, FsId? leaves, string reader = "")
    {
        var sound = health
            .Good.Concat(health.Surplus)
            .OrderBy(place => place.Fs == leaves)
            .ThenBy(place => (health.Layout.IsCoded && place.Node != reader, place.Stripe >= health.Layout.Needed))
            .ThenBy(place => Lots.Mix(item.File.Value * 31 + place.Fs.Value))
            .Select(place => place.Fs);
        return health.Layout.IsCoded || health.Good.IsEmpty
            ? sound.Concat(health.Bad.Select(place => place.Fs).Where(fs => fs != leaves))
            : sound;
    }

    /// <summary>A file that a filesystem does not find as it was ordered has changed: that passes.</summary>
    protected static Refusal FailureOf(OrderResult result) =>
        new(
            result.Why is Errno.NoEntry or Errno.None ? Errno.TryAgain : result.Why,
            $"filesystem {result.Fs}: {result.Text}"
        );

    /// <summary>Capabilities need the name alone, so nobody walks up to the root for a path.</summary>
    private async Task<FoundFile?> LookAsync()
    {
        if (_directory == default)
            return null;

        var reply = await Context.AskDirectoryAsync(new LookupFiles(_directory, Facts.NewOp(), [item.File]));
        return reply is FilesFound { Files: [var entry] }
            ? new FoundFile(EosPath.Root.Child(entry.Name), _directory, entry)
            : null;
    }
}
