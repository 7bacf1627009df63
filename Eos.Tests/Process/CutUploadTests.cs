using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

public sealed class CutUploadTests
{
    /// <summary>The header of a TLS record of 4 KiB, and one byte of it.</summary>
    private static readonly byte[] PartialRecord = [0x17, 3, 3, 0x10, 0, 1];

    [Fact]
    public async Task An_upload_that_is_reset_or_ends_within_a_TLS_record_stores_nothing_and_logs_no_exception()
    {
        string[] settings = ["http.ssl.automatic=on", "http.ssl.port=0", "dav.ssl-port=0", "s3.ssl-port=0"];
        await using var node = await EosProcess.StartedAsync([
            .. settings.SelectMany(one => new[] { "--set", $"eos.{one}" }),
        ]);
        (await node.CliAsync("chmod", "777", "/eos/dev")).MustBe(Errno.None, "");

        await CutAsync(node, socket => socket.Close(timeout: 0));
        await CutAsync(node, socket =>
        {
            socket.Send(PartialRecord);
            socket.Shutdown(SocketShutdown.Send);
        });

        (await node.CliAsync("cat", "/eos/dev/cut")).MustBe(Errno.NoEntry, "");
        Assert.Equal(0, await node.StopAsync());
        Assert.DoesNotMatch("Kestrel|Connection id", node.LastLines(1000));
    }

    private static async Task CutAsync(EosProcess node, Action<Socket> cut)
    {
        using var http = OwnHttp.Client();
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.ImportFromPem(await http.GetStringAsync($"http://{node.Status.Http}/ca.pem"));
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPEndPoint.Parse(node.Status.Values["davs"]));
        await using var tls = new SslStream(new NetworkStream(socket));
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions { TargetHost = "localhost", CertificateChainPolicy = policy }
        );

        await tls.WriteAsync(
            Encoding.ASCII.GetBytes(
                $"PUT /eos/dev/cut HTTP/1.1\r\nHost: x\r\n{TestUser.Header}\r\nContent-Length: 8000000\r\n\r\n"
            )
        );
        await tls.WriteAsync(new byte[2_000_000]);
        await Eventually.True(HasPartialReplica, "the upload has begun");
        cut(socket);
        await Eventually.True(() => !HasPartialReplica(), "the upload is discarded");

        bool HasPartialReplica() =>
            Directory.GetFiles(Path.Combine(node.Data, "fst"), "*.part", SearchOption.AllDirectories).Length > 0;
    }
}
