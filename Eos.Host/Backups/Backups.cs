using Akka.Event;
using Eos.Admin;
using Eos.Kernel;
using Eos.Kv;
using Eos.Raft;
using Eos.Roster;
using static Eos.Admin.NodeAdminProtocol;
using AdminRecord = Eos.Gateway.GatewayProtocol.AdminRecord;

namespace Eos.Host;

/// <summary>The backups of a node that has a member of the group: by its schedule, and by `eos backup`.</summary>
internal sealed class Backups(
    NodeCard self,
    BackupSettings settings,
    StateSettings state,
    KvEngine engine,
    GroupRows rows,
    IClock clock,
    ILoggingAdapter log
)
{
    private const int JobsRemembered = 16;

    /// <summary>An order is answered after this time, also if its job goes on.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan LongestPauseAfterFailure = TimeSpan.FromMinutes(10),
        CatchUpPatience = TimeSpan.FromSeconds(30),
        Look = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly Queue<(string Id, Task<Answer> Result)> _jobs = [];
    private Task _last = Task.CompletedTask;
    private Instant? _due;

    private string Key => $"{BackupNote.Prefix}{self.Place}/";

    /// <summary>Forgets the backups of a node that is gone.</summary>
    public static Task ForgetAsync(GroupRows rows, NodeCard node) =>
        rows.SetAsync($"{BackupNote.Prefix}{node.Place}/", null);

    /// <summary>
    /// `backup [FOLDER]` and `backup verify [FOLDER]`. While the job runs, the answer is a record with `running`, and
    /// the order is repeated with the same option `job`.
    /// </summary>
    public async Task<Answer> RunAsync(Order order)
    {
        var path = order.Word(0).Length > 0 ? order.Word(0) : settings.Folder;
        if (!Path.IsPathFullyQualified(path))
            throw new EosException(Errno.Invalid, $"name an absolute folder, or set eos.backup.folder on {self.Name}");
        var keep = settings.Keep;
        if (order.Options.ContainsKey("keep") && !(int.TryParse(order.Option("keep"), out keep) && keep > 0))
            throw new EosException(Errno.Invalid, "--keep is a number from 1");
        var folder = new BackupFolder(path, self.Name, state);
        var job = Begin(order.Option("job"), () =>
            order.Verb == "verify" ? Task.FromResult(Verify(folder, path)) : MakeAsync(folder, keep)
        );
        return await Task.WhenAny(job, Task.Delay(Patience)) == job
            ? await job
            : new Answer(self.Place, [AdminRecord.Empty.Add("running", self.Place)], []);
    }

    /// <summary>Begins a backup if the schedule has one due.</summary>
    public async Task KeepScheduleAsync()
    {
        if (_due is null)
        {
            var interval = settings.IsScheduled ? (long)settings.Interval.TotalSeconds : 0;
            await NoteAsync(note => note with { Interval = interval });
            _due = NewestScheduled() + settings.Interval;
        }
        if (!settings.IsScheduled || clock.Now < _due)
            return;
        try
        {
            await Begin("", () => MakeAsync(new BackupFolder(settings.Folder, self.Name, state), settings.Keep));
            _due = clock.Now + settings.Interval;
        }
        catch (EosException failure)
        {
            log.Error("the backup has failed: {0}", failure.Message);
            _due =
                clock.Now
                + (settings.Interval < LongestPauseAfterFailure ? settings.Interval : LongestPauseAfterFailure);
        }
    }

    private Instant NewestScheduled()
    {
        try
        {
            var made = settings.IsScheduled ? new BackupFolder(settings.Folder, self.Name, state).List() : [];
            return made.Select(backup => backup.Made).Where(time => time <= clock.Now).DefaultIfEmpty().Max();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return Instant.Epoch; // the backup that is due then tells of it
        }
    }

    /// <summary>Jobs run one after the other.</summary>
    private Task<Answer> Begin(string id, Func<Task<Answer>> work)
    {
        lock (_lock)
        {
            if (id.Length > 0 && _jobs.FirstOrDefault(job => job.Id == id).Result is { } known)
                return known;
            var result = _last.ContinueWith(_ => work(), TaskScheduler.Default).Unwrap();
            _last = result;
            _jobs.Enqueue((id, result));
            if (_jobs.Count > JobsRemembered)
                _jobs.Dequeue();
            return result;
        }
    }

    private async Task<Answer> MakeAsync(BackupFolder folder, int keep)
    {
        var now = clock.Now;
        try
        {
            await CatchUpAsync();
            var (made, verdict) = await folder.MakeAsync(engine, now, keep);
            await NoteAsync(note => note with { Folder = made, Made = now.Seconds, Trouble = "" });
            log.Info("the metadata are backed up in {0}", made);
            return new Answer(
                self.Place,
                [RecordOf(made, verdict)],
                [
                    $"success: {made} on {self.Name} is verified: {verdict.Rows} rows, as after entry {verdict.At.Position.Index}",
                ]
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            await NoteAsync(note => note with { Trouble = PlainText.OneLine(e.Message) });
            throw new EosException(e is IOException ? Errno.InputOutput : Errno.AccessDenied, e.Message);
        }
    }

    /// <summary>A follower has all that the group has acknowledged when it has an entry that is written now.</summary>
    private async Task CatchUpAsync()
    {
        var written = await rows.NextVersionAsync();
        using var timer = new PeriodicTimer(Look);
        for (var waited = TimeSpan.Zero; await OwnVersionAsync() < written; waited += Look)
        {
            if (waited > CatchUpPatience)
                throw new IOException("its member lags behind the metadata store: see 'eos qdb ls'");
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

    private Answer Verify(BackupFolder folder, string path)
    {
        var lines = new List<string>();
        var records = new List<AdminRecord>();
        foreach (var (backup, _) in folder.List())
        {
            try
            {
                records.Add(RecordOf(backup, folder.Verify(backup)));
                lines.Add($"{backup} is good");
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                lines.Add($"error: {PlainText.OneLine(e.Message)}");
            }
        }
        return lines.Count > 0
            ? new Answer(self.Place, [.. records], [.. lines])
            : throw new EosException(Errno.NoEntry, $"{path} on {self.Name} has no backup of that node");
    }

    private AdminRecord RecordOf(string folder, StateVerdict verdict) =>
        AdminRecord
            .Empty.Add("node", self.Name)
            .Add("folder", folder)
            .Add("rows", (ulong)verdict.Rows)
            .Add("entry", verdict.At.Position.Index.Value)
            .Add("digest", verdict.Digest);

    /// <summary>A node that has neither a backup nor a failure has no row.</summary>
    private Task NoteAsync(Func<BackupNote, BackupNote> change) => rows.ChangeAsync(Key, row =>
        {
            var before = row.GetValueOrDefault("") is { } text
                ? BackupNote.Parse(text)
                : new BackupNote(self.Name, "", 0, "", settings.IsScheduled ? (long)settings.Interval.TotalSeconds : 0);
            var after = change(before);
            return row.SetItem("", after is { Folder: "", Trouble: "" } ? null : after.ToRow());
        });
}
