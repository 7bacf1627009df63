using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// The uncommitted writes to an open file, stored on the disk of the server that acknowledged them. A draft survives a
/// process restart. All failures throw <see cref="DiskFault"/>. Not thread-safe.
/// </summary>
internal sealed class Draft : IDisposable
{
    private const int BasisSize = 9;
    private const int OpenRecordOffset = DraftLog.HeadSize + BasisSize;
    private const int BootIdSize = 16;

    /// <summary>Limits the work of <see cref="Seal"/>, which takes one turn of the disk.</summary>
    private const int MaxPartialPieces = 1024;

    private readonly IDraftStore _store;
    private readonly string _name;
    private readonly DraftLog _log;
    private readonly DraftData _data;
    private readonly DraftExtents _extents = new();

    /// <summary>The start and end offsets of the change records in the log.</summary>
    private long _first;
    private long _end;
    private long _referencedBytes;

    /// <summary>Whether appended bytes go to the data file, which begins at the length of the basis.</summary>
    private bool _collectsData;

    private Draft(IDraftStore shelf, string name, IDraftFile file)
    {
        _store = shelf;
        _name = name;
        _log = new DraftLog(file);
        _data = new DraftData(shelf, name);
        Space = new DraftSpace(shelf, file, _data, () => _end);
    }

    /// <summary>The capability with which the file was opened.</summary>
    public string Capability { get; private set; } = "";

    public DraftBasis Basis { get; private set; }

    /// <summary>The file's length with the changes applied, in bytes.</summary>
    public long Length { get; private set; }

    /// <summary>The smallest length that the file was set to, or null if its length was never set.</summary>
    public long? MinLength { get; private set; }

    /// <summary>The time of the last change.</summary>
    public Instant Modified { get; private set; }

    /// <summary>The size of the changes on disk, in bytes.</summary>
    public long Bytes => _end - _first + _referencedBytes;

    public DraftSpace Space { get; }

    public IReadOnlyList<DraftExtent> Extents => _extents.All;

    /// <summary>The length of the data file, or 0 if it is of no use. Only the seal changes those bytes.</summary>
    public long CollectedBytes => _collectsData ? _data.End : 0;

    private long DataEnd => Basis.Length + _data.End;

    public static Draft Create(IDraftStore shelf, string name, string capability, DraftBasis basis, Instant now)
    {
        var draft = new Draft(shelf, name, shelf.Create(name)) { Capability = capability, Modified = now };
        try
        {
            draft.Rebase(basis);
            byte[] terms = [.. shelf.BootId.ToByteArray(), .. Encoding.ASCII.GetBytes(capability)];
            draft._first = draft._end = draft._log.Write(OpenRecordOffset, new(DraftKind.Terms, 0, now), terms);
            draft.Length = basis.Length;
            draft._collectsData = shelf.Offers is not null;
            return draft;
        }
        catch
        {
            draft.Remove();
            throw;
        }
    }

    /// <summary>Creates an unlinked draft, which disappears when it is disposed or the process exits.</summary>
    public static Draft CreateScratch(IDraftStore shelf, OpenId open)
    {
        var draft = new Draft(shelf, "", shelf.Create(NameOf(open)));
        try
        {
            shelf.Remove(NameOf(open));
            return draft;
        }
        catch
        {
            draft.Dispose();
            throw;
        }
    }

    public static string NameOf(OpenId open) => $"{open.Op.Client:N}.{open.Op.Number}";

    /// <summary>Loads a draft, or returns null if it does not exist.</summary>
    /// <exception cref="DiskFault">EIO: it is corrupt, or the machine has rebooted since.</exception>
    public static Draft? Load(IDraftStore shelf, string name)
    {
        if (shelf.Open(name) is not { } file)
            return null;
        var draft = new Draft(shelf, name, file);
        var buffer = ArrayPool<byte>.Shared.Rent(DraftLog.MaxBodySize);
        try
        {
            draft.Replay(buffer);
            return draft;
        }
        catch
        {
            draft.Dispose();
            throw;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    public void Write(ReadOnlyMemory<byte> bytes, long at, Instant now)
    {
        while (!bytes.IsEmpty)
        {
            var overwritten = _collectsData ? DataEnd - at : long.MaxValue;
            var max = overwritten > 0 ? Math.Min(overwritten, DraftLog.MaxBodySize) : DraftLog.MaxBodySize;
            var piece = bytes[..(int)Math.Min(bytes.Length, max)];
            if (overwritten <= 0)
                _collectsData = _data.TryWrite(piece, at - Basis.Length);

            if (overwritten <= 0 && _collectsData)
                AppendReference(piece, at, now);
            else
                Append(new DraftRecord(DraftKind.Write, at, now), piece);
            bytes = bytes[piece.Length..];
            at += piece.Length;
        }
    }

    public void SetLength(long length, Instant now)
    {
        _collectsData &= length >= DataEnd;
        Append(new DraftRecord(DraftKind.Length, length, now), default);
    }

    /// <summary>
    /// Completes the data file for <see cref="Offer"/>, and never changes it again. Returns null if it is of no use.
    /// </summary>
    public SealedData? Seal()
    {
        var isUseful = _collectsData && Length == DataEnd && _data.Bytes > _store.Offers?.CopiedBytes;
        _collectsData = false;
        if (!isUseful)
            return null;

        var logged = Extents
            .Where(extent => extent.PieceLength == 0 && extent.End > Basis.Length)
            .Select(extent => extent.From(Math.Max(extent.Start, Basis.Length)))
            .ToList();
        if (Space.FreeBytes / 2 < (ulong)logged.Sum(extent => (long)extent.Length))
            return null; // Copying them would take the space that the commit needs.

        var partial = Extents.Where(extent => extent.PieceLength > extent.Length).ToList();
        if (
            partial.Count > MaxPartialPieces
            || !Space.TryReserve(partial.Count * (long)(DraftLog.HeadSize + DraftData.ReferenceSize))
        )
            return null;

        // The rest of a partly overwritten piece needs its own checksum before the piece is changed.
        var buffer = new byte[DraftLog.MaxBodySize];
        foreach (var extent in partial)
            AppendReference(Read(extent, buffer), extent.Start, Modified);
        return logged.All(extent => _data.TryWrite(Read(extent, buffer), extent.Start - Basis.Length))
            ? new(_data.End, [.. logged.Select(extent => (extent.Start - Basis.Length, extent.Length))])
            : null;
    }

    /// <summary>Lets the commit hard-link the data file instead of copying it, until the result is disposed.</summary>
    public IDisposable? Offer(OpenId open) => _store.Offers?.Add(open, _store.PathOf(_data.Name), Basis.Length);

    /// <summary>Returns the first written range at or after the offset, clipped to the offset, or null.</summary>
    public DraftExtent? FindFrom(long at) =>
        _extents.FindFrom(at) is { } next ? next.From(Math.Max(at, next.Start)) : null;

    /// <param name="buffer">Receives the result. Must hold <see cref="DraftLog.MaxBodySize"/> bytes.</param>
    public ReadOnlyMemory<byte> Read(DraftExtent extent, byte[] buffer)
    {
        if (_log.Read(extent.Record, buffer) is null)
            throw DraftLog.Damaged();
        if (extent.PieceLength > 0)
            _data.Resolve(buffer);
        return buffer.AsMemory(extent.Skip, extent.Length);
    }

    /// <summary>Returns the CRC32C of an extent. That of a whole piece of the data file is in the log.</summary>
    /// <inheritdoc cref="Read"/>
    public uint ChecksumOf(DraftExtent extent, byte[] buffer)
    {
        if (extent.PieceLength != extent.Length)
            return Castagnoli.Compute(Read(extent, buffer).Span);
        return _log.Read(extent.Record, buffer) is null ? throw DraftLog.Damaged() : DraftData.ChecksumOf(buffer);
    }

    /// <summary>Reads the data file without verifying it. Unlike the other members, this is thread-safe.</summary>
    public void ReadCollected(Span<byte> into, long at)
    {
        using var data = _store.Open(_data.Name);
        if (data?.TryRead(into, at) != true)
            throw DraftLog.Damaged();
    }

    /// <summary>Changes the file that the draft applies to.</summary>
    public void Rebase(DraftBasis basis)
    {
        var body = new byte[BasisSize];
        BinaryPrimitives.WriteUInt64LittleEndian(body, basis.File.Value);
        body[^1] = (byte)((basis.IsStored ? 1 : 0) | (basis.HasCheckpoint ? 2 : 0) | (basis.MayBeCut ? 4 : 0));
        _log.Write(0, new DraftRecord(DraftKind.Basis, basis.Length, Modified), body);
        Basis = basis;
    }

    /// <summary>Empties the draft after its changes were committed or discarded.</summary>
    public void Restart(DraftBasis basis)
    {
        Rebase(basis); // Rebase first, or an empty draft would replace the file.
        _extents.CutAt(0);
        _referencedBytes = 0;
        (_end, MinLength, Length) = (_first, null, basis.Length);
        Space.Release();
        _data.Remove();
        _collectsData = _store.Offers is not null;
    }

    public void Remove()
    {
        Dispose();
        Remove(_store, _name);
    }

    public static void Remove(IDraftStore shelf, string name)
    {
        shelf.Remove(name + DraftData.Suffix); // Only the log leads to it.
        shelf.Remove(name);
    }

    /// <summary>Closes the draft and leaves it on disk.</summary>
    public void Dispose()
    {
        _log.Dispose();
        _data.Dispose();
    }

    private void AppendReference(ReadOnlyMemory<byte> piece, long at, Instant now) =>
        Append(new DraftRecord(DraftKind.Reference, at, now), DraftData.ReferenceTo(piece.Span, at - Basis.Length));

    private void Append(DraftRecord record, ReadOnlyMemory<byte> body)
    {
        _log.Write(_end, record, body);
        Apply(record, body.Span);
    }

    private void Apply(DraftRecord record, ReadOnlySpan<byte> body)
    {
        if (record.Kind is DraftKind.Write or DraftKind.Reference)
        {
            var piece = record.Kind == DraftKind.Reference ? DraftData.LengthOf(body) : 0;
            var length = piece > 0 ? piece : body.Length;
            _extents.Add(new DraftExtent(record.Number, length, _end, 0) { PieceLength = piece });
            _referencedBytes += piece;
            Length = Math.Max(Length, record.Number + length);
        }
        else
        {
            _extents.CutAt(record.Number);
            MinLength = Math.Min(MinLength ?? long.MaxValue, record.Number);
            Length = record.Number;
        }
        Modified = record.At;
        _end += DraftLog.HeadSize + body.Length;
    }

    private void Replay(byte[] buffer)
    {
        var (basis, _) = _log.Read(0, buffer) ?? throw DraftLog.Damaged();
        var file = new FileId(BinaryPrimitives.ReadUInt64LittleEndian(buffer));
        Basis = new DraftBasis(file, basis.Number, IsStored: (buffer[BasisSize - 1] & 1) != 0)
        {
            HasCheckpoint = (buffer[BasisSize - 1] & 2) != 0,
            MayBeCut = (buffer[BasisSize - 1] & 4) != 0,
        };
        (Length, Modified) = (basis.Number, basis.At);

        var (_, length) = _log.Read(OpenRecordOffset, buffer) ?? throw DraftLog.Damaged();
        if (new Guid(buffer.AsSpan(0, BootIdSize)) != _store.BootId)
            throw DraftLog.Damaged("the machine was restarted: changes since the last sync are lost");
        Capability = Encoding.ASCII.GetString(buffer, BootIdSize, length - BootIdSize);
        _first = _end = OpenRecordOffset + DraftLog.HeadSize + length;
        while (_log.Read(_end, buffer) is var (record, body))
            Apply(record, buffer.AsSpan(0, body));
        foreach (var extent in Extents.Where(extent => extent.PieceLength > 0).DistinctBy(extent => extent.Record))
            Read(extent, buffer);
        _log.TruncateTornRecord(_end);
    }
}

/// <summary>The final state of a draft's data file.</summary>
/// <param name="Rewritten">The ranges of the data file that were changed at the end.</param>
internal sealed record SealedData(long Length, IReadOnlyList<(long At, int Length)> Rewritten);

/// <summary>The file that a draft's changes apply to.</summary>
/// <param name="Length">The file's length at the last commit.</param>
/// <param name="IsStored">False if the draft is a whole new file, which the last attempt sent under this id.</param>
internal readonly record struct DraftBasis(FileId File, long Length, bool IsStored)
{
    /// <summary>Whether the client requires the changes to be committed atomically.</summary>
    public bool HasCheckpoint { get; init; }

    /// <summary>Whether a commit of changes that set the length has begun, and so may have succeeded.</summary>
    public bool MayBeCut { get; init; }
}
