using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Tests.Support.Files;

/// <summary>One run of a job.</summary>
/// <param name="Places">The job's view of the filesystems.</param>
internal sealed record SimJob(string Service, Instant Begun, LocationEvaluator Places)
{
    /// <summary>The filesystems on which a copy was found bad, even if only one read failed.</summary>
    public HashSet<FsId> FoundBad { get; } = [];

    public bool IsDead(FsId fs) => Places.PresenceOf(fs) == Presence.Dead;
}

/// <summary>Checks each change that a directory makes for a job against the disks' contents at that moment.</summary>
internal sealed class ServiceAudit
{
    /// <summary>The min age of a file that LRU removes.</summary>
    public static readonly TimeSpan ExpiryAge = TimeSpan.FromSeconds(3);

    private readonly SimServers _world;
    private readonly FileModel _model;
    private readonly Dictionary<OpId, SimJob> _commands = [];
    private readonly Dictionary<PlaceCondition, SimJob> _copies = new(ReferenceEqualityComparer.Instance);

    /// <summary>Keyed by value, because these conditions are serialized in capabilities.</summary>
    private readonly Dictionary<(FileId, FsId, PlaceCondition), SimJob> _rebuilds = [];
    private readonly Dictionary<OpId, SimJob> _fills = [];
    private readonly List<Request> _requests = [];

    /// <summary>The layout and locations that each request has produced.</summary>
    private readonly Dictionary<Request, Content> _fulfilled = [];
    private List<FileObservation> _before = [];

    public ServiceAudit(SimServers world, FileModel model)
    {
        _world = world;
        _model = model;
        world.Deciding += message => _before = JobOf(message) is null ? [] : [.. model.Files.Keys.Select(ObserveFile)];
        world.Decided += message =>
            _before.ForEach(file => CheckChange(JobOf(message)!, file, isFill: message is FstProtocol.WhoOwns));
    }

    /// <summary>The time at which a job last changed a file.</summary>
    public Instant LastChange { get; private set; }

    public void NoteCommand(SimJob job, OpId op) => _commands[op] = job;

    public void NoteOrder(SimJob job, ReplicaOrder order)
    {
        if (order.Condition is { } condition)
            _copies[condition] = job;
        if (order.Kind == OrderKind.Fill)
            _fills[SignedCapability.Peek(order.Capability)!.Fill!.Id] = job;
        foreach (var text in order.Kind == OrderKind.Rebuild ? order.Target.Split('\n') : [])
        {
            var target = SignedCapability.Peek(text)!;
            _rebuilds[(order.File, target.Places[0].Fs, target.Rebuilt!.Condition)] = job;
        }
        foreach (var (name, file) in _model.Files.Where(file => file.Value.Id == order.File))
            file.IsBeingVerified = _model.HasSurplus(name) && (file.IsBeingVerified || order.Kind == OrderKind.Verify);
    }

    /// <summary>Records that an administrator has queued a job.</summary>
    public void NoteRequest(string service, FileId file) => _requests.Add(new Request(service, file, _world.Eos.Now));

    /// <summary>Asserts that no file is located on a filesystem that a drain has marked empty.</summary>
    public void CheckDrained()
    {
        var filesystems = _world.Eos.View.Filesystems;
        foreach (var name in _model.Files.Keys)
        foreach (var fs in _model.Find(name)!.Content.Locations)
            Assert.True(
                filesystems[fs].Configured.Status != FstProtocol.ConfigStatus.Empty,
                $"filesystem {fs} is called empty, and has {name}"
            );
    }

    private static bool IsSame(Content one, Content other) =>
        one.Layout == other.Layout && one.Locations.SequenceEqual(other.Locations);

    private SimJob? JobOf(IForDirectory message) =>
        message switch
        {
            FstProtocol.AttachReplica { Condition: { } ofOrder } copy => _copies.GetValueOrDefault(ofOrder)
                ?? _rebuilds.GetValueOrDefault((copy.Replica.File, copy.Fs, ofOrder)), // A gateway orders copies too.
            FstProtocol.CommitFile commit => _commands.GetValueOrDefault(commit.Open.Op),
            FstProtocol.WhoOwns { CompletedFill: { } fill } => _fills.GetValueOrDefault(fill),
            DirectoryProtocol.ICommand command => _commands.GetValueOrDefault(command.Call.Op),
            _ => null,
        };

    private FileObservation ObserveFile(string name) =>
        new(name, _model.Find(name)!, _model.CountGoodCopies(name), _model.IsBeingWritten(name));

    private void CheckChange(SimJob job, FileObservation before, bool isFill)
    {
        var now = _model.Find(before.Name);
        if (now?.Open == before.Record.Open && IsSame(now.Content, before.Record.Content))
            return;

        LastChange = _world.Eos.Now;
        if (now is null)
        {
            _world.NoteWork($"{job.Service} removes", before.Name);
            CheckRemoval(job, before);
            return;
        }

        var change = ChangeOf(before.Record, now);
        _world.NoteWork($"{job.Service} {change}", $"{before.Name}, on {string.Join(',', now.Content.Locations)}");
        CheckCopies(job, before, now);
        // A job also completes the fills that others have started.
        if (!isFill)
            CheckOnce(job, before, now.Content);
    }

    private static string ChangeOf(FileRecord before, FileRecord now) =>
        (now.Content.Locations.Length - before.Content.Locations.Length) switch
        {
            _ when now.Open != before.Open => "converts",
            < 0 => "drops",
            0 => "moves",
            _ => "copies",
        };

    private void CheckRemoval(SimJob job, FileObservation before)
    {
        var written = _model.Files[before.Name].Written;
        Assert.True(job.Service == "lru", $"{job.Service} removes {before.Name}");
        Assert.False(
            before.IsBeingWritten || _world.Eos.Now - written <= ExpiryAge,
            $"the removal of {before.Name} undoes a write"
        );
        _model.Expire(before.Name, [.. before.Record.Content.Locations.Where(fs => !job.IsDead(fs))], job.Begun);
    }

    /// <summary>Asserts that enough good copies remain. Replacing an unreadable stripe may duplicate one.</summary>
    private void CheckCopies(SimJob job, FileObservation before, FileRecord now)
    {
        var wanted = now.Content.Layout.Stripes;
        var given = before.Record.Content.Locations.Except(now.Content.Locations).ToList();
        var isMove = now.Content.Locations.Length == before.Record.Content.Locations.Length;
        var isUnknown =
            isMove && now.Content.Layout.IsCoded && given.Exists(fs => job.IsDead(fs) || job.FoundBad.Contains(fs));
        var unknown = isUnknown ? 1 : 0;
        var least = now.Open == before.Record.Open ? Math.Min(before.Good, wanted) - unknown : wanted;
        var added = now.Content.Locations.Except(before.Record.Content.Locations);
        var good = _model.CountGoodCopies(before.Name) + added.Count(fs => IsHidden(fs, now));
        Assert.True(good >= least, $"{job.Service} leaves {before.Name} with {good} good copies of {least}");
    }

    /// <summary>Checks whether an unregistered stripe of the same version still hides a new stripe.</summary>
    private bool IsHidden(FsId fs, FileRecord file)
    {
        IDisk disk = _world[fs].Inspector;
        return file.Content.Layout.IsCoded
            && disk.IsUnsettled(file.Id, file.Open)
            && disk.FindRecord(file.Id)?.Open == file.Open;
    }

    /// <summary>Asserts that a request takes effect again only if something else has undone it.</summary>
    private void CheckOnce(SimJob job, FileObservation before, Content now)
    {
        var earlier = before.Record.Content;
        var request = _requests.FindLast(asked =>
            asked.Service == job.Service && asked.File == before.Record.Id && asked.At <= job.Begun
        );
        var isRepeated = request is not null && _fulfilled.TryGetValue(request, out var left) && IsSame(left, earlier);
        var isSurplus =
            job.Service != RunnerProtocol.Clone
            && now.Locations.Length > Math.Max(earlier.Locations.Length, now.Layout.Stripes);
        Assert.False(isRepeated || isSurplus, $"a job of {job.Service} has its effect on {before.Name} twice");
        if (request is not null)
            _fulfilled[request] = now;
    }

    private sealed record Request(string Service, FileId File, Instant At);

    private sealed record FileObservation(string Name, FileRecord Record, int Good, bool IsBeingWritten);
}
