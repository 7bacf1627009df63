using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests that a mapped identity is cached only while its inputs are unchanged.</summary>
public class KnownClaimsTests
{
    private static readonly Claim Ann = new(1000, 1000, "ann", "host1", "test");
    private readonly KnownClaims _known = new(size: 2);
    private int _asked;

    private void Map(Claim claim, VidBook rules, UserBook users) => _known.Map(claim, rules, users, () =>
        {
            _asked++;
            return new Mapped(VirtualIdentity.Nobody(claim.Host, claim.App), null);
        });

    [Fact]
    public void A_cached_identity_is_recomputed_when_the_claim_rules_or_users_change()
    {
        var rules = VidBook.Parse(new Dictionary<string, string>());
        Map(Ann, rules, UserBook.Empty);
        Map(Ann with { }, rules, UserBook.Empty);
        Assert.Equal(1, _asked);
        var others = VidBook.Parse(new Dictionary<string, string>());
        Map(Ann, others, UserBook.Empty);
        Assert.Equal(2, _asked);
        Map(Ann, others, UserBook.Empty.With(new SystemUser("eve", 7, [new SystemGroup(7, "eve")])));
        Assert.Equal(3, _asked);
        Map(Ann with { RoleUid = 0 }, others, UserBook.Empty);
        Assert.Equal(4, _asked);
    }

    [Fact]
    public void Identities_from_tokens_and_tickets_are_never_cached()
    {
        foreach (var claim in new[] { Ann with { Token = "zteos64:x" }, Ann with { Ticket = "x" } })
        {
            _asked = 0;
            Map(claim, VidBook.Usual, UserBook.Empty);
            Map(claim, VidBook.Usual, UserBook.Empty);
            Assert.Equal(2, _asked);
        }
    }
}
