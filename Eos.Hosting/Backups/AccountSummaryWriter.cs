using Akka.Actor;
using Akka.Event;
using Eos.Fst;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Remoting;

namespace Eos.Host;

/// <summary>
/// Keeps an <see cref="AccountSummary"/> in the node's data folder and on each of its data disks. Before it first
/// replaces a summary, it reapplies whatever a restore has undone.
/// </summary>
internal sealed class AccountSummaryWriter : ReceiveActor, IWithTimers
{
    public const string Name = "account-summary";

    private const string FileName = "accounts.json",
        DeltaFileName = "accounts-delta.json";

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5),
        Timeout = TimeSpan.FromSeconds(30);

    private readonly OpSource _ops = OpSource.Fresh();
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ActorSelection _instance = Context.ActorSelection(
        $"/user/{Context.System.NameOf(InstanceProtocol.Name)}"
    );
    private readonly string _cluster = Context.System.Settings.Config.GetString("eos.qdb.cluster");
    private readonly string _dataFolder;
    private readonly NodeDisks? _disks;

    /// <summary>The summary and the delta that each folder is known to have.</summary>
    private readonly Dictionary<string, (AccountSummary Summary, AccountSummaryDelta Delta)> _written = [];
    private InstanceState _state = InstanceState.Empty;
    private AccountSummary? _summary;
    private AccountSummaryDelta? _delta;
    private bool _isOutdated;

    /// <param name="disks">Null if the node does not have the fst role.</param>
    public AccountSummaryWriter(string dataFolder, NodeDisks? disks)
    {
        _dataFolder = dataFolder;
        _disks = disks;
        Receive<InstanceProtocol.Published>(Follow);
        ReceiveAsync<Poll>(_ => WriteAllAsync());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(string dataFolder, NodeDisks? disks) =>
        Akka.Actor.Props.Create(() => new AccountSummaryWriter(dataFolder, disks));

    protected override void PreStart()
    {
        _instance.Tell(new InstanceProtocol.Subscribe(), Self);
        Timers.StartPeriodicTimer(nameof(Poll), new Poll(), PollInterval); // Finds new disks, and retries.
    }

    private void Follow(InstanceProtocol.Published published)
    {
        if (_summary is not null && published.State.Version <= _state.Version)
            return;
        _state = published.State;
        if (_isOutdated)
            return;

        var delta = published.Edits.IsEmpty ? null : _delta?.With(published.Edits, _state, _summary!);
        if (delta is not null && ReferenceEquals(delta, _delta))
            return;
        _delta = delta;
        _isOutdated = delta is null || delta.IsTooLargeFor(_summary!);
        Self.Tell(new Poll()); // Changes that arrive during a write share the next one.
    }

    private void Summarize()
    {
        _summary = AccountSummary.Of(_state, _cluster, SystemClock.Instance.Now);
        _delta = AccountSummaryDelta.EmptyFor(_summary);
        _isOutdated = false;
    }

    private async Task WriteAllAsync()
    {
        if (_isOutdated)
            Summarize();
        if (_summary is null)
            return;

        await WriteAsync(_dataFolder, gate: null);
        foreach (var gate in _disks?.Writable ?? [])
            await WriteAsync(Path.Combine(gate.Disk.Root, DiskBackups.FolderName), gate);
    }

    /// <summary>Runs a blocking call on a data disk, or without one in the data folder.</summary>
    private static Task<T> RunAsync<T>(IFilesystemGate? gate, Func<T> call) =>
        gate?.Meter.Scheduler.For(IoClass.Client).Start(call).WaitAsync(Timeout) ?? Task.Run(call);

    private async Task WriteAsync(string folder, IFilesystemGate? gate)
    {
        var known = _written.GetValueOrDefault(folder);
        if (ReferenceEquals(known.Delta, _delta))
            return;

        var file = Path.Combine(folder, FileName);
        try
        {
            if (known.Summary is null && await RunAsync(gate, () => Read(folder)) is { } earlier)
                await ReapplyAsync(earlier);

            var (summary, delta) = (_summary!, _delta!);
            _written[folder] = await RunAsync(gate, () =>
            {
                if (summary.Ids.IsEmpty && summary.Shares.IsEmpty && !File.Exists(file))
                    return (summary, delta);
                gate?.Disk.CheckLabel();
                StableStorage.CreateFolder(folder);
                if (!ReferenceEquals(known.Summary, summary) || !File.Exists(file))
                    StableStorage.WriteFile(file, summary.Encode());
                if (!delta.Ids.IsEmpty || !delta.Shares.IsEmpty)
                    StableStorage.WriteFile(Path.Combine(folder, DeltaFileName), delta.Encode());
                return (summary, delta);
            });
        }
        catch (Exception e)
            when (e is IOException or UnauthorizedAccessException or AskTimeoutException or TimeoutException)
        {
            _log.Debug("{0} was not updated, will try again: {1}", file, ErrorText.Of(e));
        }
    }

    /// <summary>A delta that an earlier summary has left behind does not apply to a later one.</summary>
    private static AccountSummary? Read(string folder) =>
        AccountSummary.Decode(ReadFile(folder, FileName)) is { } summary
            ? AccountSummaryDelta.Decode(ReadFile(folder, DeltaFileName))?.ApplyTo(summary) ?? summary
            : null;

    private static byte[] ReadFile(string folder, string name) =>
        Path.Combine(folder, name) is var file && File.Exists(file) ? File.ReadAllBytes(file) : [];

    private async Task ReapplyAsync(AccountSummary earlier)
    {
        var cluster = _cluster;
        InstanceState state;
        do
        {
            var change = new InstanceProtocol.Change(_ops.Next(), now => earlier.ReapplyTo(now, cluster));
            if (await _instance.Ask<InstanceProtocol.IReply>(change, Timeout) is not InstanceProtocol.Changed changed)
                throw new IOException("the metadata store does not respond");
            state = changed.State;
        } while (!earlier.ReapplyTo(state, cluster).Values.IsEmpty);

        if (state.Version < _state.Version || state.Changes == _delta!.Changes)
            return;
        _state = state;
        Summarize();
    }

    private sealed record Poll;
}
