using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>A file at another server of `root://`, which is read once from its beginning to its end.</summary>
/// <remarks>
/// Nothing that the client has chosen is sent before the other side has answered as such a server does.
/// </remarks>
internal sealed class RemoteFile : IAsyncDisposable
{
    private const int ReadLength = 8 << 20;
    private const int BufferLength = 1 << 20;
    private const int MostText = 64 << 10;

    private readonly TcpClient _connection;
    private readonly TimeSpan _patience;
    private readonly CancellationTokenSource _deadline;
    private uint _handle;

    private RemoteFile(TcpClient connection, TimeSpan patience, CancellationToken cancel)
    {
        _connection = connection;
        _patience = patience;
        _deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
    }

    public long Length { get; private set; }

    /// <exception cref="InvalidDataException">The other side refuses, or does not speak this protocol.</exception>
    public static async Task<RemoteFile> OpenAsync(
        TcpClient connection,
        CopyOrder order,
        TimeSpan patience,
        CancellationToken cancel
    )
    {
        var file = new RemoteFile(connection, patience, cancel);
        try
        {
            await file.LogInAsync(order.Client);
            await file.OpenAsync(order);
            return file;
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }

    /// <summary>Null: the other file has all bytes.</summary>
    public async Task<TransferRefusal?> CopyAsync(
        Func<long, ReadOnlyMemory<byte>, CancellationToken, Task<TransferRefusal?>> write,
        CancellationToken cancel
    )
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferLength);
        try
        {
            for (var at = 0L; at < Length; )
            {
                var wanted = (int)Math.Min(ReadLength, Length - at);
                var parameters = new byte[16];
                BinaryPrimitives.WriteUInt32BigEndian(parameters, _handle);
                BinaryPrimitives.WriteInt64BigEndian(parameters.AsSpan(4), at);
                BinaryPrimitives.WriteInt32BigEndian(parameters.AsSpan(12), wanted);
                await SendAsync(RequestCode.Read, parameters, []);
                for (var isLast = false; !isLast; )
                {
                    var (status, left) = await ReadHeadAsync();
                    if (status is not (ResponseStatus.Ok or ResponseStatus.OkSoFar))
                        throw await RefusalAsync(status, left);
                    isLast = status == ResponseStatus.Ok;
                    if (left < 0 || left > wanted)
                        throw new InvalidDataException("more bytes come than were asked for");
                    wanted -= left;
                    while (left > 0)
                    {
                        var run = buffer.AsMemory(0, Math.Min(left, BufferLength));
                        await FillAsync(run);
                        if (await write(at, run, cancel) is { } refusal)
                            return refusal;
                        at += run.Length;
                        left -= run.Length;
                    }
                }
                if (wanted > 0)
                    throw new InvalidDataException($"the file ends at byte {at}, not {Length}");
            }
            return null;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    public ValueTask DisposeAsync()
    {
        _connection.Dispose();
        _deadline.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task LogInAsync(RootSession client)
    {
        await _connection.GetStream().WriteAsync(RootConnection.Handshake.ToArray(), _deadline.Token);
        if ((await ReadAsync()).Length != 8)
            throw new InvalidDataException("this is no XRootD server");
        var version = new byte[16];
        BinaryPrimitives.WriteInt32BigEndian(version, RootConnection.Version);
        await AskAsync(RequestCode.Protocol, version, []);

        var login = new byte[16];
        BinaryPrimitives.WriteInt32BigEndian(login, Environment.ProcessId);
        "eos"u8.CopyTo(login.AsSpan(4));
        login[14] = 5; // the newest form of answers
        const int sessionLength = 16;
        var answer = await AskAsync(RequestCode.Login, login, []);
        if (answer.Length <= sessionLength)
            return;
        var ways = Encoding.ASCII.GetString(answer.AsSpan(sessionLength));
        var way = new[] { "unix", "host" }.FirstOrDefault(way => ways.Contains($"&P={way}", StringComparison.Ordinal));
        if (way is null)
            throw new InvalidDataException("it wants a proof that this server has not");
        var name = new byte[16];
        Encoding.ASCII.GetBytes(way, name.AsSpan(12));
        await AskAsync(RequestCode.Auth, name, Encoding.UTF8.GetBytes(way == "unix" ? "unix\0eos eos\0" : "host\0"));
    }

    private async Task OpenAsync(CopyOrder order)
    {
        var parameters = new byte[16];
        const OpenOptions options = OpenOptions.Read | OpenOptions.ReturnStat;
        BinaryPrimitives.WriteUInt16BigEndian(parameters.AsSpan(2), (ushort)options);
        var host = await NameOfAsync(order.Client.Host);
        var path = $"{order.Path}&tpc.org={order.Client.Process}@{host}&tpc.stage=copy";
        var answer = await AskAsync(RequestCode.Open, parameters, Encoding.UTF8.GetBytes(path));
        const int statAt = 12;
        var stat = answer.Length > statAt ? Encoding.ASCII.GetString(answer.AsSpan(statAt)).Split(' ') : [];
        if (stat.Length < 4 || !long.TryParse(stat[1], NumberStyles.None, CultureInfo.InvariantCulture, out var length))
            throw new InvalidDataException("it does not say how long the file is");
        _handle = BinaryPrimitives.ReadUInt32BigEndian(answer);
        Length = length;
    }

    /// <summary>XRootD's servers know clients by the names of their machines.</summary>
    private async Task<string> NameOfAsync(string address)
    {
        try
        {
            return (await Dns.GetHostEntryAsync(address, _deadline.Token)).HostName;
        }
        catch (SocketException)
        {
            return address;
        }
    }

    private async Task<byte[]> AskAsync(RequestCode code, byte[] parameters, byte[] payload)
    {
        await SendAsync(code, parameters, payload);
        return await ReadAsync();
    }

    private async Task SendAsync(RequestCode code, byte[] parameters, byte[] payload)
    {
        var request = new byte[Request.HeadLength + payload.Length];
        BinaryPrimitives.WriteUInt16BigEndian(request.AsSpan(2), (ushort)code);
        parameters.CopyTo(request, 4);
        BinaryPrimitives.WriteInt32BigEndian(request.AsSpan(20), payload.Length);
        payload.CopyTo(request, Request.HeadLength);
        _deadline.CancelAfter(_patience);
        await _connection.GetStream().WriteAsync(request, _deadline.Token);
    }

    /// <summary>A short answer, which may be announced first.</summary>
    private async Task<byte[]> ReadAsync()
    {
        while (true)
        {
            var (status, length) = await ReadHeadAsync();
            if (status is ResponseStatus.Error or ResponseStatus.Redirect)
                throw await RefusalAsync(status, length);
            var body = await BodyAsync(length);
            const int answerAt = 16;
            switch (status)
            {
                case ResponseStatus.Ok:
                    return body;
                case ResponseStatus.WaitResponse:
                    continue;
                case ResponseStatus.Attention when body.Length >= answerAt && body[10] == 0 && body[11] == 0:
                    return body[answerAt..];
                default:
                    throw new InvalidDataException($"it answers {status}");
            }
        }
    }

    private async Task<InvalidDataException> RefusalAsync(ResponseStatus status, int length)
    {
        const int textAt = 4;
        var body = await BodyAsync(length);
        return status == ResponseStatus.Error && body.Length > textAt
            ? new InvalidDataException(Encoding.UTF8.GetString(body.AsSpan(textAt)).TrimEnd('\0'))
            : new InvalidDataException($"it answers {status}");
    }

    private async Task<byte[]> BodyAsync(int length)
    {
        if (length is < 0 or > MostText)
            throw new InvalidDataException("this is no XRootD server");
        var body = new byte[length];
        await FillAsync(body);
        return body;
    }

    private async Task<(ResponseStatus Status, int Length)> ReadHeadAsync()
    {
        var head = new byte[ResponseWriter.HeadLength];
        await FillAsync(head);
        return (
            (ResponseStatus)BinaryPrimitives.ReadUInt16BigEndian(head.AsSpan(2)),
            BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(4))
        );
    }

    private async Task FillAsync(Memory<byte> into)
    {
        _deadline.CancelAfter(_patience);
        await _connection.GetStream().ReadExactlyAsync(into, _deadline.Token);
    }
}
