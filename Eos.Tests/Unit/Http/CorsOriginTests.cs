using Akka.Configuration;
using Eos.Host.Http;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Tests.Unit.Http;

/// <summary>Tests <c>eos.s3.cors-origins</c>.</summary>
public sealed class CorsOriginTests
{
    private const string Origin = "https://lab.example.org";

    [Theory]
    [InlineData("PUT", "/new-bucket")]
    [InlineData("GET", "/")]
    public void A_page_of_a_listed_origin_may_create_and_list_buckets(string method, string path)
    {
        var headers = Preflight($"{Origin}/", method, path);

        Assert.Equal((Origin, method), ($"{headers.AccessControlAllowOrigin}", $"{headers.AccessControlAllowMethods}"));
        Assert.Equal("authorization", headers.AccessControlAllowHeaders);
        Assert.Equal(0, headers.AccessControlAllowCredentials.Count);
        Assert.Throws<S3Error>(() => Preflight("https://other.example.org", method, path));
    }

    [Theory]
    [InlineData("*")]
    [InlineData($"{Origin}/app")]
    public void Only_origins_can_be_listed(string listed) =>
        Assert.Throws<ConfigurationException>(() => Preflight(listed, "GET", "/"));

    private static IHeaderDictionary Preflight(string listed, string method, string path)
    {
        var config = ConfigurationFactory.ParseString($"eos.s3.cors-origins = [\"{listed}\"]");
        var settings = S3Settings.From(new Settings(config, "eos.s3"));
        (string, string)[] headers =
        [
            ("host", "localhost"),
            ("origin", Origin),
            ("access-control-request-method", method),
            ("access-control-request-headers", "authorization"),
        ];
        var http = new DefaultHttpContext();
        var dependencies = new S3Dependencies(settings, () => null!, null!, false, SystemClock.Instance);
        Cors.AnswerPreflight(
            new(http, new("OPTIONS", path, headers, settings.Domains), dependencies, null, UserBook.Empty)
        );
        return http.Response.Headers;
    }
}
