using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests Kerberos logins over <c>root://</c> with the XRootD client tools.</summary>
public sealed class KerberosLoginTests : IAsyncLifetime
{
    private const int Auth = 3000,
        Refused = 3030;

    private readonly TemporaryFolder _folder = new();
    private readonly KerberosRealm _realm;
    private readonly EosProcess _node;

    public KerberosLoginTests()
    {
        _realm = new KerberosRealm(_folder);
        _node = new EosProcess { Environment = _realm.Environment };
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        _realm.Dispose();
        _folder.Dispose();
    }

    [KerberosFact]
    public async Task A_principal_is_mapped_by_the_vid_rules_and_its_credentials_cannot_be_replayed()
    {
        await _realm.StartAsync();
        var keytab = await _realm.AddServiceAsync("host/localhost");
        await _node.StartAsync("--set", $"eos.root.authentication.krb5-keytab={keytab}");
        await _node.AllowAnonymousAsync();
        var games = await _realm.AddUserAsync("games");
        Assert.Equal("99", await XRootDTools.UploadAsync(_node, "unknown", games));
        await RunCommandAsync("vid", "enable", "krb5");
        Assert.Equal("games", await XRootDTools.UploadAsync(_node, "known", games));
        await RunCommandAsync("vid", "set", "map", "-krb5", "backup/host1@EOS.TEST", "vuid:34");
        var backup = await _realm.AddUserAsync("backup/host1");
        Assert.Equal("backup", await XRootDTools.UploadAsync(_node, "mapped", backup));

        var credentials = await RecordCredentialsAsync(games);
        using var other = await RootClient.OpenedAsync(Port);
        Assert.Equal("&P=krb5,host/localhost@EOS.TEST&P=unix&P=host", other.AuthenticationMethods);
        var replayed = await other.AskAsync(Auth, "", credentials);
        Assert.Equal((Refused, "the Kerberos request has already been used"), (replayed.Number, replayed.Message));
        credentials[^1] ^= 1;
        Assert.Equal(Refused, (await other.AskAsync(Auth, "", credentials)).Number);
        Assert.Equal(Refused, (await other.AskAsync(Auth, "", credentials[..100])).Number);
        Assert.Equal(Refused, (await other.AskAsync(Auth, "", "krb5\0")).Number);
    }

    private int Port => int.Parse(_node.Status.Values["root"].Split(':')[1], CultureInfo.InvariantCulture);

    private async Task RunCommandAsync(params string[] args)
    {
        var outcome = await _node.CliAsync(args);
        Assert.True(outcome.Code == 0, outcome.Output + outcome.Error);
    }

    /// <summary>Relays a successful xrdfs login to the node and returns the credentials that xrdfs sent.</summary>
    private async Task<byte[]> RecordCredentialsAsync((string, string?)[] environment)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var asking = new XRootDTools(listener.LocalEndpoint.ToString()!, environment).AskAsync("stat", "/eos/dev");
        using var client = await listener.AcceptTcpClientAsync();
        using var node = new TcpClient();
        await node.ConnectAsync(IPAddress.Loopback, Port);
        var answering = node.GetStream().CopyToAsync(client.GetStream());

        const int handshakeLength = 20,
            headLength = 24;
        var bytes = new byte[handshakeLength];
        await PassAsync();
        while (true)
        {
            bytes = new byte[headLength];
            await PassAsync();
            var isCredentials = BinaryPrimitives.ReadUInt16BigEndian(bytes.AsSpan(2)) == Auth;
            bytes = new byte[BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(20))];
            await PassAsync();
            if (!isCredentials)
                continue;
            var passing = client.GetStream().CopyToAsync(node.GetStream());
            Assert.Contains("Flags:", await asking, StringComparison.Ordinal);
            await passing;
            node.Client.Shutdown(SocketShutdown.Send);
            await answering;
            return bytes;
        }

        async Task PassAsync()
        {
            await client.GetStream().ReadExactlyAsync(bytes);
            await node.GetStream().WriteAsync(bytes);
        }
    }
}
