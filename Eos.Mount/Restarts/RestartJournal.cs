using System.Buffers;
using System.Runtime.InteropServices;
using Eos.Wire;
using Microsoft.Win32.SafeHandles;

namespace Eos.Mount;

/// <summary>Specifies a journal table. Only append values, because newer workers read older journals.</summary>
internal enum Table : ushort
{
    Mount = 0,
    Answer = 1,
    Running = 2,
    Operations = 3,
    Nodes = 4,
    Handles = 5,
    Listings = 6,
    Changes = 7,
    Ranges = 8,
    Remains = 9,
    Locks = 10,
    Tickets = 11,
    Retries = 12,
}

/// <summary>
/// Stores the state that the next worker needs, in an in-memory file that the supervisor holds open. Row changes are
/// saved in atomic batches. Use this class only on the mount's scheduler.
/// </summary>
internal sealed class RestartJournal
{
    private const int MinCompactionSize = 4 << 20;

    private readonly Action<SafeFileHandle> _sendToSupervisor;
    private readonly ArrayBufferWriter<byte> _batch = new();
    private Dictionary<(Table Table, ulong Id), ReadOnlyMemory<byte>> _inherited;
    private SafeFileHandle? _file;
    private long _length;
    private long _compacted;

    /// <param name="earlier">The journal file of the previous worker, or null for the first worker.</param>
    /// <param name="keep">Passes a new journal file to the supervisor, replacing the old one.</param>
    public RestartJournal(SafeFileHandle? earlier, Action<SafeFileHandle> keep)
    {
        _sendToSupervisor = keep;
        _file = earlier;
        _inherited = earlier is null ? [] : Replay(earlier);
        Rewrite(_inherited);
    }

    private enum RowOperation : ushort
    {
        Put,
        Append,
        Remove,
    }

    public bool HasUnsaved => _batch.WrittenCount > 0;

    /// <summary>Returns the rows of a table that the previous worker left.</summary>
    public Dictionary<ulong, T> Inherited<T>(Table table, Shape<T> codec) =>
        _inherited.Where(row => row.Key.Table == table).ToDictionary(row => row.Key.Id, row => codec.Decode(row.Value));

    /// <summary>Frees the memory of the inherited rows.</summary>
    public void ReleaseInherited() => _inherited = [];

    public void Put<T>(Table table, ulong id, Shape<T> codec, T row) =>
        Add(table, id, RowOperation.Put, codec.Encode(row));

    /// <summary>Appends to the repeated fields of a row.</summary>
    public void Append<T>(Table table, ulong id, Shape<T> codec, T more) =>
        Add(table, id, RowOperation.Append, codec.Encode(more));

    public void Remove(Table table, ulong id) => Add(table, id, RowOperation.Remove, default);

    /// <summary>Writes the pending changes, so that they survive this process.</summary>
    public void Save()
    {
        if (!HasUnsaved)
            return;

        WriteBatch();
        if (_length > MinCompactionSize + (2 * _compacted))
            Rewrite(Replay(_file!));
    }

    /// <summary>Reads all rows, ignoring a last batch that was only partly written.</summary>
    private static Dictionary<(Table, ulong), ReadOnlyMemory<byte>> Replay(SafeFileHandle file)
    {
        var bytes = new byte[RandomAccess.GetLength(file)];
        ReadOnlyMemory<byte> rest = bytes.AsMemory(0, RandomAccess.Read(file, bytes, 0));
        var rows = new Dictionary<(Table, ulong), ReadOnlyMemory<byte>>();
        var growing = new Dictionary<(Table, ulong), ArrayBufferWriter<byte>>();
        while (MemoryMarshal.TryRead(rest.Span, out int length) && length <= rest.Length - sizeof(int))
        {
            for (var batch = rest.Slice(sizeof(int), length); !batch.IsEmpty; )
            {
                var header = MemoryMarshal.Read<Header>(batch.Span);
                Apply((header.Table, header.Id), header.Operation, batch.Slice(Header.Size, header.Length));
                batch = batch[(Header.Size + header.Length)..];
            }

            rest = rest[(sizeof(int) + length)..];
        }

        return rows;

        void Apply((Table, ulong) key, RowOperation deed, ReadOnlyMemory<byte> body)
        {
            if (deed != RowOperation.Append)
            {
                growing.Remove(key);
                rows.Remove(key);
                if (deed == RowOperation.Put)
                    rows[key] = body;
                return;
            }

            if (!growing.TryGetValue(key, out var row))
            {
                growing[key] = row = new ArrayBufferWriter<byte>();
                row.Write(rows.GetValueOrDefault(key).Span);
            }

            row.Write(body.Span);
            rows[key] = row.WrittenMemory;
        }
    }

    private void Rewrite(Dictionary<(Table Table, ulong Id), ReadOnlyMemory<byte>> rows)
    {
        _file?.Dispose();
        _file = Libc.CreateMemoryFile();
        _length = 0;
        foreach (var ((table, id), body) in rows)
        {
            Add(table, id, RowOperation.Put, body.Span);
            if (_batch.WrittenCount > 64 << 10)
                WriteBatch();
        }

        WriteBatch();
        _compacted = _length;
        _sendToSupervisor(_file);
    }

    private void Add(Table table, ulong id, RowOperation deed, ReadOnlySpan<byte> body)
    {
        _batch.Write(MemoryMarshal.AsBytes([new Header(id, body.Length, table, deed)]));
        _batch.Write(body);
    }

    private void WriteBatch()
    {
        RandomAccess.Write(_file!, [BitConverter.GetBytes(_batch.WrittenCount), _batch.WrittenMemory], _length);
        _length += sizeof(int) + _batch.WrittenCount;
        _batch.ResetWrittenCount();
    }

    [StructLayout(LayoutKind.Sequential, Size = Size)]
    private readonly record struct Header(ulong Id, int Length, Table Table, RowOperation Operation)
    {
        public const int Size = 16;
    }
}
