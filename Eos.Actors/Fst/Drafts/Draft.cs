using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// What was written to an open file since its last commit, on the disk of the server that has answered it. It outlasts
/// the process. All failures are <see cref="DiskFault"/>. Not thread-safe.
/// </summary>
internal sealed class Draft : IDisposable
{
    private const int BasisSize = 9;
    private const int TermsAt = DraftLog.HeadSize + BasisSize;
    private const int BootSize = 16;

    private readonly IDraftShelf _shelf;
    private readonly string _name;
    private readonly DraftLog _log;
    private readonly DraftExtents _extents = new();

    /// <summary>Where the changes begin and end in the log.</summary>
    private long _first;
    private long _end;

    private Draft(IDraftShelf shelf, string name, IDraftFile file)
    {
        _shelf = shelf;
        _name = name;
        _log = new DraftLog(file);
        Space = new DraftSpace(shelf, file, () => _end);
    }

    /// <summary>By which the file was opened.</summary>
    public string Capability { get; private set; } = "";

    public DraftBasis Basis { get; private set; }

    /// <summary>Of the file with the changes.</summary>
    public long Length { get; private set; }

    /// <summary>The least length that the file was given; null: it was given none.</summary>
    public long? Cut { get; private set; }

    /// <summary>The time of the last change.</summary>
    public Instant Modified { get; private set; }

    /// <summary>What the changes take on the disk.</summary>
    public long Bytes => _end - _first;

    public DraftSpace Space { get; }

    public IReadOnlyList<DraftExtent> Extents => _extents.All;

    public static Draft Create(IDraftShelf shelf, string name, string capability, DraftBasis basis, Instant now)
    {
        var draft = new Draft(shelf, name, shelf.Create(name)) { Capability = capability, Modified = now };
        try
        {
            draft.Rebase(basis);
            byte[] terms = [.. shelf.Boot.ToByteArray(), .. Encoding.ASCII.GetBytes(capability)];
            draft._first = draft._end = draft._log.Write(TermsAt, new(DraftKind.Terms, 0, now), terms);
            draft.Length = basis.Length;
            return draft;
        }
        catch
        {
            draft.Remove();
            throw;
        }
    }

    /// <summary>One that nobody finds again: it goes when it is disposed, or with the process.</summary>
    public static Draft CreateScratch(IDraftShelf shelf, OpenId open)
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

    /// <summary>Null: there is none.</summary>
    /// <exception cref="DiskFault">EIO: it is damaged, or the machine has stopped since it was written.</exception>
    public static Draft? Load(IDraftShelf shelf, string name)
    {
        if (shelf.Open(name) is not { } file)
            return null;
        var draft = new Draft(shelf, name, file);
        var buffer = ArrayPool<byte>.Shared.Rent(DraftLog.LargestBody);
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
        for (var done = 0; done < bytes.Length; done += DraftLog.LargestBody)
        {
            var body = bytes.Slice(done, Math.Min(bytes.Length - done, DraftLog.LargestBody));
            Append(new DraftRecord(DraftKind.Write, at + done, now), body);
        }
    }

    public void SetLength(long length, Instant now) => Append(new DraftRecord(DraftKind.Length, length, now), default);

    /// <summary>The first range that was written and ends behind the offset, from there on; null: none.</summary>
    public DraftExtent? FindFrom(long at) =>
        _extents.FindFrom(at) is { } next ? next.From(Math.Max(at, next.Start)) : null;

    /// <param name="buffer">Of <see cref="DraftLog.LargestBody"/>; the result lies in it.</param>
    public ReadOnlyMemory<byte> Read(DraftExtent extent, byte[] buffer) =>
        _log.Read(extent.Record, buffer) is null
            ? throw DraftLog.Damaged()
            : buffer.AsMemory(extent.Skip, extent.Length);

    /// <summary>The changes are for another file from now on.</summary>
    public void Rebase(DraftBasis basis)
    {
        var body = new byte[BasisSize];
        BinaryPrimitives.WriteUInt64LittleEndian(body, basis.File.Value);
        body[^1] = (byte)((basis.IsStored ? 1 : 0) | (basis.HasCheckpoint ? 2 : 0));
        _log.Write(0, new DraftRecord(DraftKind.Basis, basis.Length, Modified), body);
        Basis = basis;
    }

    /// <summary>The changes are committed, or given up.</summary>
    public void Restart(DraftBasis basis)
    {
        Rebase(basis); // first: without it an empty draft would replace the file
        _extents.CutAt(0);
        (_end, Cut, Length) = (_first, null, basis.Length);
        Space.Release();
    }

    public void Remove()
    {
        Dispose();
        _shelf.Remove(_name);
    }

    /// <summary>It stays on the disk.</summary>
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
            Cut = Math.Min(Cut ?? long.MaxValue, record.Number);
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

        var (_, length) = _log.Read(TermsAt, buffer) ?? throw DraftLog.Damaged();
        if (new Guid(buffer.AsSpan(0, BootSize)) != _shelf.Boot)
            throw DraftLog.Damaged("the machine has stopped: changes since the last sync are lost");
        Capability = Encoding.ASCII.GetString(buffer, BootSize, length - BootSize);
        _first = _end = TermsAt + DraftLog.HeadSize + length;
        while (_log.Read(_end, buffer) is var (record, body))
            Apply(record, body);
        _log.CutTorn(_end);
    }
}

/// <summary>What the changes of a draft are made to.</summary>
/// <param name="Length">As it was at the last commit.</param>
/// <param name="IsStored">False: the changes are a whole file, which the last try has sent under this number.</param>
internal readonly record struct DraftBasis(FileId File, long Length, bool IsStored)
{
    /// <summary>The client wants the changes to count together, or not at all.</summary>
    public bool HasCheckpoint { get; init; }
}
