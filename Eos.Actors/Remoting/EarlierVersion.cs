using System.Buffers.Binary;
using System.ComponentModel;
using System.Net.Sockets;
using System.Text;
using Akka.Configuration;

namespace Eos.Remoting;

/// <summary>
/// Eos up to 0.1 ran on an actor engine of its own, whose connections begin with "AKEM" and speak nothing else. The
/// release after it has no <see cref="MessageLevels"/>. Neither can work with this one; here they are recognized.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EarlierVersion
{
    private const byte Hello = 0x41,
        Refuse = 0x44,
        NotOurProtocol = 1;
    private const int HeadSize = 9;

    private const string Explanation =
        "this node runs a later version of Eos, which nodes and clients of earlier versions can not connect to: "
        + "stop all nodes, then start them with one version";

    /// <summary>
    /// A frame of one byte that no version sends for another reason: an earlier one answers with a refusal, this one
    /// with its name, inside TLS only.
    /// </summary>
    internal static readonly byte[] Question = [1, 0, 0, 0, 0];

    /// <summary>A place without a machine costs this much at the start of a node.</summary>
    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The places, `host:port`, at which nodes of an earlier version run. Who does not answer is none.
    /// </summary>
    /// <param name="config">Has the key or the certificate file, if there is one.</param>
    public static async Task<string[]> FindAsync(Config config, IEnumerable<string> places)
    {
        var credentials = Credentials.From(config);
        var found = await Task.WhenAll(
                places.Select(async place =>
                    (Place: place, IsEarlier: await IsAtAsync(place, credentials).ConfigureAwait(false))
                )
            )
            .ConfigureAwait(false);
        return [.. found.Where(f => f.IsEarlier).Select(f => f.Place)];
    }

    private static async Task<bool> IsAtAsync(string place, Credentials credentials)
    {
        try
        {
            // nodes with a certificate file had TLS in all versions; others had none up to 0.1
            if (!credentials.AreOfFile && await AskAsync(place, null).ConfigureAwait(false))
                return true;
            return credentials.Exist && await AskAsync(place, credentials).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException or RefusedException)
        {
            return false;
        }
    }

    /// <param name="credentials">Null: without TLS.</param>
    private static async Task<bool> AskAsync(string place, Credentials? credentials)
    {
        var colon = place.LastIndexOf(':');
        using var client = new TcpClient();
        using var limit = new CancellationTokenSource(ConnectLimit);
        await client
            .ConnectAsync(place[..colon], int.Parse(place.AsSpan(colon + 1)), limit.Token)
            .ConfigureAwait(false);
        limit.CancelAfter(AnswerLimit);
        if (credentials is null)
            return await AnswersInTheClearAsync(client.GetStream(), limit.Token).ConfigureAwait(false);

        await using var secure = await credentials
            .ConnectAsync(client.GetStream(), "", isNode: true, limit.Token)
            .ConfigureAwait(false);
        return await AnswersAsync(secure, limit.Token).ConfigureAwait(false) || !MessageLevels.AreAgreed(secure);
    }

    /// <summary>Later versions close the connection with the question unread, which resets it.</summary>
    private static async Task<bool> AnswersInTheClearAsync(Stream connection, CancellationToken cancel)
    {
        try
        {
            return await AnswersAsync(connection, cancel).ConfigureAwait(false);
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Whether that is the question, inside of TLS.</summary>
    internal static bool IsQuestion(ReadOnlySpan<byte> frame) => frame is [0];

    /// <summary>How a client or node of an earlier version begins, or one that asks whether this is one.</summary>
    internal static async Task<Beginning> LookAsync(Socket socket, CancellationToken cancel)
    {
        var head = new byte[HeadSize];
        var count = await socket.ReceiveAsync(head, SocketFlags.Peek, cancel).ConfigureAwait(false);
        if (count >= Question.Length && head.AsSpan(0, Question.Length).SequenceEqual(Question))
            return Beginning.Question;
        return count == HeadSize && head[4] == Hello && head.AsSpan(5).SequenceEqual("AKEM"u8)
            ? Beginning.EarlierVersion
            : Beginning.Other;
    }

    /// <summary>Tells a system of an earlier version, in its own words, why it is refused; it logs the text.</summary>
    internal static async Task ExplainAsync(Socket socket, CancellationToken cancel)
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

    /// <summary>Whether a node of an earlier version answers on this connection.</summary>
    private static async Task<bool> AnswersAsync(Stream connection, CancellationToken cancel)
    {
        await connection.WriteAsync(Question, cancel).ConfigureAwait(false);
        var head = new byte[5];
        var count = await connection
            .ReadAtLeastAsync(head, head.Length, throwOnEndOfStream: false, cancel)
            .ConfigureAwait(false);
        return count == head.Length && head[4] == Refuse;
    }

    /// <summary>What a connection begins with.</summary>
    internal enum Beginning
    {
        /// <summary>TLS, as it should; or anything else, which TLS refuses.</summary>
        Other,
        Question,
        EarlierVersion,
    }
}
