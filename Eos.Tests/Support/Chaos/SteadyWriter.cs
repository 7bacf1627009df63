using System.Collections.Immutable;
using System.Diagnostics;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// Writes to one file and syncs it without a break, as a log or a database does. A failed write is repeated at its
/// offset, so at most the last one is in doubt.
/// </summary>
/// <param name="appendShare">The fraction of the writes that append. The others overwrite at random offsets.</param>
/// <param name="failed">Called with the description and the error of each failed write.</param>
internal sealed class SteadyWriter(
    EosClient client,
    string path,
    double appendShare,
    Random chance,
    Action<string, EosException> failed
)
{
    private const int PieceSize = 500;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private MemoryStream _contents = new();
    private Piece? _inDoubt;
    private volatile int _acknowledged;

    public string Path => path;

    public int Acknowledged => _acknowledged;

    /// <summary>The longest time between two acknowledged writes.</summary>
    public TimeSpan LongestStall { get; private set; }

    public async Task CreateAsync(int size)
    {
        var bytes = HttpFiles.Bytes(chance.Next(), size);
        await client.PutAsync(path, new MemoryStream(bytes));
        _contents = new MemoryStream(size + (1 << 20));
        _contents.Write(bytes);
    }

    public async Task WorkAsync(CancellationToken end)
    {
        using var pace = new PeriodicTimer(Interval);
        var stall = Stopwatch.StartNew();
        while (await pace.WaitForNextTickAsync(CancellationToken.None) && !end.IsCancellationRequested)
        {
            _inDoubt ??= ChoosePiece();
            if (!await TryWriteAsync(_inDoubt))
                continue;

            Apply(_inDoubt, _contents);
            _inDoubt = null;
            LongestStall = stall.Elapsed > LongestStall ? stall.Elapsed : LongestStall;
            stall.Restart();
            _acknowledged++;
        }
    }

    /// <summary>Waits until this many further writes have been acknowledged.</summary>
    public Task WaitForWritesAsync(int count)
    {
        var enough = Acknowledged + count;
        return Eventually.True(() => Acknowledged >= enough, $"{count} more writes to {path} are acknowledged");
    }

    public async Task<ImmutableArray<FsId>> ReadLocationsAsync() =>
        ((GatewayProtocol.FileInformation)await client.InfoAsync(path)).File.Content.Locations;

    /// <summary>Reads the file and checks that it has every acknowledged byte. The writer must have ended.</summary>
    public async Task<bool> HasAllWritesAsync()
    {
        var read = new MemoryStream((int)_contents.Length + PieceSize);
        await client.GetAsync(path, read);
        if (BytesOf(read).SequenceEqual(BytesOf(_contents)))
            return true;
        if (_inDoubt is null)
            return false;

        var withLastWrite = new MemoryStream(read.Capacity);
        _contents.WriteTo(withLastWrite);
        Apply(_inDoubt, withLastWrite);
        return BytesOf(read).SequenceEqual(BytesOf(withLastWrite));
    }

    private static ReadOnlySpan<byte> BytesOf(MemoryStream stream) => stream.GetBuffer().AsSpan(0, (int)stream.Length);

    private static void Apply(Piece piece, MemoryStream contents)
    {
        contents.Position = piece.Offset;
        contents.Write(piece.Bytes);
    }

    private Piece ChoosePiece()
    {
        var length = _contents.Length;
        var offset = chance.NextDouble() < appendShare ? length : chance.NextInt64(length - PieceSize);
        return new Piece(offset, HttpFiles.Bytes(chance.Next(), PieceSize));
    }

    private async Task<bool> TryWriteAsync(Piece piece)
    {
        try
        {
            await using var file = client.Open(path);
            await file.WriteAsync(piece.Bytes, piece.Offset);
            await file.SyncAsync();
            return true;
        }
        catch (EosException failure)
        {
            failed($"steady write to {path}", failure);
            return false;
        }
    }

    private sealed record Piece(long Offset, byte[] Bytes);
}
