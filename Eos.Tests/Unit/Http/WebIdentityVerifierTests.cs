using Eos.Host.Http;
using Eos.Kernel;
using Eos.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace Eos.Tests.Unit.Http;

public sealed class WebIdentityVerifierTests
{
    [Theory]
    [InlineData(true, null)]
    [InlineData(false, "IDPCommunicationError")]
    public async Task Keys_are_fetched_from_an_issuer_whose_certificate_is_trusted(bool isTrusted, string? expected)
    {
        using var folder = new TemporaryFolder();
        var authority = new GridAuthority(folder.Of("authorities"));
        await using var web = await WebServer.StartAsync(authority.Sign("localhost"));
        var token = WebIdentityVerifier.Parse(new MockIssuer(web, "/realm").Sign(""));
        var settings = HttpSettings.From(new Settings(Settings.Reference, "eos.http")) with
        {
            Tls = new(0, "", "", folder.Of(isTrusted ? "authorities" : "none")),
        };
        using var verifier = new WebIdentityVerifier(settings, SystemClock.Instance, NullLogger.Instance);

        var failure = await Record.ExceptionAsync(() => verifier.VerifyAsync(token, "", CancellationToken.None));

        Assert.Equal(expected, (failure as S3Error)?.Code ?? failure?.Message);
    }
}
