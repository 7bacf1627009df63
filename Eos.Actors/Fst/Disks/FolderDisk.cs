using Eos.Kernel;
using static Eos.Fst.DiskFault;

namespace Eos.Fst;

/// <summary>Stores replicas in a folder of the operating system.</summary>
public sealed class FolderDisk : IDisk
{
    private readonly FolderLabel _label;
    private readonly InterruptedUploads _interrupted;

    public FolderDisk(string root)
    {
        Root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(root));
        Paths = new FolderPaths(Root);
        FreeSpace = new FreeSpace(this);
        Segments = new SegmentVolume(LocalVolume.Instance, Root, FreeSpace);
        Offers = new DraftOffers(this);
        Reader = new FolderReader(this, Paths);
        Writer = new FolderWriter(this, Paths);
        Updates = new FolderUpdates(this, Paths);
        PatchJournals = new FolderPatchJournals(this, Paths);
        DeferredMerges = new DeferredMerges(this);
        Fills = new FolderFills(this);
        Listing = new FolderListing(this, Paths);
        CleanStop = new CleanStop(this);
        Census = new ReplicaCensus(this);
        _label = new FolderLabel(this, Root);
        _interrupted = new InterruptedUploads(this, Paths);
    }

    public string Root { get; }

    public ulong Headroom
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    IVolume IDisk.Volume => Volume;

    DraftOffers IDisk.Offers => Offers;

    FolderFills IDisk.Fills => Fills;

    IdleReplicas IDisk.Idle => Idle;

    internal IVolume Volume
    {
        get => Segments;
        init => Segments = new SegmentVolume(value, Root, FreeSpace);
    }

    internal SegmentVolume Segments { get; private init; }
    internal DraftOffers Offers { get; }
    internal FolderPaths Paths { get; }
    internal FolderReader Reader { get; }
    internal IdleReplicas Idle { get; } = new();

    internal FolderWriter Writer { get; }
    internal FolderUpdates Updates { get; }
    internal FolderPatchJournals PatchJournals { get; }
    internal DeferredMerges DeferredMerges { get; }
    internal FolderFills Fills { get; }
    internal FolderListing Listing { get; }
    internal CleanStop CleanStop { get; }
    internal FreeSpace FreeSpace { get; }
    internal ReplicaCensus Census { get; }

    /// <summary>Called with the id and path of each replica just before it is deleted.</summary>
    internal Action<FileId, string>? Deleting { get; set; }

    /// <summary>Returns the path of a file's data.</summary>
    public string PathOf(FileId file) => Paths.PathOf(file);

    /// <summary>Returns the id and UUID from the mount's label, or nulls for missing values.</summary>
    public (FsId? Id, string? Uuid) ReadLabel() => Guard(_label.Read);

    public void Attach(FsId id, string uuid, bool labelled)
    {
        Idle.Clear();
        Guard(() => _label.Attach(id, uuid, labelled));
    }

    public DiskSpace Space() => Guard(() => Volume.Measure(Root));

    public IResumableUpload Begin(FileId file, OpenId open, ulong reserve, ChecksumType sum) =>
        Guard(() => Writer.BeginFirst(file, open, reserve, sum));

    public IResumableUpload BeginAnew(FileId file, OpenId open, ulong reserve, ChecksumType sum)
    {
        Census.Invalidate();
        return Guard(() => Writer.Begin(file, open, reserve, sum));
    }

    public IUpdate BeginUpdate(ReplicaRecord next, OpenId basis) => Guard(() => Updates.Begin(next, basis));

    public IUpdate BeginScratch(FileId file, OpenId open) => Guard(() => Updates.BeginScratch(file, open));

    public IInterruptedUpload? TakeInterrupted(FileId file, OpenId open) => Guard(() => _interrupted.Take(file, open));

    public void DropInterrupted(Instant since) => Guard(() => _interrupted.Drop(since));

    public bool IsUnsettled(FileId file, OpenId open) =>
        Guard(() => Volume.Exists(Paths.RecordPath(file, open)) || PatchJournals.IsPending(file, open));

    public void Keep(FileId file, OpenId open) => Guard(() => Writer.Keep(file, open));

    public void Discard(FileId file, OpenId open) => Guard(() => Writer.Discard(file, open));

    public int Delete(IReadOnlyCollection<FileId> files) => Guard(() => Writer.Delete(files, _ => true));

    public void Rewrite(ReplicaRecord record) => Guard(() => Writer.Rewrite(record));

    public void SetAside(string path) => Guard(() => Writer.SetAside(path));

    public IStoredBytes Open(FileId file, OpenId open) => Guard(() => Reader.Open(file, open));

    public IStoredBytes? OpenNewer(FileId file, uint generation) => Guard(() => Reader.OpenNewer(file, generation));

    public IEnumerable<FoundFolder> Survey()
    {
        foreach (var number in Listing.ListFolders())
            yield return Listing.Survey(number).Last()!;
    }

    (IByteSource Bytes, Instant Written)? IDisk.OpenBare(FileId file) => Guard(() => Reader.OpenBare(file));

    bool IDisk.IsMerging(FileId file) => Updates.IsMerging(file);

    ReplicaRecord? IDisk.FindRecord(FileId file) => Reader.FindRecord(file);

    IEnumerable<ReplicaRecord> IDisk.ListRecords(FileId after) => Listing.ListRecords(after);

    PendingUpdate? IDisk.FindPendingUpdate(FileId file) => Guard(() => Listing.FindPendingUpdate(file));

    void IDisk.RunMaintenance()
    {
        Offers.Copies.Expire();
        Guard(Segments.Temp.Clean);
        Census.Step();
        Guard(DeferredMerges.MergeIdle);
    }

    ulong? IDisk.CountReplicas() => Census.Read();

    void IDisk.CheckLabel() => CheckLabel();

    internal void CheckLabel(Errno why = Errno.NoDevice) => Guard(() => _label.Check(why));
}
