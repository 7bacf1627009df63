using System.Collections.Frozen;
using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Returns the files in an id range that are located on a filesystem.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public delegate Task<IReadOnlySet<FileId>> ListFiles(FileId first, FileId last);

/// <summary>
/// Scans a disk in the background for data left by earlier runs. It is a child of the filesystem actor, and stops when
/// all findings are resolved.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SweepActor : ReceiveActor, IWithTimers
{
    private static readonly FrozenSet<FileId> NoFiles = FrozenSet<FileId>.Empty;

    private readonly DiskJobQueue _queue = new();
    private readonly IDisk _disk;
    private readonly ICanTell _directories;
    private readonly Guid _session;
    private readonly TimeSpan _tickInterval;
    private SweepState _state = SweepState.Empty;
    private IEnumerator<FoundFolder?>? _steps;
    private FoundFolder? _found;
    private int _jobs;
    private bool _isDone;

    /// <param name="find">Looks up a file's current directory in the index. Null if there is no index.</param>
    /// <param name="list">Lists the indexed files of this filesystem in an id range. Null if there is no index.</param>
    /// <param name="session">
    /// The filesystem actor's session id. The sweep inverts its bits to get distinct operation ids.
    /// </param>
    public SweepActor(
        IDisk disk,
        ICanTell directories,
        FsId fs,
        Guid session,
        IClock clock,
        SweepSettings settings,
        Func<FileId, Task<DirectoryId?>>? find,
        ListFiles? list
    )
    {
        _disk = disk;
        _directories = directories;
        _session = InvertBits(session);
        _tickInterval = settings.RetryInterval;
        Receive<SweepEffect.ReadFolder>(more => Perform(more));
        Receive<FolderRead>(x =>
        {
            if (x.Refusal is { } refusal)
                Context.GetLogger().Error("sweep of filesystem {0} ended early: {1}", fs, refusal.Text);
            _found = x.Folder;
            if (_found is null)
                Take(SweepRules.OnFolder(_state, null, NoFiles, settings));
            else
                Context.Parent.Tell(SweepJob.AskIdle(_found));
        });
        Receive<FilesystemProtocol.Idle>(x =>
        {
            if (_found is null)
                return;
            _found = SweepJob.OnlyIdle(_found, x);
            if (list is null || _found.Kept.Count == 0)
                Take(SweepRules.OnFolder(_state, _found, NoFiles, settings));
            else
                List(list, _found.Kept);
        });
        Receive<Listed>(x => Take(SweepRules.OnFolder(_state, _found, x.Files, settings)));
        Receive<NotListed>(x =>
        {
            Context
                .GetLogger()
                .Warning("sweep of filesystem {0}: could not list its files from the index; retrying: {1}", fs, x.Why);
            Timers.StartSingleTimer("list", new ListAgain(), settings.RetryInterval);
        });
        Receive<ListAgain>(_ => List(list!, _found!.Kept));
        Receive<FstProtocol.Owned>(x =>
        {
            var unsure = SweepRules.Unsure(_state, x);
            if (unsure.IsEmpty || find is null)
                Take(SweepRules.OnOwned(_state, x, fs, _session, FrozenDictionary<FileId, DirectoryId>.Empty));
            else
                FindAsync(find, unsure)
                    .PipeTo(
                        Self,
                        success: found => new Located(x, found),
                        failure: cause => new NotLocated(cause.Message)
                    );
        });
        Receive<Located>(x => Take(SweepRules.OnOwned(_state, x.Answer, fs, _session, x.Found)));
        Receive<NotLocated>(x =>
            Context
                .GetLogger()
                .Warning("sweep of filesystem {0}: could not look up files in the index; retrying: {1}", fs, x.Why)
        ); // The query is retried.
        Receive<Tick>(_ => Take(SweepRules.OnTick(_state, fs, clock.Now, settings)));
        Receive<SweepEffect>(_ => JobEnded());
        Receive<Refusal>(refusal =>
        {
            Context.GetLogger().Warning("sweep of filesystem {0}: {1}", fs, refusal.Text);
            JobEnded();
        });
        Receive<Unclaimed>(x =>
        {
            if (x.Text is not null)
                Context.GetLogger().Warning("{0}", x.Text);
            JobEnded();
        });
        Receive<FstProtocol.Noted>(_ => { });
        Receive<Status.Failure>(failure =>
            throw new InvalidOperationException("a disk job failed with an unexpected exception", failure.Cause)
        );
        void Take((SweepState State, ImmutableArray<SweepEffect> Effects) step)
        {
            (_state, var effects) = step;
            (_state, var more) = SweepRules.GoOn(_state, fs, _session, clock.Now, settings);
            foreach (var effect in effects.AddRange(more))
                Perform(effect);
        }
    }

    public ITimerScheduler Timers { get; set; } = null!;

    internal DiskLane Lane { get; init; } = new FilesystemMeter().Scheduler.For(IoClass.Background);

    public static Props Props(
        IDisk disk,
        ICanTell directories,
        FsId fs,
        Guid session,
        IClock clock,
        SweepSettings settings,
        Func<FileId, Task<DirectoryId?>>? find,
        ListFiles? list
    ) => Akka.Actor.Props.Create(() => new SweepActor(disk, directories, fs, session, clock, settings, find, list));

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer("tick", new Tick(), _tickInterval);
        Self.Tell(new Tick());
    }

    protected override void PostStop() => _steps?.Dispose();

    /// <summary>Reads a few records, since a whole folder would keep the disk from its clients for minutes.</summary>
    private object ReadStep()
    {
        _steps ??= _disk.SurveyInSteps().GetEnumerator();
        if (!_steps.MoveNext())
            return new FolderRead(null, null);
        return _steps.Current is { } folder ? new FolderRead(folder, null) : new SweepEffect.ReadFolder();
    }

    private void List(ListFiles list, IReadOnlyList<ReplicaRecord> kept) =>
        list(kept.Min(r => r.File), kept.Max(r => r.File))
            .PipeTo(Self, success: files => new Listed(files), failure: cause => new NotListed(cause.Message));

    private void Perform(SweepEffect effect)
    {
        switch (effect)
        {
            case SweepEffect.ReadFolder:
                _queue.Run(Lane, () => ReadStep(), refusal => new FolderRead(null, refusal)).PipeTo(Self);
                break;
            case SweepEffect.Delete x:
                Context.Parent.Tell(x.Found);
                break;
            case SweepEffect.Discard x:
                Context.Parent.Tell(new FilesystemProtocol.Leftovers(x.Opens));
                break;
            case SweepEffect.Ask x:
                _directories.Tell(x.Question, Self);
                break;
            case SweepEffect.Abandon x:
                _directories.Tell(x.Open, Self);
                break;
            case SweepEffect.Tell x:
                Context.GetLogger().Info("sweep done: {0}", x.Message.Counts);
                var state = _state;
                _jobs++;
                _queue
                    .Run(Lane, () => new Unclaimed(SweepJob.DescribeUnclaimed(state, _disk)), refusal => refusal)
                    .PipeTo(Self);
                Context.Parent.Tell(x.Message);
                break;
            case SweepEffect.Stop:
                _isDone = true;
                StopAfterJobs();
                break;
            default:
                _jobs++;
                _queue.Run(Lane, () => SweepJob.Run(effect, _disk), refusal => refusal).PipeTo(Self);
                break;
        }
    }

    private void JobEnded()
    {
        _jobs--;
        StopAfterJobs();
    }

    /// <summary>Stops the actor after the last job, so that no result is lost whatever their order.</summary>
    private void StopAfterJobs()
    {
        if (_isDone && _jobs == 0)
            Context.Stop(Self);
    }

    private static async Task<FrozenDictionary<FileId, DirectoryId>> FindAsync(
        Func<FileId, Task<DirectoryId?>> find,
        ImmutableArray<FileId> files
    )
    {
        var found = await Task.WhenAll(
                files.Select(async file => (File: file, Directory: await find(file).ConfigureAwait(false)))
            )
            .ConfigureAwait(false);
        return found.Where(f => f.Directory is not null).ToFrozenDictionary(f => f.File, f => f.Directory!.Value);
    }

    private static Guid InvertBits(Guid session)
    {
        var bytes = session.ToByteArray();
        for (var i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)~bytes[i];
        return new Guid(bytes);
    }

    private sealed record FolderRead(FoundFolder? Folder, Refusal? Refusal);

    private sealed record Located(FstProtocol.Owned Answer, FrozenDictionary<FileId, DirectoryId> Found);

    private sealed record NotLocated(string Why);

    private sealed record Listed(IReadOnlySet<FileId> Files);

    private sealed record NotListed(string Why);

    private sealed record Unclaimed(string? Text);

    private sealed record ListAgain;

    private sealed record Tick;
}
