using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support.Files;
using Eos.Tests.Support.Raft;

namespace Eos.Tests.Support;

/// <summary>One replica on a simulated disk, with the version that its directory would name.</summary>
internal sealed class UpdatedReplica
{
    public const int Block = BlockTable.UsualBlockSize;
    public static readonly FileId Id = new(5);

    private ulong _opens;

    public UpdatedReplica(ulong seed, int size, ChecksumType type = ChecksumType.Adler32)
    {
        Device = new SimDisk(new SimRandom(seed), SystemClock.Instance);
        Restart();
        var bytes = HttpFiles.Bytes(0, size);
        var layout = LayoutId.Create(LayoutType.Replica, 1, type);
        var sum = ChecksumStream.Compute(type, bytes);
        Committed = new(new(Id, new DirectoryId(17), NextOpen(), (ulong)size, sum, layout, new Instant(1), 1), bytes);
        Repair();
    }

    public SimDisk Device { get; }

    public SimVolume Volume { get; private set; } = null!;

    public FolderDisk Disk { get; private set; } = null!;

    public Version Committed { get; set; }

    /// <summary>Whether each update announces another, so that its merge is deferred.</summary>
    public bool IsInSeries { get; set; }

    public SimInode Data => Device.Names[Disk.PathOf(Id)]!;

    public SimInode RecordFile => Device.Names[Disk.Paths.RecordPath(Id)]!;

    public static FileChange Write(int at, int length) => new(at, HttpFiles.Bytes(at + length, length));

    public static FileChange Resize(int length) => new(length, null);

    public static byte[] ReadAll(IStoredBytes stored)
    {
        var bytes = new byte[stored.Length];
        for (var at = 0; at < bytes.Length; )
            at += stored.Read(bytes.AsSpan(at), at);
        return bytes;
    }

    public void Restart(bool cutsPower = false)
    {
        Volume?.IsDead = true;
        if (cutsPower)
            Device.CutPower();
        Volume = new SimVolume(Device, () => Volume!.IsDead = true);
        Disk = new FolderDisk(SimDisk.Root) { Volume = Volume };
    }

    /// <summary>Stores the committed version again, as a repair from another replica does.</summary>
    public void Repair()
    {
        using var upload = Disk.BeginAnew(Id, Committed.Open, 0, Committed.Record.Checksum.Type);
        upload.Write(Committed.Bytes, 0);
        upload.Complete(Committed.Record);
        Disk.Keep(Id, Committed.Open);
    }

    public Writer Begin()
    {
        var next = Committed.Record with { Open = NextOpen(), Generation = Committed.Record.Generation + 1 };
        var update = Disk.BeginUpdate(next, Committed.Open);
        if (IsInSeries)
            update.ExpectNext([new FsId(1)]);
        return new Writer(update, next, Committed.Bytes);
    }

    public Version Prepare(params FileChange[] changes)
    {
        using var writer = Begin();
        writer.Apply(changes);
        return writer.Complete();
    }

    public void Commit(Version version)
    {
        Committed = version;
        Disk.Keep(Id, version.Open);
    }

    public void Update(params FileChange[] changes) => Commit(Prepare(changes));

    /// <summary>Lets so much time pass that a series has ended.</summary>
    public void Idle()
    {
        for (var second = 0; second < 2; second++)
            DiskFault.Guard(Disk.DeferredMerges.MergeIdle);
    }

    /// <summary>Finalizes or discards what a survey finds, as the sweep does with the directory's answers.</summary>
    public void Sweep()
    {
        var found = Disk.Survey().Single();
        Assert.Empty(found.Strange);
        foreach (var open in found.Partial.Select(held => held.Open))
            Disk.Discard(Id, open);
        foreach (var record in found.Complete)
        {
            if (record.Open == Committed.Open)
                Disk.Keep(Id, record.Open);
            else
                Disk.Discard(Id, record.Open);
        }
    }

    /// <summary>Checks a version as a reader and as a scan do.</summary>
    public void Verify(Version version)
    {
        using var stored = Disk.Open(Id, version.Open);
        Assert.True(version.Bytes.AsSpan().SequenceEqual(ReadAll(stored)), "the replica has other bytes");
        Assert.Equal(version.Record, stored.Head with { Blocks = null, Update = null });
        Assert.Equal(0, stored.ReadUnchecked(new byte[1], stored.Length));

        using var summer = new BlockSummer(version.Record.Checksum.Type);
        for (var at = 0; at < version.Bytes.Length; at += Block)
        {
            if (stored.Head.Blocks!.Holes.CountFrom(at / Block) > 0)
                summer.AppendHoles(1);
            else
                summer.Append(version.Bytes.AsSpan(at, Math.Min(Block, version.Bytes.Length - at)));
        }
        Assert.Equal(summer.Finish(), (stored.Record.Checksum, stored.Record.Blocks!));
    }

    /// <summary>Checks that the disk has the committed version, and nothing of any other.</summary>
    public void VerifySettled()
    {
        Idle();
        Verify(Committed);
        Assert.Equal(Committed.Bytes.Length, Data.Length);
        Assert.True(Disk.DeferredMerges.IsEmpty);
        var found = Disk.Survey().Single();
        Assert.Equal((Committed.Open, 0, 0), (found.Kept.Single().Open, found.Complete.Count, found.Partial.Count));
    }

    private OpenId NextOpen() => new(new OpId(Guid.Empty, ++_opens));

    internal sealed record Version(ReplicaRecord Record, byte[] Bytes)
    {
        public OpenId Open => Record.Open;
    }

    internal sealed class Writer(IUpdate update, ReplicaRecord next, byte[] before) : IDisposable
    {
        private readonly List<FileChange> _changes = [];

        public IUpdate Update => update;

        public void Apply(params FileChange[] changes)
        {
            foreach (var change in changes)
            {
                if (change.Bytes is { } bytes)
                    update.Write(bytes.Span, change.At);
                else
                    update.SetLength(change.At);
                _changes.Add(change);
            }
        }

        public Version Complete()
        {
            var record = next with { Size = (ulong)update.Length, Checksum = update.Sum() };
            update.Complete(record);
            return new Version(record, FileChange.Apply(before, _changes));
        }

        public void Dispose() => update.Dispose();
    }
}
