using Akka.Actor;
using Akka.Event;
using Eos.Client;
using Eos.Gateway;
using Eos.Instance;
using Eos.Kernel;
using Eos.Traffic;

namespace Eos.Services;

/// <summary>The actor <c>/user/audit</c>, which writes the gateway's audit records to files every second.</summary>
internal sealed class AuditLog : ReceiveActor, IWithTimers
{
    public const string Name = "audit";

    /// <summary>The max number of records buffered during write errors. The rest are counted and dropped.</summary>
    private const int MaxWaiting = 1_000_000;
    private static readonly TimeSpan FlushInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PruneInterval = TimeSpan.FromHours(6);

    private readonly AuditSettings _settings;
    private readonly AuditFiles _files;
    private readonly Lazy<EosClient> _client;
    private readonly IClock _clock;
    private readonly List<AuditRecord> _waiting = [];

    /// <summary>The audit modes of the directories looked up since the last flush.</summary>
    private readonly Dictionary<string, Task<string>> _modes = [];
    private bool _isFailing;
    private long _lost;

    public AuditLog(AuditSettings settings, TrafficSettings files, IClock clock)
    {
        var system = Context.System;
        (_settings, _clock) = (settings, clock);
        _client = new(() => LocalRootClient.Connect(system, Name, typeof(AuditLog), clock));
        _files = new AuditFiles(Path.Combine(files.Folder, AuditFiles.Folder), settings.Rotation);
        Receive<AuditRecord>(
            _ => settings.Mode == AuditSettings.ByAttribute,
            record => ModeOfAsync(record).PipeTo(Self, success: mode => new ModeResolved(record, mode))
        );
        Receive<AuditRecord>(record => BufferRecord(record, settings.Mode));
        Receive<ModeResolved>(judged => BufferRecord(judged.Record, judged.Mode));
        Receive<Flush>(_ => Write());
        var deletion = DeletionGate.Of(Context.System);
        Receive<Prune>(_ => Attempt(() => files.Prune(AuditFiles.Folder, deletion.ExpiryTime(clock.Now))));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(nameof(Flush), new Flush(), FlushInterval);
        Timers.StartPeriodicTimer(nameof(Prune), new Prune(), 60 * FlushInterval, PruneInterval);
    }

    protected override void PostStop() => Write();

    private void BufferRecord(AuditRecord record, string mode)
    {
        if (!_settings.Records(record, mode))
            return;
        if (_waiting.Count < MaxWaiting)
            _waiting.Add(record);
        else
            _lost++;
    }

    /// <summary>Returns the audit mode of the parent directory or, for a listing, of the directory itself.</summary>
    private Task<string> ModeOfAsync(AuditRecord record)
    {
        var path = record.Path.TrimEnd('/');
        var directory =
            record.Operation == AuditRecord.List
                ? record.Path
                : path[..Math.Clamp(path.LastIndexOf('/'), 0, path.Length)];
        return _modes.TryGetValue(directory, out var asked) ? asked : _modes[directory] = AskAsync(_client.Value);

        // If the mode can't be read, modifications are still recorded.
        async Task<string> AskAsync(EosClient client)
        {
            try
            {
                return (await client.AttributesAsync(directory).ConfigureAwait(false)).GetValueOrDefault(
                    AuditSettings.Key,
                    "off"
                );
            }
            catch (EosException)
            {
                return "modifications";
            }
        }
    }

    private void Write()
    {
        _modes.Clear();
        if (_waiting.Count == 0 || !Attempt(() => _files.Append(_waiting, _clock.Now)))
            return;
        _waiting.Clear();
        if (_lost > 0)
            Context.GetLogger().Error("{0} audit records were dropped because the buffer was full", _lost);
        _lost = 0;
    }

    private bool Attempt(Action work)
    {
        try
        {
            work();
            _isFailing = false;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (!_isFailing)
                Context.GetLogger().Error("the audit files can't be written: {0}", failure.Message);
            _isFailing = true;
        }
        return !_isFailing;
    }

    private sealed record ModeResolved(AuditRecord Record, string Mode);

    private sealed record Flush;

    private sealed record Prune;
}
