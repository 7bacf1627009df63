using Eos.Kernel;

namespace Eos.Fst;

/// <summary>The files of a mount in which drafts lie. All failures are <see cref="DiskFault"/>.</summary>
internal interface IDraftShelf
{
    /// <summary>Changes when the machine starts: then what was not synced may be lost.</summary>
    Guid Boot { get; }

    /// <summary>Bytes that are free beside the headroom.</summary>
    ulong Room { get; }

    IDraftFile Create(string name);

    /// <summary>Null: there is none.</summary>
    IDraftFile? Open(string name);

    /// <summary>With the time of their last change.</summary>
    IReadOnlyList<(string Name, Instant Changed)> List();

    /// <summary>It counts as changed now, if it is still there.</summary>
    void Touch(string name);

    void Remove(string name);
}

/// <summary>Bytes that outlast the process, and not a power cut.</summary>
internal interface IDraftFile : IDisposable
{
    /// <summary>Fills all of the span; false: the file ends before.</summary>
    bool TryRead(Span<byte> into, long at);

    /// <summary>Writes both, one behind the other.</summary>
    void Write(ReadOnlyMemory<byte> head, ReadOnlyMemory<byte> body, long at);

    /// <summary>Space that is reserved beyond the length is given back.</summary>
    void Cut(long length);

    /// <inheritdoc cref="IVolumeFile.Reserve"/>
    bool Reserve(long at, long length);

    /// <inheritdoc cref="IVolumeFile.Free"/>
    void Free(long at, long length);
}
