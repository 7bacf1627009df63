using Eos.Fst;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>One replica whose data other files share, on a simulated or real disk that is nearly full.</summary>
internal sealed class SharedReplica
{
    public const int Size = 8 << 20;

    /// <summary>Less than <see cref="Size"/>, so that a merge without a reservation fails.</summary>
    public const int Headroom = 6 << 20;

    /// <summary>The bytes by which records and inodes may reduce the headroom.</summary>
    public const int Tolerance = 256 << 10;

    private static readonly FileId Id = new(5);
    private static readonly FileId CopyId = new(6);
    private static readonly byte[] Original = HttpFiles.Bytes(0, Size);

    private readonly IVolume _volume;
    private readonly string _root;
    private readonly Action<long> _leaveFree;
    private ReplicaRecord _record;
    private byte[] _bytes = Original;
    private ReplicaRecord? _copy;
    private ulong _opens;

    /// <param name="leaveFree">Fills the disk up to the given number of free bytes.</param>
    public SharedReplica(IVolume volume, string root, Action<long> leaveFree, StripeMark? stripe = null)
    {
        _volume = volume;
        _root = root;
        _leaveFree = leaveFree;
        Restart();
        _record = Store(Id, Size, stripe, upload => upload.Write(Original, 0));
    }

    public FolderDisk Disk { get; private set; } = null!;

    /// <summary>Whether another update has the journal, so that changes go to a part file.</summary>
    public bool HasRival { get; init; }

    public void Restart() => Disk = new FolderDisk(_root) { Volume = _volume, Headroom = Headroom };

    public void LeaveAboveHeadroom(long bytes) => _leaveFree(Headroom + bytes);

    /// <summary>Copies the first version, as a snapshot or an S3 copy does.</summary>
    public void Clone() => _copy = Store(CopyId, 0, _record.Stripe, upload =>
        {
            using var source = Disk.Open(Id, _record.Open);
            upload.Share(source);
            upload.Write(Original, 0);
        });

    /// <summary>Makes the first version the only part of another file.</summary>
    public void Link() => _copy = Store(CopyId, 0, _record.Stripe, upload =>
        {
            using var part = Disk.Open(Id, _record.Open);
            var known = (int)upload.Link(part);
            upload.Write(Original.AsSpan(known), known);
        });

    /// <summary>Completes an update, and returns the action that commits and merges it.</summary>
    public Action Prepare(int at, int length, bool truncates = false)
    {
        var next = NextRecord();
        using var rival = HasRival ? Disk.BeginUpdate(NextRecord(), _record.Open) : null;
        using var update = Disk.BeginUpdate(next, _record.Open);
        Assert.Equal(HasRival, update is FolderUpdate);
        if (truncates)
            update.SetLength(at);
        var bytes = HttpFiles.Bytes((int)_opens, length);
        update.Write(bytes, at);
        next = next with { Size = (ulong)update.Length, Checksum = update.Sum() };
        update.Complete(next);

        var expected = _bytes.ToArray();
        Array.Resize(ref expected, (int)update.Length);
        bytes.CopyTo(expected, at);
        return () =>
        {
            Disk.Keep(Id, next.Open);
            _record = next;
            _bytes = expected;
        };
    }

    /// <summary>Checks that an overwrite that fits only once is rejected, and that a small one still works.</summary>
    public void CheckRejectedOverwrite()
    {
        LeaveAboveHeadroom(Size * 3 / 2);

        Assert.Equal(Errno.NoSpace, Assert.Throws<DiskFault>(() => Prepare(0, Size)).Why);

        Verify();
        Prepare(0, 1).Invoke();
        Verify();
    }

    /// <summary>Checks that an overwrite is merged after a restart, when other files have taken all space.</summary>
    public void CheckAcceptedOverwrite(bool truncates = false, Action? beforeMerge = null)
    {
        LeaveAboveHeadroom(6 * Size);
        var merge = Prepare(0, Size, truncates);
        Restart();
        beforeMerge?.Invoke();
        LeaveAboveHeadroom(0);

        merge();

        Verify();
    }

    /// <summary>Checks both files and the headroom, and that no update has left anything behind.</summary>
    public void Verify()
    {
        Verify(_record, _bytes);
        if (_copy is not null)
            Verify(_copy, Original);
        var found = Disk.Survey().Single();
        Assert.Equal((0, 0, 0), (found.Complete.Count, found.Partial.Count, found.Strange.Count));
        _volume.TryRefreshFreeSpace(_root);
        Assert.InRange((long)FreeSpace.Measure(_volume, _root), Headroom - Tolerance, long.MaxValue);
    }

    private void Verify(ReplicaRecord record, byte[] bytes)
    {
        using var stored = Disk.Open(record.File, record.Open);
        Assert.True(bytes.AsSpan().SequenceEqual(UpdatedReplica.ReadAll(stored)), $"{record.File} has other bytes");
    }

    private ReplicaRecord Store(FileId file, ulong reserve, StripeMark? stripe, Action<IResumableUpload> write)
    {
        var open = NextOpen();
        using var upload = Disk.Begin(file, open, reserve, ChecksumType.Adler32);
        write(upload);
        var layout = LayoutId.Create(LayoutType.Replica, 1, ChecksumType.Adler32);
        var record = new ReplicaRecord(file, new DirectoryId(1), open, Size, upload.Sum(), layout, new Instant(1), 1)
        {
            Stripe = stripe,
        };
        upload.Complete(record);
        Disk.Keep(file, open);
        return record;
    }

    private ReplicaRecord NextRecord() => _record with { Open = NextOpen(), Generation = _record.Generation + 1 };

    private OpenId NextOpen() => new(new OpId(Guid.Empty, ++_opens));
}
