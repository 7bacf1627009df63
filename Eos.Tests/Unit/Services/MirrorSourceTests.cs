using Eos.Operations;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Services;

public sealed class MirrorSourceTests
{
    [Fact]
    public async Task The_error_of_an_unreachable_site_can_stand_within_a_sentence()
    {
        var port = FreePort.Take(1)[0];
        await using var source = new MirrorSource(new([$"http://127.0.0.1:{port}"], "/eos/a", 1), "token");

        await Eventually.True(() => source.ConnectionError.Length > 0, "the connection is refused");

        Assert.Equal($"no gateway has responded yet: 127.0.0.1:{port}: Connection refused", source.ConnectionError);
    }
}
