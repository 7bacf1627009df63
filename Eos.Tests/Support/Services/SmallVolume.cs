using Eos.Fst;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>A folder that says it is a small disk of its own, and whose new files a test can hold up.</summary>
internal sealed class SmallVolume : IVolume
{
    public const ulong Capacity = 10_000_000;

    private static readonly IVolume Real = LocalVolume.Instance;

    private int _waiting;

    /// <summary>Opens that are held up.</summary>
    public int Waiting => _waiting;

    /// <summary>Files are opened for writing only while it is set.</summary>
    public ManualResetEventSlim Writable { get; } = new(true);

    /// <summary>The disk can't be measured, so its filesystem has an error.</summary>
    public bool IsBroken { get; set; }

    public Guid Boot => Real.Boot;

    public DiskSpace Measure(string root)
    {
        if (IsBroken)
            throw new IOException("the disk is broken");

        var files = new DirectoryInfo(root).EnumerateFiles("*", SearchOption.AllDirectories);
        var used = files.Where(file => !file.Name.Contains('.', StringComparison.Ordinal)).Sum(LengthOf);
        return new DiskSpace(Capacity, Capacity - (ulong)used, 1000, 1000, TimeSpan.Zero);
    }

    public IVolumeFile Open(string path, FileMode mode, FileAccess access, bool isExclusive, FileOptions options)
    {
        if (access != FileAccess.Read)
        {
            Interlocked.Increment(ref _waiting);
            Writable.Wait(Eventually.Patience);
            Interlocked.Decrement(ref _waiting);
        }

        return Real.Open(path, mode, access, isExclusive, options);
    }

    public bool Exists(string path) => Real.Exists(path);

    public IEnumerable<(string Name, bool IsFolder)> List(string folder) => Real.List(folder);

    public byte[]? ReadFile(string path) => Real.ReadFile(path);

    public void WriteFile(string path, ReadOnlySpan<byte> bytes) => Real.WriteFile(path, bytes);

    public void Move(string from, string to) => Real.Move(from, to);

    public void Remove(string path) => Real.Remove(path);

    public void CreateFolder(string path) => Real.CreateFolder(path);

    public void SyncFolder(string path) => Real.SyncFolder(path);

    public void Forget(string path) => Real.Forget(path);

    public Instant ChangedAt(string path) => Real.ChangedAt(path);

    public void Touch(string path) => Real.Touch(path);

    public (ulong Free, ulong Device) FindRoom(string root) => Real.FindRoom(root);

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
}
