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
    public void A_session_cookie_is_accepted_over_TLS_from_the_same_machine_or_if_TLS_is_not_required(
        string from,
        string scheme,
        bool needsTls
    ) => Assert.Equal(Session, LoginOf(from, scheme, needsTls));

    [Fact]
    public void A_session_cookie_from_another_machine_is_rejected_without_TLS() =>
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
