using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// The calls of the operating system by which a mount is used; the simulation has its own. Failures are the exceptions
/// of <see cref="File"/>. Safe for concurrent use.
/// </summary>
internal interface IVolume
{
    /// <summary>Changes when the machine starts: then what was not synced may be lost.</summary>
    Guid Boot { get; }

    /// <param name="isExclusive">Fails while another has it open, and keeps others out.</param>
    IVolumeFile Open(
        string path,
        FileMode mode,
        FileAccess access,
        bool isExclusive = false,
        FileOptions options = FileOptions.None
    );

    /// <param name="creates">Else ENOENT if it is not there.</param>
    IRowFile OpenRows(string path, bool creates) => SqliteRowFile.Open(path, creates);

    /// <summary>Removes a file of rows, with what it has beside it.</summary>
    void RemoveRows(string path)
    {
        Remove(path + SqliteRowFile.JournalSuffix);
        Remove(path);
    }

    /// <summary>Of a file or folder. False only if it is known not to be there.</summary>
    bool Exists(string path);

    /// <summary>The names of the files and folders in a folder.</summary>
    IEnumerable<(string Name, bool IsFolder)> List(string folder);

    /// <summary>Null: it is not there.</summary>
    byte[]? ReadFile(string path);

    /// <inheritdoc cref="StableStorage.WriteFile"/>
    void WriteFile(string path, ReadOnlySpan<byte> bytes);

    /// <summary>Takes the place of a file of that name.</summary>
    void Move(string from, string to);

    /// <summary>Nothing if it is not there.</summary>
    void Remove(string path);

    /// <inheritdoc cref="StableStorage.CreateFolder"/>
    void CreateFolder(string path);

    /// <inheritdoc cref="StableStorage.FlushFolder"/>
    void SyncFolder(string path);

    /// <inheritdoc cref="StableStorage.Forget"/>
    void Forget(string path);

    /// <summary>When a file was last written; long ago if it is not there.</summary>
    Instant ChangedAt(string path);

    /// <summary>The file counts as written now.</summary>
    void Touch(string path);

    /// <summary>Keeps other users of the machine out, where the volume has users and allows it.</summary>
    void CloseToOthers(string root) { }

    DiskSpace Measure(string root);

    /// <summary>Cheaper than <see cref="Measure"/>: the free bytes, and a number that tells devices apart.</summary>
    (ulong Free, ulong Device) FindRoom(string root);
}

/// <summary>Bytes of which nothing else is known.</summary>
internal interface IBareBytes : IDisposable
{
    /// <summary>0 at the end.</summary>
    int Read(Span<byte> into, long at);
}

/// <summary>An open file of an <see cref="IVolume"/>.</summary>
internal interface IVolumeFile : IBareBytes
{
    long Length { get; }

    void Write(ReadOnlySpan<byte> bytes, long at);

    /// <summary>Writes the pieces, one behind the other.</summary>
    void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long at);

    /// <summary>Space that is reserved beyond the length is given back.</summary>
    void SetLength(long length);

    /// <inheritdoc cref="StableStorage.FlushFile"/>
    void Sync();

    /// <summary>Reserves space without changing the length. False where the file system cannot.</summary>
    bool Reserve(long at, long length);

    /// <summary>Gives back the space of bytes that nobody reads any more, where the file system can.</summary>
    void Free(long at, long length);

    /// <summary>
    /// Has all bytes of another file at an offset, without writing them again. False where the file system cannot.
    /// </summary>
    bool TryShare(IVolumeFile source, long at) => false;

    /// <summary>Has these bytes written out soon, so that a sync has little left to do.</summary>
    void StartWriteBack(long at, long length);
}
