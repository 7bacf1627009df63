using Eos.Host.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Eos.Tests.Unit.Http;

public class RequestPathTests
{
    [Theory]
    [InlineData("/eos/dev/x", "/eos/dev/x")]
    [InlineData("//eos///dev/x?a=/b", "/eos/dev/x")]
    [InlineData("/eos/dev/", "/eos/dev/")]
    [InlineData("/eos/./dev/../x/.", "/eos/x/")]
    [InlineData("/eos/%2e%2E/health", "/health")]
    [InlineData("/../..", "/")]
    [InlineData("/", "/")]
    [InlineData("*", "/")]
    [InlineData("http://host:8000/eos/dev/x", "/eos/dev/x")]
    [InlineData("http://host", "/")]
    [InlineData("/eos/M%C3%A4rz+1%20%2B", "/eos/März+1 +")]
    [InlineData("/eos/M%25E4rz", "/eos/M%E4rz")]
    [InlineData("/eos/100%", "/eos/100%")]
    [InlineData("/eos/a%252Fb", "/eos/a%2Fb")]
    [InlineData("/eos/M%E4rz", null)]
    [InlineData("/eos/%C3", null)]
    [InlineData("/eos/a%2Fb", null)]
    [InlineData("/eos%2fdev", null)]
    public void A_request_target_is_normalized_to_a_path_or_rejected(string target, string? path)
    {
        var http = new DefaultHttpContext();
        http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = target;
        Assert.Equal(path, RequestPath.Read(http));
    }
}
