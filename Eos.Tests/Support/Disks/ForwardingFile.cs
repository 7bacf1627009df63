using Eos.Fst;

namespace Eos.Tests.Support;

/// <summary>Forwards calls to an open file of another volume. Tests override individual methods.</summary>
internal abstract class ForwardingFile(IVolumeFile real) : IVolumeFile
{
    public long Length => real.Length;

    public virtual int Read(Span<byte> into, long at) => real.Read(into, at);

    public virtual void Write(ReadOnlySpan<byte> bytes, long at) => real.Write(bytes, at);

    public virtual void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long at) => real.Write(pieces, at);

    public void SetLength(long length) => real.SetLength(length);

    public virtual void Sync() => real.Sync();

    public bool Reserve(long at, long length) => real.Reserve(at, length);

    public long PrepareOverwrite(long at, long length) => real.PrepareOverwrite(at, length);

    public void Free(long at, long length) => real.Free(at, length);

    public void StartWriteBack(long at, long length) => real.StartWriteBack(at, length);

    public void Dispose() => real.Dispose();
}
