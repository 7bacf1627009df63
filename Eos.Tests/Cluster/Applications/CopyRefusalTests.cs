using Eos.Hosting;
using Eos.Tests.Support;
using static Eos.Tests.Support.Application;

namespace Eos.Tests.Cluster;

/// <summary>Tests which third-party copies a new instance refuses over HTTP.</summary>
public sealed class CopyRefusalTests
{
    [Fact]
    public async Task HTTP_copies_only_after_the_command_and_only_for_users_and_listed_networks()
    {
        await using var other = await TemporaryInstance.StartAsync(options => options.WebDavPort = 0);
        await using var eos = await TemporaryInstance.StartAsync();
        await WriteTextAsync(other.Client, "/eos/dev/source", "theirs");
        await WriteTextAsync(eos.Client, "/eos/dev/own", "ours");
        await RunAsync(eos.Client, "chmod 777 /eos/dev");
        await RunAsync(eos.Client, "vid anonymous on");
        using var http = OwnHttp.Client($"http://127.0.0.1:{eos.Ports.Mgm}");

        await AssertRefusedAsync(eos.Token, 501, "eos network copies on");

        await RunAsync(eos.Client, "network copies on");
        await AssertRefusedAsync(eos.Token, 403, "127.0.0.1");

        await RunAsync(eos.Client, "network copies on 127.0.0.0/8");
        await AssertRefusedAsync("", 403, "needs credentials that are mapped to a user");
        Assert.Equal("own\nproc", await RunAsync(eos.Client, "ls /eos/dev"));
        Assert.Equal("proc\nsource", await RunAsync(other.Client, "ls /eos/dev"));

        await Eventually.Is(
            () => CopyAsync("pulled", "Source", "source", eos.Token),
            answer => answer.Status == 202,
            "the copy starts"
        );
        Assert.Equal("theirs", await ReadTextAsync(eos.Client, "/eos/dev/pulled"));

        async Task AssertRefusedAsync(string token, int status, string reason)
        {
            var pull = await Eventually.Is(
                () => CopyAsync("pulled", "Source", "source", token),
                answer => answer.Status == status,
                "the node has the setting"
            );
            var push = await CopyAsync("own", "Destination", "pushed", token);
            Assert.Contains(reason, pull.Body);
            Assert.Equal(status, push.Status);
            Assert.Contains(reason, push.Body);
        }

        async Task<(int Status, string Body)> CopyAsync(string name, string header, string remoteName, string token)
        {
            using var request = new HttpRequestMessage(new HttpMethod("COPY"), $"/eos/dev/{name}?authz={token}");
            request.Headers.Add(header, $"http://127.0.0.1:{other.Ports.Dav}/eos/dev/{remoteName}");
            request.Headers.Add("TransferHeaderAuthorization", $"Bearer {other.Token}");
            using var response = await http.SendAsync(request);
            return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
        }
    }
}
