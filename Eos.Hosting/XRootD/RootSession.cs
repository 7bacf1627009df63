using System.Collections.Concurrent;
using System.Net;
using Eos.Host.Authentication;
using Eos.Host.Callers;

namespace Eos.Host.XRootD;

/// <summary>
/// Holds the identity and connections of a logged-in client. Requests arrive on the first connection; additional
/// connections carry only file data.
/// </summary>
/// <param name="id">A secret 16-byte id. Anyone who has the id can end or join the session.</param>
/// <param name="host">The client's address.</param>
/// <param name="serverAddress">The address and port at which the client reached this node.</param>
internal sealed class RootSession(Guid id, string host, (string Host, int Port) serverAddress, ResponseWriter first)
{
    private const int MaxStreams = 15;

    private readonly ConcurrentDictionary<byte, BoundConnection> _streams = new();
    private readonly CancellationTokenSource _ending = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Guid Id => id;

    public string Host => host;

    public (string Host, int Port) ServerAddress => serverAddress;

    /// <summary>The local endpoint of the first connection.</summary>
    public required IPEndPoint LocalEndPoint { get; init; }

    /// <summary>The certificate authorities that are trusted for the sources of third-party copies.</summary>
    public required SourceAuthorities Authorities { get; init; }

    /// <summary>Decides about third-party copies.</summary>
    public required NetworkGuard Network { get; init; }

    /// <summary>Whether the first connection uses TLS.</summary>
    public bool IsSecure { get; set; }

    public ClientIdentity Client { get; set; } = ClientIdentity.Nobody;

    /// <summary>The user and process id from the login, such as <c>ann.6754</c>.</summary>
    public string Process { get; set; } = "";

    /// <summary>The application name from the login.</summary>
    public string App { get; set; } = "";

    /// <summary>Whether the client is the XRootD library, which reopens files after a connection failure.</summary>
    public bool ReopensFiles { get; set; }

    /// <summary>The namespace port that redirected the client, or null if it is unknown.</summary>
    public (string Host, int Port)? Manager { get; set; }

    /// <summary>The paths that the client has opened on this port, with their query keys.</summary>
    public OpenedPaths Opened { get; } = new();

    /// <summary>The keys from <see cref="Opened"/> that the login carried to the namespace port.</summary>
    public string ChecksumKeys { get; set; } = "";

    /// <summary>A token that is canceled when the client has reconnected.</summary>
    public CancellationToken Ending => _ending.Token;

    /// <summary>Returns the writer of a bound connection, or of the first one if the number is unknown.</summary>
    public ResponseWriter Stream(byte number) => _streams.GetValueOrDefault(number)?.Writer ?? first;

    /// <summary>Returns the bound connection that carries a write's data, or null for the first connection.</summary>
    public BoundConnection? FindSourceOf(Request write) =>
        FrameReader.HasStreamedPayload(write.Code) && write.PayloadLength > 0
            ? _streams.GetValueOrDefault(write.Byte(16))
            : null;

    /// <summary>Adds a bound connection and returns its number, or null if the limit is reached.</summary>
    public byte? AddStream(BoundConnection stream)
    {
        for (byte number = 1; number <= MaxStreams; number++)
            if (_streams.TryAdd(number, stream))
                return number;
        return null;
    }

    public void RemoveStream(byte number) => _streams.TryRemove(number, out _);

    /// <summary>Ends the session and waits until all its requests have finished.</summary>
    public async Task EndAsync()
    {
        await _ending.CancelAsync();
        await _ended.Task;
    }

    public void MarkEnded() => _ended.TrySetResult();
}
