using System.Collections.Concurrent;
using System.Net;
using Eos.Host.Http;
using Eos.Host.XRootD;
using Eos.Tests.Support;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Eos.Tests.Unit.Grid;

/// <summary>Tests the requests that a third-party copy sends to the remote server.</summary>
public sealed class RemoteServerTests
{
    [Theory]
    [InlineData("http://host/%7Ea/%41?x=%7e%2F", "/%7Ea/%41?x=%7e%2F")]
    [InlineData("http://host/a b/ä%?c\td#fragment", "/a%20b/%C3%A4%25?c%09d")]
    [InlineData("https://host:8443?a=b", "/?a=b")]
    [InlineData("http://user:password@host/", null)]
    [InlineData("ftp://host/", null)]
    public void Parsing_a_URL_keeps_existing_escapes_and_adds_missing_ones(string text, string? target) =>
        Assert.Equal(target, RemoteUrl.Parse(text)?.PathAndQuery);

    [Theory]
    [InlineData("https://other/%41", "https://other/%41")]
    [InlineData("//other/%41", "http://other/%41")]
    [InlineData("/%41", "http://host/%41")]
    [InlineData("c?d", "http://host/a/c?d")]
    [InlineData("ftp://other/", null)]
    [InlineData("", null)]
    [InlineData("%C3%A9%20", "http://host/a/%C3%A9%20")]
    public void A_redirect_location_is_resolved_relative_to_the_request_URL(string location, string? url) =>
        Assert.Equal(url, RemoteUrl.Resolve(RemoteUrl.Parse("http://host/a/b")!, location)?.OriginalString);

    [Fact]
    public async Task Source_and_redirect_URLs_are_requested_without_normalization()
    {
        await using var web = await WebServer.StartAsync();
        var targets = new ConcurrentQueue<string>();
        web.Pages["/~A"] = http =>
        {
            targets.Enqueue(http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget);
            if (targets.Count == 1)
                http.Response.Redirect($"{web.Url}/~%41?s=%7e");
            return Task.CompletedTask;
        };
        using var remote = Connect("Source", $"{web.Url}/%7E%41?s=%41");

        using var answer = await remote.SendAsync(HttpMethod.Get, _ => { }, default);

        Assert.Equal(["/%7E%41?s=%41", "/~%41?s=%7e"], targets);
    }

    [Fact]
    public async Task A_push_is_retried_once_if_its_connection_is_closed_at_the_start()
    {
        await using var web = await WebServer.StartAsync();
        web.Pages["/f"] = async http =>
        {
            await http.Request.Body.ReadExactlyAsync(new byte[1]);
            web.Pages.Clear();
            http.Abort();
        };
        using var remote = Connect("Destination", $"{web.Url}/f");

        using var answer = await remote.SendAsync(HttpMethod.Put, Offer, default);

        Assert.Equal(5 << 20, web.Files["/f"].Length);

        static void Offer(HttpRequestMessage request)
        {
            request.Content = new ByteArrayContent(new byte[5 << 20]);
            request.Headers.ExpectContinue = true;
        }
    }

    private static RemoteServer Connect(string header, string url)
    {
        var request = new DefaultHttpContext().Request;
        request.Headers[header] = url;
        var addresses = CopySourcePolicy.For(
            IPAddress.Loopback,
            new IPEndPoint(IPAddress.Loopback, 0),
            0,
            Eos.Instance.CopyNetworks.Any
        );
        return new RemoteServer(CopyRequest.Read(request), addresses, new SourceAuthorities(""), Eventually.Timeout);
    }
}
