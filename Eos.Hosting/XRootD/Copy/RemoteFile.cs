using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>A file on another XRootD server, which is read once, sequentially.</summary>
internal sealed class RemoteFile(SourceConnection connection, uint handle, long length)
{
    private const int ReadLength = 8 << 20;
    private const int BufferLength = 1 << 20;

    /// <summary>Opens the file. If the server redirects, returns no file and the new URL.</summary>
    public static async Task<(RemoteFile? File, SourceUrl Url)> OpenAsync(SourceConnection connection, SourceUrl url)
    {
        const OpenOptions options = OpenOptions.Read | OpenOptions.ReturnStat;
        const int statAt = 12;
        var parameters = new byte[16];
        BinaryPrimitives.WriteUInt16BigEndian(parameters.AsSpan(2), (ushort)options);
        var reply = await connection.RequestAsync(
            RequestCode.Open,
            parameters,
            Encoding.UTF8.GetBytes(url.PathAndQuery)
        );
        if (reply.Status == ResponseStatus.Redirect)
        {
            var (port, text) = SourceConnection.NumberAndText(reply);
            return (null, url.Redirect(port, text));
        }

        var answer = reply.Body.Span;
        var stat = answer.Length > statAt ? Encoding.ASCII.GetString(answer[statAt..]).Split(' ') : [];
        if (stat.Length < 4 || !Digits.TryParse(stat[1], out long size))
            throw new InvalidDataException("the server did not report the file size");
        return (new RemoteFile(connection, BinaryPrimitives.ReadUInt32BigEndian(answer), size), url);
    }

    /// <summary>Copies the whole file by calling <c>write</c>. Returns the write error, or null on success.</summary>
    public async Task<TransferRefusal?> CopyAsync(
        Func<long, ReadOnlyMemory<byte>, CancellationToken, Task<TransferRefusal?>> write,
        CancellationToken cancel
    )
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferLength);
        try
        {
            for (var at = 0L; at < length; )
            {
                var wanted = (int)Math.Min(ReadLength, length - at);
                await SendReadAsync(at, wanted);
                for (var isLast = false; !isLast; )
                {
                    (var left, isLast) = await ReadChunkHeaderAsync(wanted);
                    wanted -= left;
                    while (left > 0)
                    {
                        var run = buffer.AsMemory(0, Math.Min(left, BufferLength));
                        await connection.FillAsync(run);
                        if (await write(at, run, cancel) is { } refusal)
                            return refusal;
                        at += run.Length;
                        left -= run.Length;
                    }
                }
                if (wanted > 0)
                    throw new InvalidDataException($"the file ends at byte {at}, but its reported size is {length}");
            }
            return null;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private Task SendReadAsync(long at, int count)
    {
        var parameters = new byte[16];
        BinaryPrimitives.WriteUInt32BigEndian(parameters, handle);
        BinaryPrimitives.WriteInt64BigEndian(parameters.AsSpan(4), at);
        BinaryPrimitives.WriteInt32BigEndian(parameters.AsSpan(12), count);
        return connection.SendAsync(RequestCode.Read, parameters, []);
    }

    private async Task<(int Length, bool IsLast)> ReadChunkHeaderAsync(int max)
    {
        var (status, count) = await connection.ReadHeaderAsync();
        if (status is not (ResponseStatus.Ok or ResponseStatus.OkSoFar))
            throw SourceConnection.ToException(new Reply(status, await connection.ReadBodyAsync(count)));
        return count < 0 || count > max
            ? throw new InvalidDataException("the server sent more bytes than requested")
            : (count, status == ResponseStatus.Ok);
    }
}
