using Eos.Host.Http;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Grid;

public sealed class RedirectsTests
{
    [Theory]
    [InlineData("http", 8000, "http://far:8000/eos/far/f?authz=t")]
    [InlineData("https", 8000, "https://far:8443/eos/far/f?authz=t")]
    [InlineData("https", 8444, "https://far:8444/eos/far/f?authz=t")]
    public void A_route_keeps_a_client_on_TLS(string scheme, int port, string url)
    {
        var http = new DefaultHttpContext { Request = { Scheme = scheme, QueryString = new("?authz=t") } };

        Assert.Equal(
            url,
            Redirects.FindUrl(http, new Elsewhere(default, "/eos/far/f", "far", 1094, port))?.AbsoluteUri
        );
    }
}
