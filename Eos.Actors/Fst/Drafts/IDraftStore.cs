using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Stores the draft files of a mount. All failures throw <see cref="DiskFault"/>.</summary>
internal interface IDraftStore
{
    /// <summary>The machine's boot id. If it has changed, unsynced data may be lost.</summary>
    Guid BootId { get; }

    /// <summary>The free bytes, excluding the headroom.</summary>
    ulong FreeBytes { get; }

    /// <inheritdoc cref="IVolume.TryRefreshFreeSpace"/>
    bool TryRefreshFreeBytes();

    /// <summary>Null if replicas cannot take over the data of drafts.</summary>
    DraftOffers? Offers { get; }

    string PathOf(string name);

    IDraftFile Create(string name);

    /// <summary>Returns null if the draft does not exist.</summary>
    IDraftFile? Open(string name);

    /// <summary>Lists the drafts with their modification times.</summary>
    IReadOnlyList<(string Name, Instant Changed)> List();

    /// <summary>Sets a draft's modification time to now, if the draft still exists.</summary>
    void Touch(string name);

    void Remove(string name);
}

/// <summary>A draft's file. Its data survives a process restart, but not a power failure.</summary>
internal interface IDraftFile : IDisposable
{
    /// <summary>Fills the whole span. Returns false if the file ends first.</summary>
    bool TryRead(Span<byte> into, long at);

    /// <summary>Writes the header followed by the body.</summary>
    void Write(ReadOnlyMemory<byte> head, ReadOnlyMemory<byte> body, long at);

    /// <summary>Starts to write the file to the disk, so that a later sync has little left to do.</summary>
    void StartWriteBack();

    /// <summary>Truncates the file, and releases the space reserved beyond the new length.</summary>
    void Truncate(long length);

    /// <inheritdoc cref="IVolumeFile.Reserve"/>
    bool Reserve(long at, long length);

    /// <inheritdoc cref="IVolumeFile.Free"/>
    void Free(long at, long length);
}
