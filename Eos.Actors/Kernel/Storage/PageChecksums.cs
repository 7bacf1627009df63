using System.Buffers.Binary;
using System.Collections.Concurrent;
using Microsoft.Win32.SafeHandles;

namespace Eos.Kernel;

/// <summary>
/// The CRC-32C of each page of one SQLite database, shared by all connections of this process. The checksums are in a
/// separate file, four bytes per page, so the database format is unchanged. Without that file, none are stored.
/// </summary>
/// <remarks>
/// SQLite reads a page from the WAL until a checkpoint has written and synced it, and that sync includes the checksums,
/// so a crash never leaves a wrong checksum. A page without a checksum gets one when it is read. Writes by another
/// program make checksums stale, so a mismatch only means that the contents must be verified.
/// </remarks>
internal sealed class PageChecksums
{
    /// <summary>The suffix of the checksum file's name.</summary>
    public const string Suffix = "-checksums";

    private const uint Unknown = 0;

    private static readonly Lock Gate = new();
    private static readonly Dictionary<string, PageChecksums> InUse = [];

    private readonly string _database;
    private readonly ConcurrentDictionary<long, uint> _frames = [];
    private volatile SafeFileHandle? _file;
    private SafeFileHandle? _databaseHandle;
    private volatile int _pageSize;
    private int _users;

    private PageChecksums(string database)
    {
        _database = database;
        Writeback = new Writeback(OpenDatabase);
    }

    public bool IsEnabled => _file is not null;

    /// <summary>Tracks writes to the database. It needs no lock, as SQLite allows one writer at a time.</summary>
    public Writeback Writeback { get; }

    /// <summary>Returns the checksums of a database opened with <see cref="SqliteFile.OpenVerified"/>.</summary>
    public static PageChecksums Of(SqliteFile db)
    {
        lock (Gate)
            return InUse[db.ResolvedPath];
    }

    /// <summary>Returns the shared instance for a database. Pair each call with <see cref="Release"/>.</summary>
    public static PageChecksums Acquire(string database)
    {
        lock (Gate)
        {
            if (!InUse.TryGetValue(database, out var checksums))
            {
                checksums = new PageChecksums(database);
                if (File.Exists(database + Suffix))
                    checksums.Enable();
                InUse.Add(database, checksums);
            }
            checksums._users++;
            return checksums;
        }
    }

    public void Release()
    {
        lock (Gate)
        {
            if (--_users > 0)
                return;
            InUse.Remove(_database);
            _file?.Dispose();
            _databaseHandle?.Dispose();
        }
    }

    /// <summary>Starts storing checksums. They stay enabled when the database is reopened.</summary>
    public void Enable()
    {
        var path = _database + Suffix;
        var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
        StableStorage.DropCache(file); // An earlier sync may have failed.
        _file = file;
    }

    /// <summary>Makes the next read of each page go to the disk.</summary>
    public void DropCache() => StableStorage.DropCache(OpenDatabase());

    /// <summary>Returns false if the page does not match its stored checksum.</summary>
    public bool VerifyPage(long offset, ReadOnlySpan<byte> page)
    {
        _pageSize = page.Length;
        if (_file is not { } file)
            return true;

        Span<byte> entry = stackalloc byte[sizeof(uint)];
        var isThere = RandomAccess.Read(file, entry, offset / page.Length * sizeof(uint)) == entry.Length;
        var stored = isThere ? BinaryPrimitives.ReadUInt32LittleEndian(entry) : Unknown;
        if (stored != Unknown)
            return stored == Compute(page);

        try
        {
            RecordPage(offset, page);
        }
        catch (IOException)
        {
            // A full disk must not fail a read. The next read of this page tries again.
        }
        return true;
    }

    public void RecordPage(long offset, ReadOnlySpan<byte> page)
    {
        _pageSize = page.Length;
        if (_file is not { } file)
            return;

        Span<byte> entry = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(entry, Compute(page));
        RandomAccess.Write(file, entry, offset / page.Length * sizeof(uint));
    }

    /// <summary>Drops the checksums beyond the new database size, in bytes.</summary>
    public void Truncate(long size)
    {
        if (_file is not { } file || _pageSize == 0)
            return;
        var length = size / _pageSize * sizeof(uint);
        if (length < RandomAccess.GetLength(file))
            RandomAccess.SetLength(file, length);
    }

    public void Sync()
    {
        if (_file is { } file)
            StableStorage.FlushFile(file, _database + Suffix);
    }

    /// <summary>
    /// Verifies a page in the WAL. SQLite verifies the WAL only when opening it, so the checksums of pages written
    /// since then are kept in memory.
    /// </summary>
    public bool VerifyFrame(long offset, ReadOnlySpan<byte> page) =>
        !_frames.TryGetValue(offset, out var stored) || stored == Compute(page);

    public void RecordFrame(long offset, ReadOnlySpan<byte> page) => _frames[offset] = Compute(page);

    public void ForgetFrame(long offset) => _frames.TryRemove(offset, out _);

    /// <summary>Drops the checksums beyond the new WAL size, in bytes.</summary>
    public void TruncateFrames(long size)
    {
        foreach (var (offset, _) in _frames)
            if (offset >= size)
                ForgetFrame(offset);
    }

    /// <summary>Returns a handle that outlives all connections, since closing it drops SQLite's locks.</summary>
    private SafeFileHandle OpenDatabase()
    {
        lock (Gate)
            return _databaseHandle ??= File.OpenHandle(_database, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
    }

    private static uint Compute(ReadOnlySpan<byte> page) => Math.Max(Castagnoli.Compute(page), Unknown + 1);
}
