using Eos.Client;
using Eos.Mount;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Mount;

public sealed class ProcessLoginTests
{
    [Fact]
    public void A_named_ticket_cache_that_is_missing_gives_a_login_without_tickets()
    {
        using var folder = new TemporaryFolder();
        var process = new ProcessEnvironment(1, [$"KRB5CCNAME=FILE:{folder.Of("missing")}"]);

        var found = ProcessLogin.Read(process, new ProcessFiles("self"), 4001);

        Assert.NotNull(found);
        Assert.Equal(("", ""), (found.Value.Login.Token, found.Value.Login.Key));
        Assert.Empty(found.Value.Cache);
    }
}
