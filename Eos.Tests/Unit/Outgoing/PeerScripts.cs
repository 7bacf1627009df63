using System.Buffers.Binary;
using System.Text;
using Eos.Kernel;
using Script = System.Func<System.IO.Stream, System.Threading.CancellationToken, System.Threading.Tasks.Task>;

namespace Eos.Tests.Unit.Outgoing;

/// <summary>The point of an exchange at which a peer stops making progress.</summary>
internal enum Stage
{
    Connect,
    TlsHandshake,

    /// <summary>The peer never reads a large request.</summary>
    Sending,
    Headers,
    Body,
    ErrorBody,
    EndlessWait,
    EndlessWaitResponse,
    EndlessEmptyChunks,
}

/// <summary>Plays the other side of HTTP, of line protocols and of XRootD, up to a stage.</summary>
internal static class PeerScripts
{
    public const int RootFileSize = 12;

    private const ushort Ok = 0,
        OkSoFar = 4000,
        Wait = 4005,
        WaitResponse = 4006;

    public static Script? Http(Stage stage) =>
        Lines(stage, $"HTTP/1.1 {(stage == Stage.ErrorBody ? 403 : 200)} X\r\nContent-Length: 1000\r\n\r\n<");

    /// <param name="partialReply">What the peer sends before it goes silent in the middle of its reply.</param>
    public static Script? Lines(Stage stage, string partialReply) =>
        stage switch
        {
            Stage.Connect => null,
            Stage.TlsHandshake or Stage.Sending => (_, _) => Task.CompletedTask,
            Stage.Headers => (stream, cancel) => stream.CopyToAsync(Stream.Null, cancel),
            _ => async (stream, cancel) =>
            {
                await stream.ReadExactlyAsync(new byte[1], cancel);
                await stream.WriteAsync(Encoding.ASCII.GetBytes(partialReply), cancel);
                await stream.CopyToAsync(Stream.Null, cancel);
            },
        };

    /// <summary>A mail server speaks first. This one goes silent after it has asked for the message.</summary>
    public static Script? Smtp(Stage stage) =>
        stage != Stage.Body
            ? Lines(stage, "")
            : async (stream, cancel) =>
            {
                using var commands = new StreamReader(stream, leaveOpen: true);
                foreach (var code in (int[])[220, 250, 250, 250, 354])
                {
                    await stream.WriteAsync(Encoding.ASCII.GetBytes($"{code} ok\r\n"), cancel);
                    await commands.ReadLineAsync(cancel);
                }
            };

    public static Script SlowHttp(string body, TimeSpan pause) =>
        async (stream, cancel) =>
        {
            await stream.ReadExactlyAsync(new byte[1], cancel);
            var headers = $"HTTP/1.1 200 OK\r\nContent-Length: {body.Length}\r\n\r\n";
            await stream.WriteAsync(Encoding.ASCII.GetBytes(headers), cancel);
            await DripAsync(stream, Encoding.ASCII.GetBytes(body), pause, cancel);
        };

    public static Script? Root(Stage stage) =>
        stage is Stage.Connect or Stage.Headers
            ? Lines(stage, "")
            : async (stream, cancel) =>
            {
                await NegotiateAsync(stream, wantsTls: stage == Stage.TlsHandshake, cancel);
                if (stage == Stage.TlsHandshake)
                    return;

                await AnswerAsync(stream, Ok, new byte[16], cancel);
                while (stage == Stage.EndlessWait)
                    await AnswerAsync(stream, Wait, [0, 0, 0, 1], cancel);

                await OpenAsync(stream, cancel);
                if (stage == Stage.Body)
                    await stream.WriteAsync(Frame(Ok, new byte[RootFileSize]).AsMemory(..^1), cancel);

                var filler =
                    stage == Stage.EndlessWaitResponse ? Frame(WaitResponse, [0, 0, 0, 9]) : Frame(OkSoFar, []);
                for (; stage != Stage.Body; await RealTime.DelayAsync(TimeSpan.FromMilliseconds(100), cancel))
                    await stream.WriteAsync(filler, cancel);
            };

    public static Script SlowRoot(TimeSpan pause) =>
        async (stream, cancel) =>
        {
            await NegotiateAsync(stream, wantsTls: false, cancel);
            await AnswerAsync(stream, Ok, new byte[16], cancel);
            await OpenAsync(stream, cancel);
            var data = Frame(Ok, new byte[RootFileSize]);
            await stream.WriteAsync(data.AsMemory(..8), cancel);
            await DripAsync(stream, data[8..], pause, cancel);
        };

    /// <summary>Sends the bytes in about a dozen pieces, with a pause before each.</summary>
    private static async Task DripAsync(Stream stream, byte[] bytes, TimeSpan pause, CancellationToken cancel)
    {
        foreach (var piece in bytes.Chunk(bytes.Length / 12))
        {
            await RealTime.DelayAsync(pause, cancel);
            await stream.WriteAsync(piece, cancel);
        }
    }

    private static async Task NegotiateAsync(Stream stream, bool wantsTls, CancellationToken cancel)
    {
        await stream.ReadExactlyAsync(new byte[20], cancel);
        await stream.WriteAsync(Frame(Ok, new byte[8]), cancel);
        await AnswerAsync(stream, Ok, [0, 0, 5, 0, (byte)(wantsTls ? 0x44 : 0), 0, 0, 0], cancel);
    }

    private static Task OpenAsync(Stream stream, CancellationToken cancel) =>
        AnswerAsync(stream, Ok, [.. new byte[12], .. Encoding.ASCII.GetBytes($"1 {RootFileSize} 0 0")], cancel);

    private static async Task AnswerAsync(Stream stream, ushort status, byte[] body, CancellationToken cancel)
    {
        var request = new byte[24];
        await stream.ReadExactlyAsync(request, cancel);
        await stream.ReadExactlyAsync(new byte[BinaryPrimitives.ReadInt32BigEndian(request.AsSpan(20))], cancel);
        await stream.WriteAsync(Frame(status, body), cancel);
    }

    private static byte[] Frame(ushort status, byte[] body)
    {
        byte[] frame = [.. new byte[8], .. body];
        BinaryPrimitives.WriteUInt16BigEndian(frame.AsSpan(2), status);
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(4), body.Length);
        return frame;
    }
}
