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
internal sealed class FileCommit(OpenFile file, MountParts parts, Changes changes)
{
    private const int PieceSize = 1 << 20;

    /// <summary>An upload sends its holes as zeros. Larger ones are made by an update behind it.</summary>
    private const long MaxZeros = 16 << 20;

    private readonly Node _node = file.Node;
    private readonly EosClient _client = changes.Writer;
    private readonly Retries _retries = new(changes.Writer);
    private bool _isCarrying;

    /// <summary>An empty file keeps its inode, so it is found again whatever becomes of the upload.</summary>
    private bool IsSmallAndNew =>
        _node.Stored is { Size: 0, Replicas: 0 }
        && !changes.AreAppends
        && changes.LengthOver(0) is > 0 and <= Fst.Capability.SmallBytes;

    /// <summary>Returns when the instance has the changes on stable storage.</summary>
    /// <returns>Whether the node is now exactly as the instance has described it.</returns>
    public async Task<bool> RunAsync()
    {
        var at = file.Hold.AddressFor(_client, MountProtocol.Rights.Write)
            ?? (NodeTable.PathOf(_node) is null ? await LocateAsync() : new(Address.Of(_node).Path, null));
        var isFirst = true;
        return await _retries.RunAsync(
            async () =>
            {
                if (isFirst && IsSmallAndNew && parts.Carriage.TakeTurn())
                    return await CarryAsync(at);

                await TryAsync(at);
                return false;
            },
            async () =>
            {
                (isFirst, _isCarrying) = (false, false);
                at = await LocateAsync();
            },
            isExcused: () => _isCarrying // a data server may have refused, and the normal way finds another
        );
    }

    private async Task<Address> LocateAsync()
    {
        var at = await file.Hold.LocateAsync(_client, MountProtocol.Rights.Write);
        return _node.IsRemoved ? throw NodeTable.Gone() : at;
    }

    private OpenWrite UploadTo(Address at, Head head, PutOptions options) =>
        options.ToRequest(Describe(at, mayKeepId: IsSmallAndNew).On(head), at.Path) with
        {
            Excluded = _retries.Avoided,
        };

    /// <summary>With what the instance stores beside the bytes.</summary>
    private Address Describe(Address at, bool mayKeepId) =>
        at.Handle is not { } handle
            ? at
            : at with
            {
                Handle = handle with
                {
                    Settings = changes.Settings,
                    Unwritten = changes.Unwritten,
                    IsFirstUpload = file.Hold.TakeFirstUpload(mayKeepId),
                },
            };

    /// <summary>Of an upload that takes the place of the file as it is known here, and of no other.</summary>
    private PutOptions OptionsFor(long length) =>
        new((ulong)length)
        {
            Replaces = new FileId(_node.Stored.Id),
            Continues = true,
            Query = NoOptions.Add(ModifiedOption, changes.Modified.ToString()),
        };

    /// <summary>Sends the bytes with the open. If its answer is lost, an update writes the same bytes again.</summary>
    private async Task<bool> CarryAsync(Address at)
    {
        var bytes = new byte[changes.LengthOver(0)];
        changes.Overlay(0, bytes);
        _isCarrying = true;
        var answer = await _client.AskAsync<IFinal>(
            head => UploadTo(at, head, OptionsFor(bytes.Length)) with { Bytes = bytes },
            default
        );
        _isCarrying = false;
        parts.Carriage.Note(wasTaken: answer is not Redirect);
        if (answer is Redirect redirect)
            await UploadAsync(redirect, 0, bytes.Length);
        else if (answer is Status stored)
            parts.Nodes.Learn(_node, stored.Entry, parts.Nodes.Tick());
        else
            Note(_node.Stored with { Size = (ulong)bytes.Length, Replicas = 1 });
        return answer is Status;
    }

    private async Task TryAsync(Address at)
    {
        if (changes.Kept == 0 || _node.Stored.Size == 0)
        {
            var start = changes.AreAppends ? changes.Written.All[0].Start : 0;
            var length = changes.LengthOver(0) - start;
            if (length - changes.Written.Bytes > MaxZeros)
                await TryUploadAsync(at, 0, 0);
            else if (await TryUploadAsync(at, start, length))
                return;
            changes.KeepStored();
        }

        await UpdateAsync(at);
    }

    /// <returns>False: another writer has stored bytes since the file was empty, or was emptied here.</returns>
    private async Task<bool> TryUploadAsync(Address at, long start, long length)
    {
        // An update keeps the id of the file, so only a look after the open shows one. The open ends all earlier
        // updates and is ended by a later one, if it is stored: that of a small size is not.
        var mayBeUpdated =
            changes.Kept == 0 ? changes.Emptied is not null : _node.Stored.Replicas > 0 || file.Hold.MayBeFilled;
        var options = OptionsFor(length);
        if (mayBeUpdated && length <= Fst.Capability.SmallBytes)
            options = options with { Size = null };

        var redirect = await _client.OpenWriteAsync(head => UploadTo(at, head, options), default);
        if (mayBeUpdated)
            await LocateAsync();
        if (mayBeUpdated && _node.Stored.Size > 0 && StoredVersion.Of(_node.Stored) != changes.Emptied)
            return false;

        await UploadAsync(redirect, start, length);
        return true;
    }

    private async Task UploadAsync(Redirect redirect, long start, long length)
    {
        parts.Nodes.Expect(_node, redirect.File);
        await SendAsync(
            new Doubt(0, 0, redirect.File),
            to => CopyAsync(start, start + length, (_, piece) => to.WriteAsync(piece)),
            body => _client.DataPorts.PutAsync(redirect, body, (ulong)length, null, default)
        );
        var origin = new FileId(Node.FileInodeOf(_node.Stored));
        Note(_node.Stored with { Id = redirect.File.Value, Origin = origin, Size = (ulong)length, Replicas = 1 });
    }

    private async Task UpdateAsync(Address at)
    {
        // after this open, no earlier try can be committed any more
        var redirect = await _client.AskAsync<Redirect>(
            head => new OpenUpdate(Describe(at, mayKeepId: false).On(head), at.Path)
            {
                Modified = changes.Modified,
                IsAppend = changes.AreAppends,
            },
            default
        );
        if (redirect.File.Value != _node.Stored.Id)
            throw NodeTable.Gone();
        if (changes is { AreAppends: true, Doubt: { } doubt } && WasStored(doubt, redirect, at.Handle is not null))
        {
            Note(_node.Stored with { Size = redirect.Size });
            return;
        }

        var shift = changes.AreAppends ? (long)redirect.Size - changes.Written.All[0].Start : 0;
        var length = changes.AreAppends ? changes.Written.End + shift : changes.LengthOver(redirect.Size);
        var attempt = new Doubt((long)redirect.Size, AppendMarks.Of(redirect.Open), default);
        await SendAsync(attempt, WriteAsync, body => _client.DataPorts.PatchAsync(redirect, body, default));
        Note(_node.Stored with { Size = (ulong)length });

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
    private bool WasStored(Doubt doubt, Redirect now, bool hasTicket) =>
        doubt.Upload != default
            ? doubt.Upload == now.File
            : AppendMarks.Tell(now.Appends, (ulong)doubt.Offset, doubt.Mark, hasTicket ? parts.Mount : null)
                ?? throw new EosException(
                    Errno.InputOutput,
                    "too many appends have followed to tell whether this one is stored"
                );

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
        parts.Nodes.Learn(_node, stored with { Attributes = attributes, SetIds = 0, Holes = "" }, parts.Nodes.Tick());
    }
}
