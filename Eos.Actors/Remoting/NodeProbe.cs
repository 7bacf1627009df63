using System.Buffers.Binary;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Eos.Kernel;
using Google.Protobuf;

namespace Eos.Remoting;

/// <summary>
/// Asks a node for its canonical address and its levels. An actor system accepts messages only under that address, but
/// users may enter any name of its machine.
/// </summary>
internal sealed class NodeProbe(Config config)
{
    private const byte NameTag = 0x4e;
    private const byte LevelsTag = 0x4c;
    private const int MaxTextLength = 1 << 10;
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(2);

    private readonly Credentials _credentials = Credentials.From(config);

    /// <summary>Returns a node's response to <see cref="EarlierVersion.VersionProbe"/> over TLS.</summary>
    public static ByteString[] CreateResponse(Address self) =>
        [CreateFrame(NameTag, $"{self.Host}:{self.Port}"), CreateFrame(LevelsTag, $"{Levels.Current}")];

    /// <param name="place">The <c>host:port</c> of the node's remoting endpoint.</param>
    public async Task<NodeProbeResult> ProbeAsync(string place, CancellationToken cancel)
    {
        var colon = place.LastIndexOf(':');
        var host = place[..colon].Trim('[', ']');
        var port = int.Parse(place.AsSpan(colon + 1), CultureInfo.InvariantCulture);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(ConnectTimeout);
        try
        {
            using var socket = await HostSockets.ConnectAsync(host, port, limit.Token).ConfigureAwait(false);
            limit.CancelAfter(ResponseTimeout);
            await using var stream = await _credentials
                .ConnectAsync(new NetworkStream(socket), "", isNode: false, limit.Token)
                .ConfigureAwait(false);
            await stream.WriteAsync(EarlierVersion.VersionProbe, limit.Token).ConfigureAwait(false);
            var name = await ReadFrameAsync(stream, NameTag, limit.Token).ConfigureAwait(false)
                ?? throw new EndOfStreamException();
            var levels = await ReadFrameAsync(stream, LevelsTag, limit.Token).ConfigureAwait(false);
            return new NodeProbeResult(
                place,
                name,
                $"{place} is running and accepts the key, but does not serve the namespace yet"
            )
            {
                Levels = Levels.Parse(levels ?? ""),
            };
        }
        catch (ConnectionRejectedException refused)
        {
            return _credentials.AreFromFile
                ? new NodeProbeResult(place, null, $"{place} can't be used: {refused.Message}", IsRefused: true)
                : KeyRejected(place);
        }
        catch (IOException e) when (IsAlert(e))
        {
            return KeyRejected(place);
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            return new NodeProbeResult(place, null, $"{place}: {ErrorText.Of(e)}");
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return new NodeProbeResult(place, null, $"{place} does not respond");
        }
    }

    private NodeProbeResult KeyRejected(string place) =>
        new(
            place,
            null,
            _credentials.Exist
                ? $"{place} has a different key, or is not a cluster port such as 2552"
                : $"{place} requires a key: specify the instance's key file with --key or EOS_KEYTAB",
            IsRefused: true
        );

    /// <summary>
    /// Checks for a TLS alert, which a node that rejects a certificate sends after the caller's part of the handshake.
    /// A node that only closes the connection is stopping or overloaded.
    /// </summary>
    private static bool IsAlert(IOException e) => e.InnerException is not (null or SocketException);

    private static ByteString CreateFrame(byte tag, string text) =>
        ByteString.CopyFrom([tag, .. Encoding.UTF8.GetBytes(text)]);

    /// <summary>Returns the text of the next frame, or null if the node has closed the connection.</summary>
    private static async Task<string?> ReadFrameAsync(Stream stream, byte tag, CancellationToken cancel)
    {
        var head = new byte[5];
        var count = await stream
            .ReadAtLeastAsync(head, head.Length, throwOnEndOfStream: false, cancel)
            .ConfigureAwait(false);
        if (count < head.Length)
            return null;
        var length = BinaryPrimitives.ReadInt32LittleEndian(head) - 1;
        if (head[4] != tag || length is < 1 or > MaxTextLength)
            throw new IOException("the response is not a node name");
        var text = new byte[length];
        await stream.ReadExactlyAsync(text, cancel).ConfigureAwait(false);
        return Encoding.UTF8.GetString(text);
    }
}

/// <summary>The result of probing an address.</summary>
/// <param name="Name">The node's canonical <c>host:port</c>, or null if no node responded.</param>
/// <param name="Problem">The reason why the node can't be used, or not yet.</param>
/// <param name="IsRefused">Whether the node rejected this caller.</param>
internal sealed record NodeProbeResult(string Address, string? Name, string Problem, bool IsRefused = false)
{
    /// <summary>The node's levels, or null if it did not report any, as releases up to 0.6.0 don't.</summary>
    public Levels? Levels { get; init; }
}
