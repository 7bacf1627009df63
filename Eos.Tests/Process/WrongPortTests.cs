using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests that a client given another protocol's port fails with an error instead of timing out.</summary>
[Collection(nameof(S3Test))]
public sealed class WrongPortTests(OneNode one)
{
    [Theory]
    [InlineData("", "root", Errno.NoNetwork, "a root:// port")]
    [InlineData("", "http", Errno.NoNetwork, "has a different key, or is not a cluster port")]
    [InlineData("http://", "root", Errno.NotSupported, "a root:// port")]
    [InlineData("https://", "root", Errno.NotSupported, "a root:// port")]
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
