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
/// Asks a node for its canonical address. An actor system accepts messages only under that address, but users may enter
/// any name of its machine.
/// </summary>
internal sealed class NodeProbe(Config config)
{
    private const byte NameTag = 0x4e;
    private const int LongestName = 1 << 10;
    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(2);

    private readonly Credentials _credentials = Credentials.From(config);

    /// <summary>Returns a node's response to <see cref="EarlierVersion.Question"/> over TLS.</summary>
    public static ByteString Answer(Address self) =>
        ByteString.CopyFrom([NameTag, .. Encoding.UTF8.GetBytes($"{self.Host}:{self.Port}")]);

    /// <param name="place">The <c>host:port</c> of the node's remoting endpoint.</param>
    public async Task<NodeFinding> AskAsync(string place, CancellationToken cancel)
    {
        var colon = place.LastIndexOf(':');
        var host = place[..colon].Trim('[', ']');
        var port = int.Parse(place.AsSpan(colon + 1), CultureInfo.InvariantCulture);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(ConnectLimit);
        try
        {
            using var socket = await HostSockets.ConnectAsync(host, port, limit.Token).ConfigureAwait(false);
            limit.CancelAfter(AnswerLimit);
            await using var stream = await _credentials
                .ConnectAsync(new NetworkStream(socket), "", isNode: false, limit.Token)
                .ConfigureAwait(false);
            var name = await NameAsync(stream, limit.Token).ConfigureAwait(false);
            return new NodeFinding(place, name, $"{place} is running and accepts the key, but does not serve the namespace yet");
        }
        catch (RefusedException refused)
        {
            return _credentials.AreOfFile
                ? new NodeFinding(place, null, $"{place} can't be used: {refused.Message}", IsRefused: true)
                : Refusal(place);
        }
        catch (IOException e) when (IsAlert(e))
        {
            return Refusal(place);
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            return new NodeFinding(place, null, $"{place}: {ErrorText.Of(e)}");
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return new NodeFinding(place, null, $"{place} does not respond");
        }
    }

    private NodeFinding Refusal(string place) =>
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

    private static async Task<string> NameAsync(Stream stream, CancellationToken cancel)
    {
        await stream.WriteAsync(EarlierVersion.Question, cancel).ConfigureAwait(false);
        var head = new byte[5];
        await stream.ReadExactlyAsync(head, cancel).ConfigureAwait(false);
        var length = BinaryPrimitives.ReadInt32LittleEndian(head) - 1;
        if (head[4] != NameTag || length is < 1 or > LongestName)
            throw new IOException("the response is not a node name");
        var name = new byte[length];
        await stream.ReadExactlyAsync(name, cancel).ConfigureAwait(false);
        return Encoding.UTF8.GetString(name);
    }
}

/// <summary>The result of probing an address.</summary>
/// <param name="Name">The node's canonical <c>host:port</c>, or null if no node responded.</param>
/// <param name="Problem">The reason why the node can't be used, or not yet.</param>
/// <param name="IsRefused">Whether the node rejected this caller.</param>
internal sealed record NodeFinding(string Place, string? Name, string Problem, bool IsRefused = false);
