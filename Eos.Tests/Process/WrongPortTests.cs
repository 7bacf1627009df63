using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests that a client given another protocol's port fails with an error instead of timing out.</summary>
[Collection(nameof(S3Test))]
public sealed class WrongPortTests(OneNode one)
{
    [Theory]
    [InlineData("", "root", Errno.NoNetwork, "a port of root://")]
    [InlineData("", "http", Errno.NoNetwork, "no cluster port")]
    [InlineData("http://", "root", Errno.NotSupported, "a port of root://")]
    [InlineData("https://", "root", Errno.NotSupported, "a port of root://")]
    [InlineData("http://", "remoting", Errno.NotSupported, "expects TLS")]
    public async Task The_error_explains_the_protocol_mismatch(string scheme, string port, Errno code, string text)
    {
        var outcome = await Child.RunAsync(
            "eos-cli.dll",
            ["whoami"],
            [
                ("EOS_MGM_URL", scheme + one.Node.Status.Values[port]),
                ("EOS_KEYTAB", scheme == "" ? one.Node.Keytab : null),
            ]
        );

        outcome.MustBe(code, text);
    }
}
