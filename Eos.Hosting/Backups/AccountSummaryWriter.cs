using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Remoting;

namespace Eos.Host;

/// <summary>
/// Keeps an <see cref="AccountSummary"/> in the node's data folder and on each of its data disks. Before it first
/// replaces a summary, it applies it if a restore has undone its changes, since a disk may appear after the start.
/// </summary>
internal sealed class AccountSummaryWriter : ReceiveActor, IWithTimers
{
    public const string Name = "account-summary";

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5),
        Timeout = TimeSpan.FromSeconds(30);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly IActorRef _instance;
    private readonly string _cluster = Context.System.Settings.Config.GetString("eos.qdb.cluster");
    private readonly string _dataFolder;
    private readonly NodeDisks? _disks;
    private readonly RevocationRecovery _recovery;

    /// <summary>The summary and the delta that each folder is known to have.</summary>
    private readonly Dictionary<string, (AccountSummary Summary, AccountSummaryDelta Delta)> _written = [];

    /// <summary>The senders of <see cref="Store"/>, with the change that each waits for.</summary>
    private readonly List<(IActorRef Asker, ulong Changes)> _waiting = [];
    private InstanceState _state = InstanceState.Empty;
    private AccountSummary? _summary;
    private AccountSummaryDelta? _delta;
    private bool _isOutdated;

    /// <summary>The digests of the signing keys, and the configuration version for which they were read.</summary>
    private (ImmutableArray<string> Digests, ulong Version) _signingKeys;

    /// <param name="disks">Null if the node does not have the fst role.</param>
    public AccountSummaryWriter(IActorRef instance, string dataFolder, NodeDisks? disks, CapabilityKeys signingKeys)
    {
        _recovery = RevocationRecovery.Of(Context.System);
        _signingKeys = (Entitlements.Of(signingKeys), 0);
        _instance = instance;
        _dataFolder = dataFolder;
        _disks = disks;
        Receive<InstanceProtocol.Published>(Follow);
        Receive<Store>(store =>
        {
            _waiting.Add((Sender, store.Changes));
            if (store.Changes > _state.Changes)
                _instance.Tell(new InstanceProtocol.Wake(ulong.MaxValue), Self);
            else
                Self.Tell(new Poll());
        });
        ReceiveAsync<Poll>(_ => PollAsync());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private bool LacksDigestKey => _state.Format >= Levels.SafeDefaultsFormat && DigestKey.In(_state) is null;

    public static Props Props(IActorRef instance, string dataFolder, NodeDisks? disks, CapabilityKeys signingKeys) =>
        Akka.Actor.Props.Create(() => new AccountSummaryWriter(instance, dataFolder, disks, signingKeys));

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
        if (_waiting.Count > 0 || LacksDigestKey)
            Self.Tell(new Poll());
        if (_isOutdated)
            return;

        var isSmall = !published.Edits.IsEmpty && published.Edits.All(AccountSummaryDelta.CanRecord);
        var delta = isSmall ? _delta?.With(published.Edits, _state, _summary!) : null;
        if (delta is not null && ReferenceEquals(delta, _delta))
            return;
        _delta = delta;
        _isOutdated = delta is null || delta.IsTooLargeFor(_summary!);
        Self.Tell(new Poll()); // Changes that arrive during a write share the next one.
    }

    private void Summarize()
    {
        _summary = AccountSummary.Of(_state, _cluster, SystemClock.Instance.Now, _signingKeys.Digests);
        _delta = AccountSummaryDelta.EmptyFor(_summary);
        _isOutdated = false;
    }

    /// <summary>Writes first, so that a revocation reaches the disks even if the store has just failed.</summary>
    private async Task PollAsync()
    {
        await WriteAllAsync();
        if (_signingKeys.Version != _state.Version)
            await ReadKeysAsync();
        if (_isOutdated)
            await WriteAllAsync();
        if (LacksDigestKey)
            return;

        var isStored =
            _signingKeys.Version == _state.Version
            && _written.Values.Any(folder => ReferenceEquals(folder.Delta, _delta));
        foreach (var (asker, _) in _waiting.Where(one => one.Changes <= _state.Changes))
            asker.Tell(isStored);
        _waiting.RemoveAll(one => one.Changes <= _state.Changes);
    }

    private async Task ReadKeysAsync()
    {
        try
        {
            if (LacksDigestKey)
            {
                await _recovery.AddDigestKeyAsync();
                _instance.Tell(new InstanceProtocol.Wake(ulong.MaxValue), Self);
            }

            var digests = Entitlements.Of(await _recovery.ReadSigningKeysAsync());
            _isOutdated = !digests.SequenceEqual(_signingKeys.Digests);
            _signingKeys = (digests, _state.Version);
        }
        catch (EosException e)
        {
            _log.Debug("the signing keys were not read, will try again: {0}", e.Message);
        }
    }

    private async Task WriteAllAsync()
    {
        if (_isOutdated)
            Summarize();
        if (_summary is null)
            return;

        List<Task> writes = [];
        foreach (var gate in (_disks?.Writable ?? []).Prepend<IFilesystemGate?>(null))
        {
            var folder = gate is null ? _dataFolder : Path.Combine(gate.Disk.Root, DiskBackups.FolderName);
            writes.Add(WriteAsync(folder, gate));

            // The first write to a folder may run the recovery, which is not safe for concurrent use.
            if (!_written.ContainsKey(folder))
                await writes[^1];
        }

        await Task.WhenAll(writes);
    }

    /// <summary>Runs a blocking call on a data disk, or without one in the data folder.</summary>
    private static Task<T> RunAsync<T>(IFilesystemGate? gate, Func<T> call) =>
        gate?.Meter.Scheduler.For(IoClass.Client).Start(call).WaitAsync(Timeout) ?? Task.Run(call);

    private async Task WriteAsync(string folder, IFilesystemGate? gate)
    {
        var known = _written.GetValueOrDefault(folder);
        if (ReferenceEquals(known.Delta, _delta))
            return;

        try
        {
            if (
                known.Summary is null
                && await RunAsync(gate, () => AccountSummaryFiles.Read(folder)) is { } earlier
                && _recovery.IsNeeded(_state, earlier)
            )
            {
                // The folder keeps its summary until this node has received the result.
                await _recovery.RunAsync([earlier], wasRestored: false);
                return;
            }

            var (summary, delta) = (_summary!, _delta!);
            _written[folder] = await RunAsync(gate, () =>
            {
                gate?.Disk.CheckLabel();
                AccountSummaryFiles.Write(folder, summary, delta, ReferenceEquals(known.Summary, summary));
                return (summary, delta);
            });
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or EosException or TimeoutException)
        {
            _log.Debug("the summary in {0} was not updated, will try again: {1}", folder, ErrorText.Of(e));
        }
    }

    /// <summary>Requests that the summary include a change. The reply is whether any folder has stored it.</summary>
    public sealed record Store(ulong Changes);

    private sealed record Poll;
}
