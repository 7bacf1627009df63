using Eos.Fst;

namespace Eos.Tests.Support;

/// <summary>A folder that says it is a small disk of its own, and whose new files a test can hold up.</summary>
internal sealed class SmallVolume() : ForwardingVolume(LocalVolume.Instance)
{
    public const ulong Capacity = 10_000_000;

    private int _waiting;
    private int _syncsOfPacks;

    public int SyncsOfPacks => _syncsOfPacks;

    /// <summary>Opens that are held up.</summary>
    public int Waiting => _waiting;

    /// <summary>Files are opened for writing only while it is set.</summary>
    public ManualResetEventSlim Writable { get; } = new(true);

    /// <summary>The disk can't be measured, so its filesystem has an error.</summary>
    public bool IsBroken { get; set; }

    public override DiskSpace Measure(string root)
    {
        if (IsBroken)
            throw new IOException("the disk is broken");

        var files = new DirectoryInfo(root).EnumerateFiles("*", SearchOption.AllDirectories);
        var used = files.Where(file => !file.Name.Contains('.', StringComparison.Ordinal)).Sum(LengthOf);
        return new DiskSpace(Capacity, Capacity - (ulong)used, 1000, 1000, TimeSpan.Zero);
    }

    public override IVolumeFile Open(
        string path,
        FileMode mode,
        FileAccess access,
        bool isExclusive,
        FileOptions options
    )
    {
        if (access != FileAccess.Read)
        {
            Interlocked.Increment(ref _waiting);
            Writable.Wait(Eventually.Patience);
            Interlocked.Decrement(ref _waiting);
        }

        var file = base.Open(path, mode, access, isExclusive, options);
        return path.Contains(PackFiles.FolderName, StringComparison.Ordinal) ? new CountedPack(file, this) : file;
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

    private sealed class CountedPack(IVolumeFile real, SmallVolume volume) : ForwardingFile(real)
    {
        public override void Sync()
        {
            Interlocked.Increment(ref volume._syncsOfPacks);
            base.Sync();
        }
    }
}
