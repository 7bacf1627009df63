using System.Buffers;
using System.IO.Pipelines;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>
/// Stores the changes of a file: as an upload if none of its old bytes stay, else as an update in place. Both can be
/// repeated, so a server that fails costs only time.
/// </summary>
internal sealed class FileCommit(Node node, MountParts parts, Changes changes)
{
    private const int PieceSize = 1 << 20;

    /// <summary>An upload sends its holes as zeros. Larger ones are made by an update behind it.</summary>
    private const long MaxZeros = 16 << 20;

    private readonly EosClient _client = changes.Writer;
    private readonly Retries _retries = new(changes.Writer);
    private bool _isCarrying;

    /// <summary>An empty file keeps its inode, so it is found again whatever becomes of the upload.</summary>
    private bool IsSmallAndNew =>
        node.Stored is { Size: 0, Replicas: 0 }
        && !changes.AreAppends
        && changes.LengthOver(0) is > 0 and <= Fst.Capability.SmallBytes;

    /// <summary>Returns when the instance has the changes on stable storage.</summary>
    /// <returns>Whether the node is now exactly as the instance has described it.</returns>
    public async Task<bool> RunAsync()
    {
        var path = NodeTable.PathOf(node) is null
            ? await parts.Finder.LocateAsync(node, _client)
            : Address.Of(node).Path;
        var isFirst = true;
        return await _retries.RunAsync(
            async () =>
            {
                if (isFirst && IsSmallAndNew && parts.Carriage.TakeTurn())
                    return await CarryAsync(path);

                await TryAsync(path);
                return false;
            },
            async () =>
            {
                (isFirst, _isCarrying) = (false, false);
                path = await parts.Finder.LocateAsync(node, _client);
            },
            isExcused: () => _isCarrying // a data server may have refused, and the normal way finds another
        );
    }

    /// <summary>Of an upload that takes the place of the file as it is known here, and of no other.</summary>
    private PutOptions OptionsFor(long length) =>
        new((ulong)length)
        {
            Replaces = new FileId(node.Stored.Id),
            Continues = true,
            Query = NoOptions.Add(ModifiedOption, changes.Modified.ToString()),
        };

    /// <summary>Sends the bytes with the open. If its answer is lost, an update writes the same bytes again.</summary>
    private async Task<bool> CarryAsync(string path)
    {
        var bytes = new byte[changes.LengthOver(0)];
        changes.Overlay(0, bytes);
        _isCarrying = true;
        var answer = await _client.AskAsync<IFinal>(
            head => OptionsFor(bytes.Length).ToRequest(head, path) with { Excluded = _retries.Avoided, Bytes = bytes },
            default
        );
        _isCarrying = false;
        parts.Carriage.Note(wasTaken: answer is not Redirect);
        if (answer is Redirect redirect)
            await UploadAsync(redirect, 0, bytes.Length);
        else if (answer is Status stored)
            parts.Nodes.Learn(node, stored.Entry, parts.Nodes.Tick());
        else
            Note(node.Stored with { Size = (ulong)bytes.Length, Replicas = 1 });
        return answer is Status;
    }

    private async Task TryAsync(string path)
    {
        if (changes.Kept == 0 || node.Stored.Size == 0)
        {
            var start = changes.AreAppends ? changes.Written.All[0].Start : 0;
            var length = changes.LengthOver(0) - start;
            if (length - changes.Written.Bytes > MaxZeros)
                await TryUploadAsync(path, 0, 0);
            else if (await TryUploadAsync(path, start, length))
                return;
            changes.KeepStored();
        }

        await UpdateAsync(path);
    }

    /// <returns>False: another writer has stored bytes since the file was empty, or was emptied here.</returns>
    private async Task<bool> TryUploadAsync(string path, long start, long length)
    {
        // An update keeps the id of the file, so only a look after the open shows one. The open ends all earlier
        // updates and is ended by a later one, if it is stored: that of a small size is not.
        var mayBeUpdated = changes.Kept == 0 ? changes.Emptied is not null : node.Stored.Replicas > 0;
        var options = OptionsFor(length);
        if (mayBeUpdated && length <= Fst.Capability.SmallBytes)
            options = options with { Size = null };

        var redirect = await _client.OpenWriteAsync(path, options, _retries.Avoided);
        var now = mayBeUpdated ? (await Finder.LookAsync(_client, path)).Entry : null;
        if (now is { Size: > 0 } && StoredVersion.Of(now) != changes.Emptied)
            return false;

        await UploadAsync(redirect, start, length);
        return true;
    }

    private async Task UploadAsync(Redirect redirect, long start, long length)
    {
        parts.Nodes.Expect(node, redirect.File);
        await SendAsync(
            new Doubt(0, 0, redirect.File),
            to => CopyAsync(start, start + length, (_, piece) => to.WriteAsync(piece)),
            body => _client.DataPorts.PutAsync(redirect, body, (ulong)length, null, default)
        );
        var origin = new FileId(Node.FileInodeOf(node.Stored));
        Note(node.Stored with { Id = redirect.File.Value, Origin = origin, Size = (ulong)length, Replicas = 1 });
    }

    private async Task UpdateAsync(string path)
    {
        // after this open, no earlier try can be committed any more
        var redirect = await _client.AskAsync<Redirect>(
            head => new OpenUpdate(head, path) { Modified = changes.Modified, IsAppend = changes.AreAppends },
            default
        );
        if (redirect.File.Value != node.Stored.Id)
            throw NodeTable.Gone();
        if (changes is { AreAppends: true, Doubt: { } doubt } && await WasStoredAsync(doubt, path, redirect))
        {
            Note(node.Stored with { Size = redirect.Size });
            return;
        }

        var shift = changes.AreAppends ? (long)redirect.Size - changes.Written.All[0].Start : 0;
        var length = changes.AreAppends ? changes.Written.End + shift : changes.LengthOver(redirect.Size);
        var attempt = new Doubt((long)redirect.Size, AppendMarks.Of(redirect.Open), default);
        await SendAsync(attempt, WriteAsync, body => _client.DataPorts.PatchAsync(redirect, body, default));
        Note(node.Stored with { Size = (ulong)length });

        async Task WriteAsync(Stream to)
        {
            if (changes.Kept is { } kept && kept < (long)redirect.Size)
                await UpdateFrames.WriteLengthAsync(to, kept, default);
            foreach (var (start, end) in changes.Written.All)
                await CopyAsync(start, end, (offset, piece) =>
                    UpdateFrames.WriteAsync(to, offset + shift, piece, default)
                );
            if (changes.HasLength)
                await UpdateFrames.WriteLengthAsync(to, length, default);
        }
    }

    /// <summary>Appends must be made once: looks whether those whose answer was lost are in the file.</summary>
    private async Task<bool> WasStoredAsync(Doubt doubt, string path, Redirect now)
    {
        if (doubt.Upload != default)
            return doubt.Upload == now.File;
        return AppendMarks.Tell(now.Appends, (ulong)doubt.Offset, doubt.Mark)
            ?? await HasAppendsAtAsync(doubt.Offset, path, now.Size);
    }

    private async Task<bool> HasAppendsAtAsync(long offset, string path, ulong size)
    {
        var (start, end) = changes.Written.All[0];
        if (offset + end - start > (long)size)
            return false;

        var areThere = true;
        await CopyAsync(start, end, async (at, piece) =>
        {
            var first = offset + at - start;
            var stored = new MemoryStream();
            if (areThere)
                await _client.GetAsync(path, stored, new ByteRange(first, first + piece.Length - 1));
            areThere = piece.Span.SequenceEqual(stored.GetBuffer().AsSpan(0, (int)stored.Length));
        });
        return areThere;
    }

    private async Task SendAsync(Doubt attempt, Func<Stream, Task> write, Func<Stream, Task> send)
    {
        var pipe = new Pipe(
            new PipeOptions(
                pauseWriterThreshold: PieceSize,
                resumeWriterThreshold: PieceSize / 2,
                minimumSegmentSize: 64 << 10
            )
        );

        // the open of a small upload is not stored, so an earlier one may still commit, and get this one refused
        var earlierUpload = attempt.Upload != default && changes.Doubt is { Offset: 0 } ? changes.Doubt : null;
        changes.SetDoubt(attempt);
        var writing = WriteAllAsync();
        try
        {
            await send(pipe.Reader.AsStream(leaveOpen: true));
        }
        catch (TransferFault refused) when (refused.Why is Errno.Busy or Errno.Stale)
        {
            changes.SetDoubt(earlierUpload);
            throw;
        }
        finally
        {
            await pipe.Reader.CompleteAsync();
            await writing;
        }

        async Task WriteAllAsync()
        {
            try
            {
                await write(pipe.Writer.AsStream(leaveOpen: true));
                await pipe.Writer.CompleteAsync();
            }
            catch (IOException unreadable)
            {
                await pipe.Writer.CompleteAsync(unreadable); // the transfer breaks off, and nothing is committed
                throw;
            }
        }
    }

    /// <summary>Hands on a range of the changes piece by piece, with zeros where nothing was written.</summary>
    private async Task CopyAsync(long start, long end, Func<long, ReadOnlyMemory<byte>, ValueTask> take)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(PieceSize);
        for (var at = start; at < end; at += PieceSize)
        {
            var piece = buffer.AsMemory(0, (int)Math.Min(PieceSize, end - at));
            piece.Span.Clear();
            changes.Overlay(at, piece.Span);
            await take(at, piece);
        }

        ArrayPool<byte>.Shared.Return(buffer);
    }

    /// <summary>What the instance has now, until it is asked again.</summary>
    private void Note(Entry stored)
    {
        var attributes = stored.Attributes with { Times = stored.Attributes.Times.ModifiedAt(changes.Modified) };
        parts.Nodes.Learn(node, stored with { Attributes = attributes, SetIds = 0 }, parts.Nodes.Tick());
    }
}
