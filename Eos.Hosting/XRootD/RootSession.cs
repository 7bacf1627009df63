using System.Collections.Concurrent;
using System.Net;
using Eos.Host.Authentication;

namespace Eos.Host.XRootD;

/// <summary>
/// One client that has logged in: who it says it is, and the connections that it has. Requests come by the first; the
/// others only carry bytes of files.
/// </summary>
/// <param name="id">16 bytes that nobody can guess: who knows them may end the session, or join it.</param>
/// <param name="host">The client's address.</param>
/// <param name="here">The address and port by which the client has reached this node.</param>
internal sealed class RootSession(Guid id, string host, (string Host, int Port) here, ResponseWriter first)
{
    private const int MaxStreams = 15;

    private readonly ConcurrentDictionary<byte, BoundConnection> _streams = new();
    private readonly CancellationTokenSource _ending = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Guid Id => id;

    public string Host => host;

    public (string Host, int Port) Here => here;

    /// <summary>This end of the first connection.</summary>
    public required IPEndPoint LocalEnd { get; init; }

    /// <summary>Who vouches for the sources of its third-party copies.</summary>
    public required SourceAuthorities Authorities { get; init; }

    /// <summary>Who the client is, as its login says.</summary>
    public ClientIdentity Client { get; set; } = ClientIdentity.Nobody;

    /// <summary>User and number of the client's process, as its login says: `ann.6754`.</summary>
    public string Process { get; set; } = "";

    /// <summary>The program, as its login says.</summary>
    public string App { get; set; } = "";

    /// <summary>The client is XRootD's library, which opens files again after a broken connection.</summary>
    public bool ReopensFiles { get; set; }

    /// <summary>Where names are asked, as the client was sent from there; null: nobody has said.</summary>
    public (string Host, int Port)? Manager { get; set; }

    /// <summary>Which files the client has opened at this port, and with which keys.</summary>
    public OpenedPaths Opened { get; } = new();

    /// <summary>At the port for names: the keys that its login has brought from <see cref="Opened"/>.</summary>
    public string ChecksumKeys { get; set; } = "";

    /// <summary>Is cancelled when the client has come back by a new connection.</summary>
    public CancellationToken Ending => _ending.Token;

    /// <summary>The connection by which bytes go; the first one if there is no such number.</summary>
    public ResponseWriter Stream(byte number) => _streams.GetValueOrDefault(number)?.Writer ?? first;

    /// <summary>The connection by which the bytes of a write come; null: the first one.</summary>
    public BoundConnection? FindSourceOf(Request write) =>
        FrameReader.BringsBytes(write.Code) && write.PayloadLength > 0
            ? _streams.GetValueOrDefault(write.Byte(16))
            : null;

    /// <summary>The number of a further connection; null: there are enough.</summary>
    public byte? AddStream(BoundConnection stream)
    {
        for (byte number = 1; number <= MaxStreams; number++)
            if (_streams.TryAdd(number, stream))
                return number;
        return null;
    }

    public void RemoveStream(byte number) => _streams.TryRemove(number, out _);

    /// <summary>Ends the session; returns when nothing of it runs any more.</summary>
    public async Task EndAsync()
    {
        await _ending.CancelAsync();
        await _ended.Task;
    }

    public void HasEnded() => _ended.TrySetResult();
}
