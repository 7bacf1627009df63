using Eos.Host.Authentication;
using Eos.Identity;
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

    [Fact]
    public void The_certificate_of_a_connection_becomes_invalid_when_it_is_revoked_or_its_proxy_expires()
    {
        using var folder = new TemporaryFolder();
        var authority = new GridAuthority(folder.Path);
        var (ann, bob) = (authority.Sign("ann"), authority.Sign("bob"));
        var proxy = GridAuthority.MakeProxy(ann, minutes: 3);
        var clock = new StoppedClock();
        clock.Advance(Eos.Kernel.SystemClock.Instance.Now - clock.Now);
        var users = new CertificateUsers(new ClientAuthorities(folder.Path, clock), null, clock);
        ClientIdentity[] connected =
        [
            users.Identify(Proof.Certificate, ann.Certificate, []),
            users.Identify(Proof.Certificate, bob.Certificate, []),
            users.Identify(Proof.Proxy, proxy.Certificate, [ann.Certificate]),
        ];
        Assert.Equal([true, true, true], ValidAfterAMinute());

        File.WriteAllText(folder.Of("list.r0"), authority.Revoke(bob));
        Assert.Equal([true, false, true], ValidAfterAMinute());
        Assert.Equal([true, false, false], ValidAfterAMinute());

        bool[] ValidAfterAMinute()
        {
            clock.Advance(TimeSpan.FromSeconds(61));
            return [.. connected.Select(identity => identity.Certificate!.IsValid())];
        }
    }
}
