using System.Buffers;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// An upload that is buffered in memory and stored as a pack item when complete. If it grows too large, or its data
/// must reach the disk earlier, it continues as a separate file.
/// </summary>
/// <param name="max">The max size of an item, in bytes.</param>
/// <param name="expected">The declared size. Without one, at most a block is buffered.</param>
/// <param name="beginFile">Starts the upload to a separate file.</param>
/// <param name="ended">Called on disposal.</param>
internal sealed class PackedUpload(
    PackLog log,
    int max,
    int expected,
    ChecksumType sum,
    Func<IResumableUpload> beginFile,
    Action ended
) : IResumableUpload
{
    private readonly int _max = Math.Min(max, Math.Max(expected, BlockTable.UsualBlockSize));
    private byte[] _bytes = [];
    private int _length;
    private IResumableUpload? _file;
    private DiskFault? _failure;
    private (Checksum Whole, BlockTable Blocks)? _sums;
    private bool _isDisposed;

    public UploadProgress Progress => AsFile().Progress;

    public void Write(ReadOnlySpan<byte> bytes, long offset)
    {
        if (_file is not null || _failure is not null || offset + bytes.Length > _max)
        {
            AsFile().Write(bytes, offset);
            return;
        }
        if (offset != _length)
            throw new InvalidOperationException(
                $"writes must be sequential: expected offset {_length}, but got {offset}"
            );
        if (_length + bytes.Length > _bytes.Length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(expected, _length + bytes.Length));
            _bytes.AsSpan(0, _length).CopyTo(larger);
            Release();
            _bytes = larger;
        }
        bytes.CopyTo(_bytes.AsSpan(_length));
        _length += bytes.Length;
    }

    void IUpload.Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long offset)
    {
        if (_file is not null || offset + pieces.Sum(piece => (long)piece.Length) > _max)
        {
            AsFile().Write(pieces, offset);
            return;
        }
        foreach (var piece in pieces)
        {
            Write(piece.Span, offset);
            offset += piece.Length;
        }
    }

    void IResumableUpload.Share(IStoredBytes next) => AsFile().Share(next);

    long IResumableUpload.Link(IStoredBytes part) => _file is null && part is PackedItem ? 0 : AsFile().Link(part);

    void IResumableUpload.WriteHole(long offset) => AsFile().WriteHole(offset);

    public void Sync() => AsFile().Sync();

    public void NoteProgress() => AsFile().NoteProgress();

    public void ForgetProgress() => _file?.ForgetProgress();

    public bool Suspend() => _file?.Suspend() ?? false;

    public Checksum Sum() => _file?.Sum() ?? Sums().Whole;

    public void Complete(ReplicaRecord record)
    {
        if (_file is not null || _failure is not null)
            AsFile().Complete(record);
        else
            DiskFault.Guard(() => log.Append([ItemOf(record)], record.Open));
    }

    Task IUpload.CompleteAsync(ReplicaRecord record, DiskLane lane) =>
        _file is not null || _failure is not null
            ? lane.RunAsync(() => Complete(record)).AsTask()
            : log.AppendAsync(ItemOf(record), record.Open, lane);

    public void Dispose()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        _file?.Dispose();
        Release();
        ended();
    }

    private PackFrame ItemOf(ReplicaRecord record)
    {
        var head = ReplicaRecordWire.Write(record with { Blocks = Sums().Blocks });
        return new PackFrame(FrameKind.Item, record.File, head, _bytes.AsMemory(0, _length));
    }

    private (Checksum Whole, BlockTable Blocks) Sums()
    {
        if (_sums is { } known)
            return known;
        using var summer = new BlockSummer(sum);
        summer.Append(_bytes.AsSpan(0, _length));
        return (_sums = summer.Finish()).Value;
    }

    private IResumableUpload AsFile()
    {
        if (_failure is not null)
            throw new DiskFault(_failure.Why, _failure.Message, _failure);
        if (_file is not null)
            return _file;
        try
        {
            _file = beginFile();
            _file.Write(_bytes.AsSpan(0, _length), 0);
        }
        catch (DiskFault failure)
        {
            _failure = failure;
            throw;
        }
        Release();
        return _file;
    }

    private void Release()
    {
        if (_bytes.Length > 0)
            ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = [];
    }
}
