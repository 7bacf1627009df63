using Eos.Fst;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>A volume that reports a small capacity, and lets a test inject errors and block writers.</summary>
internal sealed class SmallVolume() : ForwardingVolume(LocalVolume.Instance)
{
    public const ulong Capacity = 10_000_000;

    private int _waiting;
    private int _syncsOfPacks;
    private int _readsOfPacks;

    public int SyncsOfPacks => _syncsOfPacks;

    public int ReadsOfPacks => _readsOfPacks;

    /// <summary>Whether writes fail with ENOSPC, although the disk reports free space.</summary>
    public bool IsFull { get; set; }

    public bool FailsSyncs { get; set; }

    public bool FailsReads { get; set; }

    /// <summary>The bytes of the files that do not count as used.</summary>
    public long HoleBytes { get; set; }

    public ulong FreeInodes { get; set; } = 1000;

    /// <summary>The id of the device, or 0 for a device of its own.</summary>
    public ulong Device { get; set; }

    /// <summary>All opens and measurements block while this event is not set.</summary>
    public ManualResetEventSlim Responsive { get; } = new(true);

    /// <summary>The number of blocked opens.</summary>
    public int Waiting => _waiting;

    /// <summary>Opens for writing block while this event is not set, except those of probes and fill logs.</summary>
    public ManualResetEventSlim Writable { get; } = new(true);

    /// <summary>Whether measuring the disk fails, which puts its filesystem in an error state.</summary>
    public bool IsBroken { get; set; }

    public override DiskSpace Measure(string root)
    {
        Responsive.Wait(2 * Eventually.Timeout);
        if (IsBroken)
            throw new IOException("the disk is broken");

        var files = new DirectoryInfo(root).EnumerateFiles("*", SearchOption.AllDirectories);
        var used = files.Where(file => !file.Name.Contains('.', StringComparison.Ordinal)).Sum(LengthOf);
        return new DiskSpace(Capacity, Capacity - (ulong)Math.Max(0, used - HoleBytes), 1000, FreeInodes, TimeSpan.Zero)
        {
            Device = Device,
        };
    }

    public override IVolumeFile Open(
        string path,
        FileMode mode,
        FileAccess access,
        bool isExclusive,
        FileOptions options
    )
    {
        Responsive.Wait(2 * Eventually.Timeout);
        var name = Path.GetFileName(path);
        var isFillLog = path.Contains(".eosfills", StringComparison.Ordinal) && char.IsAsciiDigit(name[0]);
        if (access != FileAccess.Read && name != DiskProbe.FileName && !isFillLog)
        {
            Interlocked.Increment(ref _waiting);
            Writable.Wait(Eventually.Timeout);
            Interlocked.Decrement(ref _waiting);
        }

        var file = base.Open(path, mode, access, isExclusive, options);
        var isPack = path.Contains(PackFiles.FolderName, StringComparison.Ordinal);
        return isPack || IsFull || FailsSyncs || FailsReads ? new WatchedFile(file, this, isPack) : file;
    }

    private static long LengthOf(FileInfo file)
    {
        try
        {
            return file.Length;
        }
        catch (FileNotFoundException)
        {
            return 0;
        }
    }

    private sealed class WatchedFile(IVolumeFile real, SmallVolume volume, bool isPack) : ForwardingFile(real)
    {
        public override int Read(Span<byte> into, long at)
        {
            FailIf(volume.FailsReads, Errno.InputOutput);
            Interlocked.Add(ref volume._readsOfPacks, isPack ? 1 : 0);
            return base.Read(into, at);
        }

        public override void Write(ReadOnlySpan<byte> bytes, long at)
        {
            FailIf(volume.IsFull, Errno.NoSpace);
            base.Write(bytes, at);
        }

        public override void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long at)
        {
            FailIf(volume.IsFull, Errno.NoSpace);
            base.Write(pieces, at);
        }

        public override void Sync()
        {
            FailIf(volume.FailsSyncs, Errno.InputOutput);
            Interlocked.Add(ref volume._syncsOfPacks, isPack ? 1 : 0);
            base.Sync();
        }

        private static void FailIf(bool fails, Errno why)
        {
            if (fails)
                throw new IOException(why.ToString(), (int)why);
        }
    }
}
