using System.Buffers.Binary;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Mail;
using System.Net.Sockets;
using System.Text;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Workflows;

/// <summary>Notifies external systems of an event. Each call completes when the receiver has accepted it.</summary>
internal static class WorkflowNotifier
{
    private const int RedisPort = 6379,
        StompPort = 61_613,
        GrpcPort = 50_051,
        SmtpPort = 25;

    /// <summary>The reply to PUBLISH is the number of clients that have received the message.</summary>
    private const string NoSubscribers = ":0";

    /// <exception cref="SmtpException">The mail was not accepted.</exception>
    public static async Task MailAsync(
        WorkflowAction.Mail mail,
        WorkflowJob job,
        WorkflowSettings settings,
        CancellationToken cancel
    )
    {
        var server = new Uri($"smtp://{settings.MailServer}");
        var (host, port) = (server.DnsSafeHost, server.Port > 0 ? server.Port : SmtpPort);
        if (server.HostNameType == UriHostNameType.Dns)
        {
            // SmtpClient takes no socket, and would wait at the first silent address until the action times out.
            using var probe = await HostSockets.ConnectAsync(host, port, cancel);
            host = $"{((IPEndPoint)probe.RemoteEndPoint!).Address}";
        }

        using var client = new SmtpClient(host, port);
        var subject = $"{job.Instance} ({job.Host}) {job.Event.Name} (fxid={job.Event.File})";
        using var message = new MailMessage(settings.MailSender, mail.To, subject, job.ExpandPlaceholders(mail.Text));

        // SmtpClient ignores cancellation while it connects, and blocks a thread while it waits for the server to
        // accept the message. Disposing it closes the connection.
        var sending = SendOnThreadPoolAsync();
        _ = sending.WhenEndedAsync(); // This observes the error of an abandoned attempt.
        await sending.WaitAsync(cancel);

        async Task SendOnThreadPoolAsync()
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            await client.SendMailAsync(message, cancel);
        }
    }

    /// <exception cref="IOException">Delivery failed. Socket and HTTP exceptions also propagate.</exception>
    /// <exception cref="OperationCanceledException">The call timed out or was cancelled.</exception>
    public static async Task SendAsync(WorkflowAction.Notice notice, string json, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(notice.Timeout);
        await (
            notice.Protocol switch
            {
                "http" => PostAsync(notice, json, limit.Token),
                "grpc" => CallGrpcAsync(notice, json, limit.Token),
                "activemq" => StompAsync(notice, json, limit.Token),
                _ => PublishAsync(notice, json, limit.Token),
            }
        );
    }

    private static async Task PostAsync(WorkflowAction.Notice notice, string json, CancellationToken cancel)
    {
        var url = new UriBuilder(notice.Address);
        if (notice.Port > 0)
            url.Port = notice.Port;
        using var http = DirectHttp.Client(notice.Timeout);
        using var request = new HttpRequestMessage(HttpMethod.Post, url.Uri);
        request.Content = new StringContent(json, Encoding.UTF8, "application/json");
        if (notice.Token is { } token)
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        using var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancel);
        answer.EnsureSuccessStatusCode();
    }

    /// <summary>Makes one gRPC call without TLS, with the JSON text in field 1 of the request.</summary>
    private static async Task CallGrpcAsync(WorkflowAction.Notice notice, string json, CancellationToken cancel)
    {
        var message = new FieldWriter();
        message.Text(1, json);
        byte[] frame = [0, 0, 0, 0, 0, .. message.Written.Span];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.Written.Length);
        var url = HttpUrl.Build(notice.Address, notice.Port > 0 ? notice.Port : GrpcPort, "/eos.rpc.Eos/Notify");
        using var http = DirectHttp.Client(notice.Timeout);
        using var request = new HttpRequestMessage(HttpMethod.Post, url)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { { "te", "trailers" } },
            Content = new ByteArrayContent(frame)
            {
                Headers = { ContentType = new MediaTypeHeaderValue("application/grpc") },
            },
        };
        using var answer = await http.SendAsync(request, cancel);
        var status = answer
            .TrailingHeaders.Concat(answer.Headers)
            .FirstOrDefault(header => header.Key == "grpc-status");
        if (status.Value?.First() is var code and not "0")
            throw new IOException($"the gRPC call failed: its status is {code ?? "missing"}");
        if (!IsSuccess(await answer.Content.ReadAsByteArrayAsync(cancel)))
            throw new IOException("the gRPC response does not report success");
    }

    /// <summary>Reads the success flag, field 1 of the response, after the 5-byte frame header.</summary>
    private static bool IsSuccess(byte[] frame)
    {
        try
        {
            return frame.Length > 5 && new FieldReader(frame.AsMemory(5)).Flag(1);
        }
        catch (InvalidDataException malformed)
        {
            throw new IOException($"the gRPC response is malformed: {ErrorText.Of(malformed)}");
        }
    }

    private static Task PublishAsync(WorkflowAction.Notice notice, string json, CancellationToken cancel) =>
        ExchangeAsync(
            notice,
            RedisPort,
            $"*3\r\n{Bulk("PUBLISH")}{Bulk(notice.Channel)}{Bulk(json)}",
            ":",
            "-",
            cancel
        );

    private static Task StompAsync(WorkflowAction.Notice notice, string json, CancellationToken cancel)
    {
        var queue = notice.Channel.StartsWith('/') ? notice.Channel : $"/queue/{notice.Channel}";
        var frames =
            $"CONNECT\naccept-version:1.0\nhost:{notice.Address}\n\n\0"
            + $"SEND\ndestination:{queue}\ncontent-type:application/json\npersistent:true\nreceipt:1\n\n{json}\0";
        return ExchangeAsync(notice, StompPort, frames, "RECEIPT", "ERROR", cancel);
    }

    private static string Bulk(string text) => $"${Encoding.UTF8.GetByteCount(text)}\r\n{text}\r\n";

    /// <summary>Sends the text and reads lines until one starts with the success or the failure prefix.</summary>
    private static async Task ExchangeAsync(
        WorkflowAction.Notice notice,
        int defaultPort,
        string text,
        string success,
        string failure,
        CancellationToken cancel
    )
    {
        var port = notice.Port > 0 ? notice.Port : defaultPort;
        using var socket = await HostSockets.ConnectAsync(notice.Address, port, cancel);
        await using var stream = new NetworkStream(socket);
        await stream.WriteAsync(Encoding.UTF8.GetBytes(text), cancel);
        using var lines = new StreamReader(stream);
        while ((await lines.ReadLineAsync(cancel))?.TrimStart('\0') is { } line)
        {
            if (line == NoSubscribers)
                throw new IOException($"no subscriber of the channel '{notice.Channel}' received the notification");
            if (line.StartsWith(success, StringComparison.Ordinal))
                return;
            if (line.StartsWith(failure, StringComparison.Ordinal))
                throw new IOException($"the server replied with an error: {line}");
        }
        throw new IOException("the server closed the connection without a response");
    }
}
