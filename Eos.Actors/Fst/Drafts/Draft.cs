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

    private readonly IDraftStore _store;
    private readonly string _name;
    private readonly DraftLog _log;
    private readonly DraftExtents _extents = new();

    /// <summary>The start and end offsets of the change records in the log.</summary>
    private long _first;
    private long _end;

    private Draft(IDraftStore shelf, string name, IDraftFile file)
    {
        _store = shelf;
        _name = name;
        _log = new DraftLog(file);
        Space = new DraftSpace(shelf, file, () => _end);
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

    /// <summary>The size of the change records on disk, in bytes.</summary>
    public long Bytes => _end - _first;

    public DraftSpace Space { get; }

    public IReadOnlyList<DraftExtent> Extents => _extents.All;

    public static Draft Create(IDraftStore shelf, string name, string capability, DraftBasis basis, Instant now)
    {
        var draft = new Draft(shelf, name, shelf.Create(name)) { Capability = capability, Modified = now };
        try
        {
            draft.Rebase(basis);
            byte[] terms = [.. shelf.BootId.ToByteArray(), .. Encoding.ASCII.GetBytes(capability)];
            draft._first = draft._end = draft._log.Write(OpenRecordOffset, new(DraftKind.Terms, 0, now), terms);
            draft.Length = basis.Length;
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
        for (var done = 0; done < bytes.Length; done += DraftLog.MaxBodySize)
        {
            var body = bytes.Slice(done, Math.Min(bytes.Length - done, DraftLog.MaxBodySize));
            Append(new DraftRecord(DraftKind.Write, at + done, now), body);
        }
    }

    public void SetLength(long length, Instant now) => Append(new DraftRecord(DraftKind.Length, length, now), default);

    /// <summary>Returns the first written range at or after the offset, clipped to the offset, or null.</summary>
    public DraftExtent? FindFrom(long at) =>
        _extents.FindFrom(at) is { } next ? next.From(Math.Max(at, next.Start)) : null;

    /// <param name="buffer">Receives the result. Must hold <see cref="DraftLog.MaxBodySize"/> bytes.</param>
    public ReadOnlyMemory<byte> Read(DraftExtent extent, byte[] buffer) =>
        _log.Read(extent.Record, buffer) is null
            ? throw DraftLog.Damaged()
            : buffer.AsMemory(extent.Skip, extent.Length);

    /// <summary>Changes the file that the draft applies to.</summary>
    public void Rebase(DraftBasis basis)
    {
        var body = new byte[BasisSize];
        BinaryPrimitives.WriteUInt64LittleEndian(body, basis.File.Value);
        body[^1] = (byte)((basis.IsStored ? 1 : 0) | (basis.HasCheckpoint ? 2 : 0));
        _log.Write(0, new DraftRecord(DraftKind.Basis, basis.Length, Modified), body);
        Basis = basis;
    }

    /// <summary>Empties the draft after its changes were committed or discarded.</summary>
    public void Restart(DraftBasis basis)
    {
        Rebase(basis); // Rebase first, or an empty draft would replace the file.
        _extents.CutAt(0);
        (_end, MinLength, Length) = (_first, null, basis.Length);
        Space.Release();
    }

    public void Remove()
    {
        Dispose();
        _store.Remove(_name);
    }

    /// <summary>Closes the draft and leaves it on disk.</summary>
    public void Dispose() => _log.Dispose();

    private void Append(DraftRecord record, ReadOnlyMemory<byte> body)
    {
        _log.Write(_end, record, body);
        Apply(record, body.Length);
    }

    private void Apply(DraftRecord record, int length)
    {
        if (record.Kind == DraftKind.Write)
        {
            _extents.Add(new DraftExtent(record.Number, length, _end, 0));
            Length = Math.Max(Length, record.Number + length);
        }
        else
        {
            _extents.CutAt(record.Number);
            MinLength = Math.Min(MinLength ?? long.MaxValue, record.Number);
            Length = record.Number;
        }
        Modified = record.At;
        _end += DraftLog.HeadSize + length;
    }

    private void Replay(byte[] buffer)
    {
        var (basis, _) = _log.Read(0, buffer) ?? throw DraftLog.Damaged();
        var file = new FileId(BinaryPrimitives.ReadUInt64LittleEndian(buffer));
        Basis = new DraftBasis(file, basis.Number, IsStored: (buffer[BasisSize - 1] & 1) != 0)
        {
            HasCheckpoint = (buffer[BasisSize - 1] & 2) != 0,
        };
        (Length, Modified) = (basis.Number, basis.At);

        var (_, length) = _log.Read(OpenRecordOffset, buffer) ?? throw DraftLog.Damaged();
        if (new Guid(buffer.AsSpan(0, BootIdSize)) != _store.BootId)
            throw DraftLog.Damaged("the machine was restarted: changes since the last sync are lost");
        Capability = Encoding.ASCII.GetString(buffer, BootIdSize, length - BootIdSize);
        _first = _end = OpenRecordOffset + DraftLog.HeadSize + length;
        while (_log.Read(_end, buffer) is var (record, body))
            Apply(record, body);
        _log.TruncateTornRecord(_end);
    }
}

/// <summary>The file that a draft's changes apply to.</summary>
/// <param name="Length">The file's length at the last commit.</param>
/// <param name="IsStored">False if the draft is a whole new file, which the last attempt sent under this id.</param>
internal readonly record struct DraftBasis(FileId File, long Length, bool IsStored)
{
    /// <summary>Whether the client requires the changes to be committed atomically.</summary>
    public bool HasCheckpoint { get; init; }
}
