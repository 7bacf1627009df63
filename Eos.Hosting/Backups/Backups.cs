using Akka.Event;
using Eos.Admin;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Kv;
using Eos.Raft;
using Eos.Roster;
using static Eos.Admin.NodeAdminProtocol;
using AdminRecord = Eos.Gateway.GatewayProtocol.AdminRecord;

namespace Eos.Host;

/// <summary>Runs the backups of a metadata store member, both scheduled and requested by <c>eos backup</c>.</summary>
internal sealed class Backups(
    NodeRoster roster,
    BackupSettings settings,
    StateSettings state,
    KvEngine engine,
    DiskBackupWriter diskWriter,
    GroupRows rows,
    IClock clock,
    ILoggingAdapter log
)
{
    private const int MaxRecentJobs = 16;

    /// <summary>The names of the node's backup status rows, relative to its key.</summary>
    private const string FolderRow = "",
        DisksRow = "disks";

    /// <summary>The first interval of data disk backups, which then doubles. New instances change fast.</summary>
    private static readonly TimeSpan InitialDiskInterval = TimeSpan.FromMinutes(1);

    /// <summary>How often to check that the disk with the newest backup is still in service.</summary>
    private static readonly TimeSpan DiskCheckInterval = TimeSpan.FromSeconds(5);

    /// <summary>The max time to wait before responding to a command whose job is still running.</summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(10),
        CatchUpTimeout = TimeSpan.FromSeconds(30),
        PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly Queue<(string Id, Task<Answer> Result)> _jobs = [];
    private Task _lastJob = Task.CompletedTask;
    private Instant? _due;
    private Instant _dueOnDisks = clock.Now + Shorter(InitialDiskInterval, settings.Interval);

    private NodeInfo Self => roster.Self;

    private string Key => $"{BackupNote.Prefix}{Self.Address}/";

    /// <summary>Deletes the backup status rows of a removed node.</summary>
    public static Task DeleteStatusAsync(GroupRows rows, NodeInfo node) =>
        rows.ChangeAsync($"{BackupNote.Prefix}{node.Address}/", notes =>
            notes.SetItem(FolderRow, null).SetItem(DisksRow, null)
        );

    /// <summary>
    /// Runs <c>backup [FOLDER]</c> or <c>backup verify [FOLDER]</c>. While the job runs, the response has a
    /// <c>running</c> record, and the caller repeats the command with the same <c>job</c> option.
    /// </summary>
    public async Task<Answer> RunAsync(Order order)
    {
        var path = order.Argument(0).Length > 0 ? order.Argument(0) : settings.Folder;
        var job = EnqueueJob(
            order.Option("job"),
            path.Length == 0 && diskWriter.IsEnabled ? CreateDiskJob(order) : CreateFolderJob(path, order)
        );
        return await Task.WhenAny(job, Task.Delay(ResponseTimeout)) == job
            ? await job
            : new Answer(Self.Address, [AdminRecord.Empty.Add("running", Self.Address)], []);
    }

    /// <summary>Runs a backup to the configured directory if one is due.</summary>
    public async Task RunScheduledBackupAsync()
    {
        if (_due is null)
        {
            var interval = settings.IsScheduled ? (long)settings.Interval.TotalSeconds : 0;
            await UpdateStatusAsync(FolderRow, note => note with { Interval = interval });
            await UpdateStatusAsync(DisksRow, note => note with { Interval = (long)settings.Interval.TotalSeconds });
            _due = NewestScheduled() + settings.Interval;
        }
        if (!settings.IsScheduled || clock.Now < _due)
            return;
        try
        {
            await EnqueueJob("", () => MakeInFolderAsync(settings.Folder, settings.Keep));
            _due = clock.Now + settings.Interval;
        }
        catch (EosException failure)
        {
            log.Error("the backup failed: {0}", failure.Message);
            _due = clock.Now + Shorter(settings.Interval, MaxRetryDelay);
        }
    }

    /// <summary>Runs a backup to the data disks if one is due. These backups need no configuration.</summary>
    public async Task RunScheduledDiskBackupAsync()
    {
        var now = clock.Now;
        var isClockSetBack = _dueOnDisks > now + settings.Interval;
        if (settings.Interval == TimeSpan.Zero || (now < _dueOnDisks && !isClockSetBack) || !diskWriter.IsEnabled)
            return;

        var row = (await rows.ReadAsync(Key)).GetValueOrDefault(DisksRow);
        if (row is not null && BackupNote.Parse(row) is { Folder.Length: > 0 } last && last.Made <= now.Seconds)
        {
            var gap = Shorter(TimeSpan.FromSeconds(last.Gap), settings.Interval);
            var left = Instant.Epoch + TimeSpan.FromSeconds(last.Made) + gap - now;
            _dueOnDisks = now + Shorter(left, DiskCheckInterval);
            if (left > TimeSpan.Zero && !diskWriter.IsAtRisk(last))
                return;
        }

        try
        {
            await EnqueueJob("", MakeOnDisksAsync);
        }
        catch (EosException failure)
        {
            log.Warning("the backup on the data disks failed: {0}", failure.Message);
            _dueOnDisks = clock.Now + Shorter(settings.Interval, MaxRetryDelay);
        }
    }

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private Func<Task<Answer>> CreateFolderJob(string path, Order order)
    {
        if (!Path.IsPathFullyQualified(path))
            throw new EosException(
                Errno.Invalid,
                $"specify an absolute folder path, or set eos.backup.folder on {Self.Name}"
            );
        var keep = settings.Keep;
        if (order.Options.ContainsKey("keep") && !(int.TryParse(order.Option("keep"), out keep) && keep > 0))
            throw new EosException(Errno.Invalid, "--keep must be a number of at least 1");

        if (order.Verb != "verify")
            return () => MakeInFolderAsync(path, keep);
        var folder = new BackupFolder(path, Self.Name, state);
        return () => Task.FromResult(Verify(folder.List().Select(backup => backup.Folder), path));
    }

    private Func<Task<Answer>> CreateDiskJob(Order order)
    {
        if (order.Options.ContainsKey("keep"))
            throw new EosException(Errno.Invalid, "--keep needs a folder: the data disks keep the last two backups");
        if (order.Verb == "verify")
            return () => Task.FromResult(Verify(diskWriter.ListLocal(), DiskBackups.FolderName));
        return async () =>
        {
            var answer = await MakeOnDisksAsync();

            // The node has no backup folder, so a failure there came from an earlier command, which this one replaces.
            await UpdateStatusAsync(FolderRow, note => note with { Trouble = "" });
            return answer;
        };
    }

    private Instant NewestScheduled()
    {
        try
        {
            var made = settings.IsScheduled ? new BackupFolder(settings.Folder, Self.Name, state).List() : [];
            return made.Select(backup => backup.Made).Where(time => time <= clock.Now).DefaultIfEmpty().Max();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return Instant.Epoch; // This makes a backup due, which reports the error.
        }
    }

    /// <summary>Queues a job after all earlier jobs, or returns the existing job with this id.</summary>
    private Task<Answer> EnqueueJob(string id, Func<Task<Answer>> work)
    {
        lock (_lock)
        {
            if (id.Length > 0 && _jobs.FirstOrDefault(job => job.Id == id).Result is { } known)
                return known;
            var result = _lastJob.ContinueWith(_ => work(), TaskScheduler.Default).Unwrap();
            _lastJob = result;
            _jobs.Enqueue((id, result));
            if (_jobs.Count > MaxRecentJobs)
                _jobs.Dequeue();
            return result;
        }
    }

    private Task<Answer> MakeInFolderAsync(string path, int keep) => MakeAsync(FolderRow, async now =>
        {
            if (roster.RequiresEncryption && !roster.Encryption.Probe.Detect(path).MayBeEncrypted())
                throw new IOException(
                    $"the instance requires encryption, but {path} is not encrypted: {EncryptionProbe.Advice}"
                );
            var (made, verdict) = await new BackupFolder(path, Self.Name, state).MakeAsync(engine, now, keep);
            await UpdateStatusAsync(FolderRow, note => note with { Folder = made, Made = now.Seconds, Trouble = "" });
            return new CompletedBackup(Self.Name, made, verdict);
        });

    private Task<Answer> MakeOnDisksAsync() => MakeAsync(DisksRow, async now =>
        {
            var made = await diskWriter.MakeAsync(now);
            var interval = (long)settings.Interval.TotalSeconds;
            await UpdateStatusAsync(DisksRow, note => new BackupNote(made.Node, made.Folder, now.Seconds, "", interval)
            {
                Gap = Math.Clamp(2 * note.Gap, 1, Math.Max(1, interval)),
            });
            _dueOnDisks = now;
            return made;
        });

    private async Task<Answer> MakeAsync(string kind, Func<Instant, Task<CompletedBackup>> make)
    {
        var now = clock.Now;
        try
        {
            await CatchUpAsync();
            var made = await make(now);
            var verdict = made.Verdict;
            log.Info("backed up the metadata to {0} on {1}", made.Folder, made.Node);
            return new Answer(
                Self.Address,
                [RecordOf(made)],
                [
                    $"success: {made.Folder} on {made.Node} is verified: {verdict.Rows} rows, as after entry {verdict.At.Position.Index}",
                ]
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            await UpdateStatusAsync(kind, note => note with { Trouble = PlainText.OneLine(ErrorText.Of(e)) });
            throw new EosException(e is IOException ? Errno.InputOutput : Errno.AccessDenied, ErrorText.Of(e));
        }
    }

    /// <summary>Writes a log entry and waits until this member has it, and thus every acknowledged change.</summary>
    private async Task CatchUpAsync()
    {
        var written = await rows.NextVersionAsync();
        using var timer = new PeriodicTimer(PollInterval);
        for (var waited = TimeSpan.Zero; await OwnVersionAsync() < written; waited += PollInterval)
        {
            if (waited > CatchUpTimeout)
                throw new IOException("this node's member lags behind the metadata store: see 'eos qdb ls'");
            await timer.WaitForNextTickAsync();
        }
    }

    private Task<ulong> OwnVersionAsync()
    {
        var version = new TaskCompletionSource<ulong>(TaskCreationOptions.RunContinuationsAsynchronously);
        var reading = new KvReading(new SystemProtocol.ReadConfiguration(Key, null), fate =>
            version.SetResult((fate.Outcome as SystemProtocol.ConfigurationRead)?.Version ?? 0)
        );
        engine.Read(LogIndex.None, TimeSpan.Zero, [reading], static () => true, static _ => { });
        return version.Task;
    }

    private Answer Verify(IEnumerable<string> backups, string path)
    {
        var lines = new List<string>();
        var records = new List<AdminRecord>();
        foreach (var backup in backups)
        {
            try
            {
                records.Add(RecordOf(new CompletedBackup(Self.Name, backup, BackupFolder.Verify(backup, state))));
                lines.Add($"{backup} is good");
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                lines.Add($"error: {PlainText.OneLine(ErrorText.Of(e))}");
            }
        }
        return lines.Count > 0
            ? new Answer(Self.Address, [.. records], [.. lines])
            : throw new EosException(Errno.NoEntry, $"{path} on {Self.Name} contains no backup of that node");
    }

    private static AdminRecord RecordOf(CompletedBackup backup) =>
        AdminRecord
            .Empty.Add("node", backup.Node)
            .Add("folder", backup.Folder)
            .Add("rows", (ulong)backup.Verdict.Rows)
            .Add("entry", backup.Verdict.At.Position.Index.Value)
            .Add("digest", backup.Verdict.Digest);

    /// <summary>Updates a backup status row. The row is deleted if it records neither a backup nor a failure.</summary>
    private Task UpdateStatusAsync(string kind, Func<BackupNote, BackupNote> change) => rows.ChangeAsync(Key, notes =>
        {
            var after = change(
                notes.GetValueOrDefault(kind) is { } text ? BackupNote.Parse(text) : InitialStatus(kind)
            );
            return notes.SetItem(kind, after is { Folder: "", Trouble: "" } ? null : after.ToRow());
        });

    private BackupNote InitialStatus(string kind)
    {
        var interval = (long)settings.Interval.TotalSeconds;
        return kind == DisksRow
            ? new BackupNote(Self.Name, "", clock.Now.Seconds, "", interval)
            {
                Gap = (long)InitialDiskInterval.TotalSeconds / 2,
            }
            : new BackupNote(Self.Name, "", 0, "", settings.IsScheduled ? interval : 0);
    }
}
