using Eos.Cli;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Grid;

/// <summary>Tests to which nodes a saved login may be sent.</summary>
public sealed class SavedLoginNodeTests
{
    [Fact]
    public async Task An_unlisted_node_needs_a_certificate_from_the_authority_of_the_login()
    {
        using var folder = new TemporaryFolder();
        var (own, other) = (new GridAuthority(folder.Of("own")), new GridAuthority(folder.Of("other")));
        await using var node = await WebServer.StartAsync(own.Sign("localhost"));
        await using var foreign = await WebServer.StartAsync(other.Sign("localhost"));
        await using var plain = await WebServer.StartAsync();
        var listed = new Uri($"https://localhost:{FreePort.Take(1)[0]}");
        var login = new SavedLogin("secret", [listed], own.Own.Certificate.ExportCertificatePem());

        Assert.True(login.IsFor(listed));
        Assert.True(login.IsFor(new Uri(node.Url)));
        Assert.False((login with { Authority = "" }).IsFor(new Uri(node.Url)));
        Assert.False((login with { Nodes = [] }).IsFor(listed));
        Assert.All([foreign, plain], server => Assert.False(login.IsFor(new Uri(server.Url))));
    }
}
