using System.Buffers.Binary;
using System.ComponentModel;
using System.Net.Sockets;
using System.Text;
using Akka.Configuration;
using Eos.Kernel;

namespace Eos.Remoting;

/// <summary>
/// Detects releases that are incompatible with this one. Eos up to 0.1 used its own actor engine, whose connections
/// start with "AKEM". The following release has no <see cref="MessageLevels"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EarlierVersion
{
    private const byte Hello = 0x41,
        Refuse = 0x44,
        NotOurProtocol = 1;
    private const int HeaderSize = 9;

    private const string Explanation =
        "this node runs a later version of Eos, which nodes and clients of earlier versions cannot connect to: stop all nodes, then start them with one version";

    /// <summary>
    /// The version probe: a one-byte frame that no version sends for any other purpose. An earlier version replies with
    /// a rejection. This version replies with its name, but only over TLS.
    /// </summary>
    internal static readonly byte[] VersionProbe = [1, 0, 0, 0, 0];

    /// <summary>The connect timeout, which is how long an unreachable host delays the start of a node.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Returns the <c>host:port</c> addresses that run an earlier version, omitting those that do not respond.
    /// </summary>
    /// <param name="config">The configuration that contains the key or names the certificate file, if any.</param>
    public static async Task<string[]> FindAsync(Config config, IEnumerable<string> places)
    {
        var credentials = Credentials.From(config);
        var found = await Task.WhenAll(
                places.Select(async place =>
                    (Place: place, IsEarlier: await IsRunningAtAsync(place, credentials).ConfigureAwait(false))
                )
            )
            .ConfigureAwait(false);
        return [.. found.Where(f => f.IsEarlier).Select(f => f.Place)];
    }

    private static async Task<bool> IsRunningAtAsync(string place, Credentials credentials)
    {
        try
        {
            // Nodes with a certificate file used TLS in all versions. Other nodes did not use it up to 0.1.
            if (!credentials.AreFromFile && await ProbeAsync(place, null).ConfigureAwait(false))
                return true;
            return credentials.Exist && await ProbeAsync(place, credentials).ConfigureAwait(false);
        }
        catch (Exception e)
            when (e is SocketException or IOException or OperationCanceledException or ConnectionRejectedException)
        {
            return false;
        }
    }

    /// <param name="credentials">The TLS credentials, or null to probe without TLS.</param>
    private static async Task<bool> ProbeAsync(string place, Credentials? credentials)
    {
        var colon = place.LastIndexOf(':');
        using var limit = new CancellationTokenSource(ConnectTimeout);
        using var socket = await HostSockets
            .ConnectAsync(place[..colon], int.Parse(place.AsSpan(colon + 1)), limit.Token)
            .ConfigureAwait(false);
        using var stream = new NetworkStream(socket);
        limit.CancelAfter(ResponseTimeout);
        if (credentials is null)
            return await RejectsPlaintextProbeAsync(stream, limit.Token).ConfigureAwait(false);

        await using var secure = await credentials
            .ConnectAsync(stream, "", isNode: true, limit.Token)
            .ConfigureAwait(false);
        return await RejectsProbeAsync(secure, limit.Token).ConfigureAwait(false) || !MessageLevels.AreAgreed(secure);
    }

    /// <summary>Probes without TLS. Later versions leave the probe unread, which resets the connection.</summary>
    private static async Task<bool> RejectsPlaintextProbeAsync(Stream connection, CancellationToken cancel)
    {
        try
        {
            return await RejectsProbeAsync(connection, cancel).ConfigureAwait(false);
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Checks whether a frame received over TLS is the version probe.</summary>
    internal static bool IsVersionProbe(ReadOnlySpan<byte> frame) => frame is [0];

    /// <summary>Peeks at the first bytes of a connection to detect an earlier version or a version probe.</summary>
    internal static async Task<PreambleKind> PeekAsync(Socket socket, CancellationToken cancel)
    {
        var head = new byte[HeaderSize];
        var count = await socket.ReceiveAsync(head, SocketFlags.Peek, cancel).ConfigureAwait(false);
        if (count >= VersionProbe.Length && head.AsSpan(0, VersionProbe.Length).SequenceEqual(VersionProbe))
            return PreambleKind.Question;
        return count == HeaderSize && head[4] == Hello && head.AsSpan(5).SequenceEqual("AKEM"u8)
            ? PreambleKind.EarlierVersion
            : PreambleKind.Other;
    }

    /// <summary>Sends an earlier version the reason for its rejection in its own protocol, for its log.</summary>
    internal static async Task SendRejectionAsync(Socket socket, CancellationToken cancel)
    {
        using var body = new MemoryStream();
        using var writer = new BinaryWriter(body);
        writer.Write(Refuse);
        writer.Write(NotOurProtocol);
        writer.Write7BitEncodedInt(Encoding.UTF8.GetByteCount(Explanation) + 1);
        writer.Write(Encoding.UTF8.GetBytes(Explanation));
        var frame = new byte[4 + body.Length];
        BinaryPrimitives.WriteInt32LittleEndian(frame, (int)body.Length);
        body.ToArray().CopyTo(frame, 4);
        await socket.SendAsync(frame, cancel).ConfigureAwait(false);
        socket.Shutdown(SocketShutdown.Send);
    }

    /// <summary>Sends the version probe, and checks whether an earlier version responds.</summary>
    private static async Task<bool> RejectsProbeAsync(Stream connection, CancellationToken cancel)
    {
        await connection.WriteAsync(VersionProbe, cancel).ConfigureAwait(false);
        var head = new byte[5];
        var count = await connection
            .ReadAtLeastAsync(head, head.Length, throwOnEndOfStream: false, cancel)
            .ConfigureAwait(false);
        return count == head.Length && head[4] == Refuse;
    }

    /// <summary>The classification of a connection's first bytes.</summary>
    internal enum PreambleKind
    {
        /// <summary>TLS, as expected, or anything else that the TLS handshake will reject.</summary>
        Other,
        Question,
        EarlierVersion,
    }
}
