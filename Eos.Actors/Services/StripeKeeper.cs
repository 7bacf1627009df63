using System.Buffers.Binary;
using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using Eos.Gateway;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Services;

/// <summary>
/// A master service that rebuilds missing stripes. Incomplete files are listed in an index that is updated together
/// with the files, so none is missed. For each one it sends <c>file adjustreplica</c> to the local gateway, and retries
/// with backoff until the file leaves the index.
/// </summary>
[Obsolete("The master runs this service automatically; see `eos service ls`.")]
[EditorBrowsable(EditorBrowsableState.Never)]
[Deletion(DeletionKind.Exempt, "Only repairs files that lack stripes.")]
public sealed class StripeKeeper : ReceiveActor, IWithTimers
{
    public const string Name = "stripe-keeper";

    private const int PageSize = 100;

    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromHours(1);

    private readonly OpSource _ops = OpSource.Fresh();
    private readonly KvClient _client;
    private readonly Func<bool> _mayAct;
    private readonly IClock _clock;
    private readonly TimeSpan _interval;
    private readonly ICanTell _gateway;
    private readonly Dictionary<FileId, (Instant Next, TimeSpan Pause)> _retries = [];
    private readonly HashSet<FileId> _seen = [];
    private ReadOnlyMemory<byte> _after;

    /// <param name="mayAct">Checks before each request that this node's session is still valid.</param>
    public StripeKeeper(KvClient client, Func<bool> mayAct, IClock clock, TimeSpan interval)
    {
        _client = client;
        _mayAct = mayAct;
        _clock = clock;
        _interval = interval;
        _gateway = Context.System.ActorSelection(GatewayProtocol.Path);
        Receive<StripePoll>(_ => Read());
        Receive<StripeIndexPage>(seen => HandleRows(seen.Answer as IndexRows));
        Receive<GatewayProtocol.Refused>(refused =>
            Context.GetLogger().Info("can't rebuild the stripes of a file now: {0}", refused.Text)
        );
        Receive<IFinal>(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(KvClient client, Func<bool> mayAct, IClock clock, TimeSpan interval) =>
        Akka.Actor.Props.Create(() => new StripeKeeper(client, mayAct, clock, interval));

    protected override void PreStart() => SchedulePoll();

    private void SchedulePoll() => Timers.StartSingleTimer("look", new StripePoll(), _interval);

    private void Read()
    {
        var self = Self;
        _client.Look(new ScanIndex(NamespaceIndex.Incomplete, default, _after, PageSize), _interval, answer =>
            self.Tell(new StripeIndexPage(answer))
        );
    }

    private void HandleRows(IndexRows? found)
    {
        if (found is not null && _mayAct())
        {
            foreach (var row in found.Rows)
                RequestRepair(new FileId(BinaryPrimitives.ReadUInt64BigEndian(row.Key.Span)));
            _after = found.More ? found.Rows[^1].Key : default;
            if (!found.More)
                ForgetCompleteFiles();
        }
        SchedulePoll();
    }

    private void RequestRepair(FileId file)
    {
        _seen.Add(file);
        var now = _clock.Now;
        var (next, pause) = _retries.GetValueOrDefault(file, (now, _interval));
        if (now < next)
            return;
        _retries[file] = (now + pause, pause * 2 < MaxRetryDelay ? pause * 2 : MaxRetryDelay);
        var head = new Head(_ops.Next(), 0, new Claim(0, 0, "root", "localhost", Name));
        _gateway.Tell(new AdjustReplicas(head, $"fxid:{file}", KeepsAll: false), Self);
    }

    /// <summary>Forgets the files that were absent from a full index scan, since they have all their stripes.</summary>
    private void ForgetCompleteFiles()
    {
        foreach (var file in _retries.Keys.Where(file => !_seen.Contains(file)).ToList())
            _retries.Remove(file);
        _seen.Clear();
    }

    private sealed record StripePoll;

    private sealed record StripeIndexPage(IAnswer Answer);
}
