using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Akka.Configuration;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Resp;

public sealed class RespTlsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Commands_large_values_and_QUIT_work_over_TLS()
    {
        await using var endpoint = await StartAsync();
        await using var client = await ConnectAsync(endpoint.Server.Port);
        var large = new string('x', 1 << 20);
        await client.WriteAsync(
            (byte[])
                [
                    .. RespClient.Command("set", "k", large),
                    .. RespClient.Command("get", "k"),
                    .. RespClient.Command("quit"),
                ]
        );
        using var limit = new CancellationTokenSource(Eventually.Timeout);
        using var answers = new MemoryStream();
        await client.CopyToAsync(answers, limit.Token);
        Assert.Equal($"+OK\r\n${1 << 20}\r\n{large}\r\n+OK\r\n", Encoding.ASCII.GetString(answers.ToArray()));
        await Eventually.True(() => endpoint.Server.Clients == 0, "the connection is over");
    }

    [Fact]
    public async Task A_client_that_sends_plain_text_or_stalls_the_handshake_is_disconnected()
    {
        await using var endpoint = await StartAsync("ssl.handshake-timeout = 5s");
        using var silent = await RespClient.ConnectAsync(endpoint.Server.Port);
        using var plain = await RespClient.ConnectAsync(endpoint.Server.Port);
        await plain.SendAsync(RespClient.Command("ping"));
        while (await plain.ReadAsync() != "<closed>")
        {
            // A TLS alert may arrive before the connection closes.
        }
        Assert.True(await silent.IsClosedAsync());
        await using var healthy = await ConnectAsync(endpoint.Server.Port);
        await healthy.WriteAsync(RespClient.Command("ping"));
        var answer = new byte[7];
        await healthy.ReadExactlyAsync(answer).AsTask().WaitAsync(Eventually.Timeout);
        Assert.Equal("+PONG\r\n", Encoding.ASCII.GetString(answer));
    }

    [Fact]
    public async Task A_missing_certificate_fails_startup_and_the_error_names_the_setting_or_path()
    {
        Assert.Contains(
            "needs eos.resp.ssl.certificate.path",
            (await Assert.ThrowsAsync<ConfigurationException>(() => RespDouble.StartAsync("enable-ssl = on"))).Message
        );
        var missing = await Assert.ThrowsAsync<ConfigurationException>(() =>
            RespDouble.StartAsync("enable-ssl = on, ssl.certificate.path = \"/nowhere.p12\"")
        );
        Assert.Contains("can't be read from /nowhere.p12", missing.Message);
    }

    private Task<RespDouble> StartAsync(string more = "") =>
        RespDouble.StartAsync(
            $"enable-ssl = on, ssl.certificate {{ path = \"{OwnCertificate.Write(_folder).Pkcs12}\", password = {OwnCertificate.Password} }}\n{more}"
        );

    private static async Task<SslStream> ConnectAsync(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, port);
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await stream.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                RemoteCertificateValidationCallback = (_, _, _, _) => true,
            }
        );
        return stream;
    }
}
