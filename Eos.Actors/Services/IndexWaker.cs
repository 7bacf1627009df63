using System.ComponentModel;
using Akka.Actor;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Kv.SystemProtocol;

namespace Eos.Services;

/// <summary>
/// A master service that wakes the directories that an index lists as having pending work, so that a node failure or
/// full memory only delays that work. It reads one index page at a time. Loaded directories ignore the wake-up.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class IndexWaker : ReceiveActor, IWithTimers
{
    /// <summary>The name of the waker for directories with unsent tree totals or outbox messages.</summary>
    public const string Reports = "due-reports";

    /// <summary>The name of the waker for directories with replicas that are not deleted yet.</summary>
    public const string Deletions = "due-deletions";

    /// <summary>The number of rows read at a time.</summary>
    private const int PageSize = 1000;

    /// <summary>The pause between pages, which is about the time that a page's directories take to load.</summary>
    private static readonly TimeSpan PagePause = TimeSpan.FromMilliseconds(500);

    private readonly TimeSpan _interval;
    private ReadOnlyMemory<byte> _after;

    /// <param name="directories">Returns the shard region of the directories.</param>
    /// <param name="directoryOf">Returns the directory that an index row refers to.</param>
    public IndexWaker(
        KvClient client,
        Func<IActorRef> directories,
        string index,
        Func<KvRow, DirectoryId> directoryOf,
        TimeSpan interval
    )
    {
        _interval = interval;
        Receive<ScanNextPage>(_ =>
        {
            var self = Self;
            client.Look(new ScanIndex(index, default, _after, PageSize), _interval, answer =>
                self.Tell(new PageScanned(answer))
            );
        });
        Receive<PageScanned>(seen =>
        {
            if (seen.Response is IndexRows { Rows: var rows } found)
            {
                foreach (var directory in rows.Select(directoryOf).Distinct())
                    directories().Tell(new TotalsProtocol.ReportDue(directory));
                _after = found.More ? rows[^1].Key : default;
            }
            var goesOn = seen.Response is IndexRows { More: true } && PagePause < _interval;
            Timers.StartSingleTimer("look", new ScanNextPage(), goesOn ? PagePause : _interval);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props OfReports(KvClient client, Func<IActorRef> directories, WakeSettings settings) =>
        Akka.Actor.Props.Create(() => new IndexWaker(client, directories, NamespaceIndex.Due, ByKey, settings.Reports));

    public static Props OfDeletions(KvClient client, Func<IActorRef> directories, WakeSettings settings) =>
        Akka.Actor.Props.Create(() =>
            new IndexWaker(client, directories, NamespaceIndex.Unlinked, ByValue, settings.Deletions)
        );

    protected override void PreStart() => Timers.StartSingleTimer("look", new ScanNextPage(), _interval);

    private static DirectoryId ByKey(KvRow row) => NamespaceIndex.DirectoryOf(row.Key.Span);

    private static DirectoryId ByValue(KvRow row) => NamespaceIndex.DirectoryOf(row.Value.Span);

    private sealed record ScanNextPage;

    private sealed record PageScanned(IAnswer Response);
}
