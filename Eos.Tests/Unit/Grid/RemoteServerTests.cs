using System.Net;
using Eos.Host.Authentication;
using Eos.Host.Http;
using Eos.Host.XRootD;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Grid;

/// <summary>Which web servers of the test a third-party copy talks to.</summary>
public sealed class RemoteServerTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_node_that_encrypts_contents_follows_no_redirection_out_of_TLS()
    {
        await using var plain = await WebServer.StartAsync();
        await using var secure = await WebServer.StartAsync(new GridAuthority(_folder.Path).Sign("localhost"));
        secure.Pages["/f"] = http =>
        {
            http.Response.Redirect($"{plain.Url}/f");
            return Task.CompletedTask;
        };

        var refusal = await Assert.ThrowsAsync<EosException>(() => GetAsync(secure));

        Assert.Equal((Errno.AccessDenied, 1, 0), (refusal.Why, secure.Requests.Count, plain.Requests.Count));
    }

    /// <summary>The leave that a client gets to show a proxy is for its own handshake alone.</summary>
    [Fact]
    public async Task No_user_passes_for_a_server_with_a_proxy_in_its_name()
    {
        var user = new GridAuthority(_folder.Path).Sign("Ann Lee");
        var proxy = GridAuthority.MakeProxy(user, $"CN=localhost, {user.Certificate.Subject}");
        var authorities = new ClientAuthorities(_folder.Path, SystemClock.Instance);
        bool IsBelieved() => authorities.BelieveServer(proxy.Certificate, [user.Certificate]);

        var leave = ProxyHandshake.Begin();
        await using var server = await WebServer.StartAsync(proxy);
        Assert.True(IsBelieved());

        leave.Dispose();

        Assert.ThrowsAny<System.Security.Cryptography.CryptographicException>(() => IsBelieved());
        Assert.Equal(502, (await Assert.ThrowsAsync<HttpRefusal>(() => GetAsync(server))).Status);
        Assert.Empty(server.Requests);
    }

    private async Task GetAsync(WebServer server)
    {
        var order = new CopyRequest(true, new Uri($"{server.Url}/f"), [], true, [], false);
        var addresses = CopySources.For(IPAddress.Loopback, new IPEndPoint(IPAddress.Loopback, 0), 0);
        using var remote = new RemoteServer(order, addresses, new SourceAuthorities(_folder.Path), Eventually.Timeout)
        {
            NeedsTls = true,
        };
        using var answer = await remote.SendAsync(HttpMethod.Get, _ => { }, default);
    }
}
