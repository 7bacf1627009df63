using System.Net;
using Eos.Host.Http;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Tests.Unit.Http;

public class ConsoleCookieTests
{
    private const string Session = "console.id.secret";

    [Theory]
    [InlineData("192.0.2.7", "https", true)]
    [InlineData("192.0.2.7", "http", false)]
    [InlineData("192.0.2.1", "http", true)]
    [InlineData("::1", "http", true)]
    public void A_session_counts_by_TLS_from_the_same_machine_or_where_the_setting_allows(
        string from,
        string scheme,
        bool needsTls
    ) => Assert.Equal(Session, LoginOf(from, scheme, needsTls));

    [Fact]
    public void From_another_machine_it_is_refused_in_the_clear() =>
        Assert.Equal(
            Errno.AccessDenied,
            Assert.Throws<EosException>(() => LoginOf("192.0.2.7", "http", needsTls: true)).Why
        );

    private static string LoginOf(string from, string scheme, bool needsTls)
    {
        var http = new DefaultHttpContext
        {
            Connection = { RemoteIpAddress = IPAddress.Parse(from), LocalIpAddress = IPAddress.Parse("192.0.2.1") },
            Request = { Scheme = scheme, Headers = { Cookie = $"{ConsoleLogins.Cookie}={Session}" } },
        };
        return ConsoleLogins.WithCookie(HttpCaller.Read(http), http, needsTls).Login;
    }
}
