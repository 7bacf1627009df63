using Eos.Host.Authentication;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Http;

public class ClientAuthoritiesTests
{
    [Fact]
    public void The_CA_directory_is_reloaded_with_its_revocation_lists_unless_it_is_invalid()
    {
        using var folder = new TemporaryFolder();
        using OwnAuthority first = new(),
            second = new();
        using var ann = first.Sign("CN=ann");
        using var bob = first.Sign("CN=bob");
        using var eve = second.Sign("CN=eve");
        File.WriteAllText(folder.Of("ca.0"), first.Pem);
        var clock = new StoppedClock();
        var authorities = new ClientAuthorities(folder.Path, clock);
        Assert.Equal([true, true, false], Believed());

        File.WriteAllText(folder.Of("ca.r0"), first.Revoke(bob).ReplaceLineEndings("\r\n"));
        Assert.Equal([true, false, false], Believed());
        File.WriteAllText(folder.Of("ca.0"), "");
        Assert.Equal([true, false, false], Believed());
        File.WriteAllText(folder.Of("ca.0"), second.Pem);
        Assert.Equal([false, false, true], Believed());

        bool[] Believed()
        {
            clock.Advance(TimeSpan.FromMinutes(1));
            return [.. new[] { ann, bob, eve }.Select(user => authorities.IsTrusted(user, []))];
        }
    }
}
