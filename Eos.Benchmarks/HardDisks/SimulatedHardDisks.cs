using System.Diagnostics;
using System.IO.MemoryMappedFiles;
using System.Text;

namespace Eos.Benchmarks;

internal enum DiskCondition
{
    Working,

    /// <summary>Reads, writes and syncs block until the condition changes.</summary>
    Hanging,

    /// <summary>Reads, writes and syncs fail with EIO.</summary>
    Failing,
}

internal sealed record DiskSpeed(int SeekMilliseconds, int SyncMilliseconds, long BytesPerSecond)
{
    public static readonly DiskSpeed Unlimited = new(0, 0, 0);
}

/// <summary>Turns folders into hard disks for the processes that are started with <see cref="Environment"/>.</summary>
internal sealed class SimulatedHardDisks : IDisposable
{
    private const int MaxDisks = 64;
    private const int RowSize = 4096;

    private readonly string _folder = Directory.CreateTempSubdirectory("eos-hard-disks-").FullName;
    private readonly MemoryMappedViewAccessor _table;
    private readonly List<Disk> _disks = [];

    private SimulatedHardDisks()
    {
        using var file = MemoryMappedFile.CreateFromFile(TablePath, FileMode.CreateNew, null, MaxDisks * RowSize);
        _table = file.CreateViewAccessor();
    }

    /// <summary>The fields of <c>struct disk</c> in hard-disks.c.</summary>
    private enum Field
    {
        RootLength,
        Condition,
        SeekTime,
        SyncTime,
        Rate,
        BytesRead,
        BytesWritten,
        FaultedCalls,
        ReadTime,
        Root,
    }

    public (string Name, string? Value)[] Environment => [("LD_PRELOAD", LibraryPath), ("HARD_DISKS", TablePath)];

    public IReadOnlyList<Disk> All => _disks;

    private string LibraryPath => Path.Combine(_folder, "hard-disks.so");

    private string TablePath => Path.Combine(_folder, "table");

    public static async Task<SimulatedHardDisks> CreateAsync()
    {
        var disks = new SimulatedHardDisks();
        var source = Path.Combine(AppContext.BaseDirectory, "HardDisks", "hard-disks.c");
        using var compiler = Process.Start("cc", ["-shared", "-fPIC", "-o", disks.LibraryPath, source, "-ldl"]);
        await compiler.WaitForExitAsync();
        if (compiler.ExitCode == 0)
            return disks;

        disks.Dispose();
        throw new InvalidOperationException($"cc could not compile {source}");
    }

    /// <summary>Adds a working disk of unlimited speed. Its path must not contain symbolic links.</summary>
    public Disk Add(string root)
    {
        _disks.Add(new Disk(_table, _disks.Count * RowSize, root));
        return _disks[^1];
    }

    public void Dispose()
    {
        _table.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    internal sealed class Disk
    {
        private readonly MemoryMappedViewAccessor _table;
        private readonly int _row;

        public Disk(MemoryMappedViewAccessor table, int row, string root)
        {
            _table = table;
            _row = row;
            Root = root;

            // The length comes last, because it publishes the row.
            var bytes = Encoding.UTF8.GetBytes(root);
            table.WriteArray(OffsetOf(Field.Root), bytes, 0, bytes.Length);
            this[Field.RootLength] = bytes.Length;
        }

        public string Root { get; }

        public long BytesRead => this[Field.BytesRead];

        public long BytesWritten => this[Field.BytesWritten];

        /// <summary>The number of calls that have arrived while the disk was hanging or failing.</summary>
        public long FaultedCalls => this[Field.FaultedCalls];

        private long this[Field field]
        {
            get => _table.ReadInt64(OffsetOf(field));
            set => _table.Write(OffsetOf(field), value);
        }

        public void Set(DiskCondition condition) => this[Field.Condition] = (long)condition;

        /// <summary>Delays each read. Unlike seeks, these delays overlap.</summary>
        public void Set(TimeSpan readTime) => this[Field.ReadTime] = (long)readTime.TotalNanoseconds;

        public void Set(DiskSpeed speed)
        {
            this[Field.SeekTime] = speed.SeekMilliseconds * 1_000_000L;
            this[Field.SyncTime] = speed.SyncMilliseconds * 1_000_000L;
            this[Field.Rate] = speed.BytesPerSecond;
        }

        private int OffsetOf(Field field) => _row + ((int)field * sizeof(long));
    }
}
