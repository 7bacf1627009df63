using Eos.Api;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Tests.Unit.Identity;

/// <summary>Tests how the instance's rules map callers to identities.</summary>
public sealed class MappingTests
{
    private static readonly UserBook Users = UserBook.Parse(
        "root:x:0:0::/:\nann:x:1001:100::/:\nbob:x:1002:100::/:\nprod:x:2000:200::/:\n",
        "root:x:0:\nusers:x:100:\nadm:x:4:ann\nprod:x:200:\nstaff:x:50:ann\n"
    );

    private static readonly Credentials Ann = new(Proof.ClusterKey, 1001, 100, "ann", "10.1.2.3", "test");

    private static VidBook Rules(params (string Key, string Value)[] rows) =>
        VidBook.Parse(rows.ToDictionary(r => r.Key, r => r.Value));

    private static VirtualIdentity MappedIdentity(Credentials c, params (string, string)[] rows)
    {
        var mapped = Mapping.Map(c, Rules(rows), Users, _ => default);
        Assert.Null(mapped.Refusal);
        return mapped.Who;
    }

    private static Errno? Refused(Credentials c, params (string, string)[] rows) =>
        Mapping.Map(c, Rules(rows), Users, _ => default).Refusal?.Why;

    [Fact]
    public void A_cluster_key_holder_gets_its_claimed_identity_and_its_groups_on_the_node()
    {
        var who = MappedIdentity(Ann);
        Assert.Equal((1001u, 100u, "ann", "sss"), (who.Uid, who.Gid, who.Name, who.Protocol));
        Assert.Equal("4,50", string.Join(',', who.Caller.Gids));
        Assert.Equal(["adm", "staff", "users"], who.Caller.Groups.Order(StringComparer.Ordinal));
        Assert.False(who.IsSudoer);
        Assert.False(who.Caller.IsAdmin);
    }

    [Theory]
    [InlineData(Proof.UnixSocket, 2, 2)]
    [InlineData(Proof.UnixSocket, 3, 3)]
    [InlineData(Proof.Kerberos, 1001, 4)]
    [InlineData(Proof.ClusterKey, 3, 4)]
    public void The_ids_of_a_system_account_give_no_role(Proof method, uint uid, uint gid)
    {
        var own = Ann with { Proof = method, Uid = uid, Gid = gid };
        var byMount = Ann with { Uid = 0, Gid = 0, Name = "root", RoleUid = uid, RoleGid = gid };

        Assert.All([own, byMount], credentials =>
        {
            var who = MappedIdentity(credentials, ("krb5:\"<pwd>\":uid", "0"));
            Assert.Equal((uid, gid), (who.Uid, who.Gid));
            Assert.False(who.Caller.IsPrivileged || who.Caller.IsDaemon || Eos.Operations.AccessBook.IsExempt(who));
        });
    }

    [Theory]
    [InlineData(1001, "sss:\"ann\":uid", "3", "admin")]
    [InlineData(1001, "sss:\"ann\":gid", "4", "admin")]
    [InlineData(1001, "1001:gids", "4", "admin")]
    [InlineData(1001, "sss:\"ann\":uid", "2", "daemon")]
    [InlineData(2, "2:uids", "2", "daemon")]
    [InlineData(3, "3:uids", "3", "admin")]
    [InlineData(1001, "1001:uids", "2,3", "none")]
    [InlineData(1001, "1001:gids", "50", "none")]
    [InlineData(3, "sss:\"ann\":gid", "50", "none")]
    public void A_mapping_rule_gives_the_role_of_the_id_that_it_assigns(uint uid, string key, string value, string role)
    {
        var caller = MappedIdentity(Ann with { Uid = uid }, (key, value)).Caller;

        Assert.Equal((role == "admin", role == "daemon"), (caller.IsAdmin, caller.IsDaemon));
    }

    [Fact]
    public void A_membership_gives_the_role_of_an_id_when_the_user_acts_as_it() =>
        Assert.True(MappedIdentity(Ann with { RoleUid = 2 }, ("1001:uids", "2")).Caller.IsDaemon);

    [Theory]
    [InlineData(null, true)]
    [InlineData("off", true)]
    [InlineData("damaged", true)]
    [InlineData("on", false)]
    public void Anonymous_callers_are_refused_unless_the_setting_is_on(string? value, bool isRefused) =>
        Assert.Equal(isRefused, (value is null ? Rules() : Rules((VidBook.AnonymousKey, value))).RefusesAnonymous);

    [Fact]
    public void A_caller_without_credentials_or_with_a_disabled_protocol_maps_to_nobody()
    {
        Assert.Equal(
            (99u, 99u),
            (MappedIdentity(Ann with { Proof = Proof.None }).Uid, MappedIdentity(Ann with { Proof = Proof.None }).Gid)
        );
        Assert.Equal(99u, MappedIdentity(Ann, ("sss:\"<pwd>\":uid", $"{VidBook.NotEnabled}")).Uid);
    }

    [Fact]
    public void A_Unix_socket_peer_maps_to_its_user_with_the_unix_protocol()
    {
        var who = MappedIdentity(Ann with { Proof = Proof.UnixSocket });
        Assert.Equal((1001u, "ann", "unix", "unix:ann"), (who.Uid, who.Name, who.Protocol, who.Caller.Auth));
        Assert.Equal(2000u, MappedIdentity(Ann with { Proof = Proof.UnixSocket }, ("unix:\"ann\":uid", "2000")).Uid);
        Assert.Equal(
            99u,
            MappedIdentity(Ann with { Proof = Proof.UnixSocket }, ("unix:\"<pwd>\":uid", $"{VidBook.NotEnabled}")).Uid
        );
        Assert.True(MappedIdentity(new Credentials(Proof.UnixSocket, 0, 0, "root", "localhost", "")).IsSudoer);
    }

    [Fact]
    public void An_authenticated_name_maps_to_that_user_unless_a_rule_maps_it_to_another()
    {
        var ann = Ann with { Proof = Proof.SharedKey };
        Assert.Equal((1001u, "sss:ann"), MappedIdentity(ann) is var user ? (user.Uid, user.Caller.Auth) : default);
        Assert.Equal(2000u, MappedIdentity(ann, ("sss:\"ann\":uid", "2000")).Uid);
        Assert.Equal(99u, MappedIdentity(ann, ("sss:\"<pwd>\":uid", $"{VidBook.NotEnabled}")).Uid);

        ann = Ann with { Proof = Proof.Kerberos };
        Assert.Equal((99u, "krb5"), MappedIdentity(ann) is var nobody ? (nobody.Uid, nobody.Protocol) : default);
        Assert.Equal(1001u, MappedIdentity(ann, ("krb5:\"<pwd>\":uid", "0")).Uid);
        // A rule for one principal does not enable the others.
        Assert.Equal(99u, MappedIdentity(ann, ("krb5:\"ben\":uid", "2000")).Uid);
        Assert.Equal(2000u, MappedIdentity(ann, ("krb5:\"ann\":uid", "2000")).Uid);
    }

    [Fact]
    public void An_unauthenticated_claim_maps_to_nobody_unless_it_comes_from_a_trusted_proxy_host()
    {
        var claim = new Credentials(Proof.None, 1001, 100, "ann", "10.1.2.3", "") { Door = "unix" };
        Assert.Equal(99u, MappedIdentity(claim).Uid);
        Assert.Equal(99u, MappedIdentity(claim, ("unix:\"ann\":uid", "1001")).Uid);
        Assert.Equal(99u, MappedIdentity(claim, ("tident:\"https@10.1.2.3\":uid", "0")).Uid);
        Assert.Equal(1001u, MappedIdentity(claim, ("tident:\"unix@10.1.2.3\":uid", "0")).Uid);
    }

    [Fact]
    public void A_certificate_subject_maps_to_nobody_unless_a_rule_names_it()
    {
        var certificate = new Credentials(Proof.Certificate, 0, 0, "/DC=org/CN=root", "10.1.2.3", "");
        Assert.Equal(
            (99u, "https"),
            MappedIdentity(certificate) is var nobody ? (nobody.Uid, nobody.Protocol) : default
        );
        Assert.Equal(99u, MappedIdentity(certificate, ("https:\"<pwd>\":uid", "0")).Uid);
        Assert.Equal(99u, MappedIdentity(certificate, ("https:\"/DC=org/CN=ann\":uid", "1001")).Uid);
        var ann = MappedIdentity(
            certificate with
            {
                Name = "/DC=org/CN=ann",
            },
            ("https:\"/DC=org/CN=ann\":uid", "1001"),
            ("https:\"/DC=org/CN=ann\":gid", "100")
        );
        Assert.Equal((1001u, 100u, "ann", "https:ann"), (ann.Uid, ann.Gid, ann.Name, ann.Caller.Auth));

        // The same subject over root://, where it may map to a different user.
        certificate = certificate with { Proof = Proof.Proxy };
        Assert.Equal(99u, MappedIdentity(certificate, ("gsi:\"<pwd>\":uid", "0")).Uid);
        Assert.Equal(1001u, MappedIdentity(certificate, ("https:\"/DC=org/CN=root\":uid", "1001")).Uid);
        Assert.Equal(
            (2000u, "gsi"),
            MappedIdentity(
                certificate,
                ("https:\"/DC=org/CN=root\":uid", "1001"),
                ("gsi:\"/DC=org/CN=root\":uid", "2000")
            )
                is var prod
                ? (prod.Uid, prod.Protocol)
                : default
        );
    }

    [Fact]
    public void User_identities_from_a_trusted_proxy_host_are_accepted()
    {
        Assert.Equal(1001u, MappedIdentity(Ann with { Proof = Proof.None }, ("tident:\"*@10.1.2.3\":uid", "0")).Uid);
        Assert.Equal(99u, MappedIdentity(Ann with { Proof = Proof.None }, ("tident:\"*@10.1.2.4\":uid", "0")).Uid);
    }

    [Fact]
    public void A_rule_for_a_name_or_a_key_maps_to_other_ids()
    {
        var mapped = MappedIdentity(Ann, ("sss:\"ann\":uid", "2000"), ("sss:\"ann\":gid", "200"));
        Assert.Equal((2000u, 200u, "prod"), (mapped.Uid, mapped.Gid, mapped.Name));
        var keyed = MappedIdentity(Ann with { Key = "1234" }, ("https:\"key:1234\":uid", "1002"));
        Assert.Equal((1002u, "1234"), (keyed.Uid, keyed.Caller.Key));
    }

    [Fact]
    public void Only_members_and_sudoers_can_assume_a_role()
    {
        var role = Ann with { RoleUid = 2000, RoleGid = 200 };
        Assert.Equal(Errno.NotPermitted, Refused(role));
        Assert.Equal(2000u, MappedIdentity(role, ("1001:uids", "2000"), ("1001:gids", "200")).Uid);
        Assert.Equal(
            (2000u, false),
            MappedIdentity(role, ("1001:root", "true")) is var who ? (who.Uid, who.IsSudoer) : default
        );
        Assert.Equal(Errno.NotPermitted, Refused(Ann with { RoleUid = 0, RoleGid = 0 }, ("1001:uids", "2000")));
        Assert.Equal(
            (99u, 99u),
            MappedIdentity(new Credentials(Proof.ClusterKey, 0, 0, "root", "h", "") { RoleUid = 99, RoleGid = 99 })
                is var nobody
                ? (nobody.Uid, nobody.Gid)
                : default
        );
        Assert.Equal(50u, MappedIdentity(Ann with { RoleGid = 50 }).Gid);
        Assert.Equal(Errno.NotPermitted, Refused(Ann with { RoleGid = 200 }));
    }

    [Fact]
    public void The_longest_matching_address_prefix_determines_the_geotag()
    {
        (string, string)[] tags =
        [
            ("geotag:10.1", "site1"),
            ("geotag:10.1.2", "site1::rack2"),
            ("geotag:default", "else"),
        ];
        Assert.Equal("site1::rack2", MappedIdentity(Ann, tags).Geotag);
        Assert.Equal("else", MappedIdentity(Ann with { Host = "192.168.0.1" }, tags).Geotag);
        Assert.Equal("", MappedIdentity(Ann).Geotag);
    }

    [Fact]
    public void A_token_grants_its_rights_and_its_owner_identity_only_from_allowed_origins()
    {
        var token = new EosToken(
            "rwx",
            Instant.Epoch,
            "prod",
            "",
            1,
            ["/eos/dev/a/"],
            true,
            ["10\\..*#ann#sss"],
            "v",
            "root"
        );
        var mapped = Mapping.Map(Ann with { Token = "t" }, Rules(), Users, _ => new TokenCheck(token, null));
        Assert.Null(mapped.Refusal);
        Assert.Equal((2000u, 100u), (mapped.Who.Uid, mapped.Who.Gid));
        Assert.Equal(("rwx", true), (mapped.Who.Caller.Token!.Permission, mapped.Who.Caller.Token.Tree));
        Assert.Equal(
            Errno.NotPermitted,
            Mapping
                .Map(Ann with { Token = "t", Host = "elsewhere" }, Rules(), Users, _ => new TokenCheck(token, null))
                .Refusal?.Why
        );
        Assert.Equal(
            Errno.KeyExpired,
            Mapping
                .Map(Ann with { Token = "t" }, Rules(), Users, _ => new TokenCheck(
                    null,
                    new Refusal(Errno.KeyExpired, "old")
                ))
                .Refusal?.Why
        );
    }

    [Fact]
    public void A_token_grants_no_privileges_and_maps_to_its_owner_only_if_tokensudo_allows()
    {
        var token = new EosToken("rwx", Instant.Epoch, "root", "", 1, ["/eos/dev/a/"], true, [], "v", "root");
        var root = Bearer(Ann, token, ("1001:root", "true"));
        Assert.Equal((0u, false, false, false), (root.Uid, root.IsRoot, root.IsSudoer, root.Caller.IsPrivileged));
        var ann = Bearer(Ann, token with { Owner = "" }, ("1001:root", "true"));
        Assert.Equal((1001u, false, false), (ann.Uid, ann.IsSudoer, ann.Caller.IsAdmin));
        var role = Bearer(
            Ann with
            {
                RoleUid = 2000,
                RoleGid = 200,
            },
            token with
            {
                Owner = "",
            },
            ("1001:uids", "2000"),
            ("2000:root", "true")
        );
        Assert.Equal((2000u, false), (role.Uid, role.IsSudoer));

        var prod = token with { Owner = "prod" };
        Assert.Equal(1001u, Bearer(Ann, prod, ("tokensudo", "never")).Uid);
        Assert.Equal(2000u, Bearer(Ann, prod, ("tokensudo", "strong")).Uid);
        Assert.Equal(99u, Bearer(Ann with { Proof = Proof.None, Door = "http" }, prod, ("tokensudo", "encrypted")).Uid);
        Assert.Equal(
            2000u,
            Bearer(Ann with { Proof = Proof.None, Door = "https" }, prod, ("tokensudo", "encrypted")).Uid
        );
    }

    [Fact]
    public void A_token_issued_by_a_user_carries_the_identity_of_its_issuer()
    {
        var token = new EosToken("rwx", Instant.Epoch, "ann", "", 1, ["/eos/dev/a/"], true, [], "v", "ann");
        var issuer = Bearer(Ann with { Proof = Proof.None }, token).Caller.Token!.Issuer!;
        Assert.Equal((1001u, 100u, "4,50"), (issuer.Uid, issuer.Gid, string.Join(',', issuer.Gids)));
        Assert.Equal(99u, Bearer(Ann, token with { Owner = "eve", Requester = "eve" }).Caller.Token!.Issuer!.Uid);
        Assert.Null(Bearer(Ann, token with { Requester = "root" }).Caller.Token!.Issuer);
    }

    [Fact]
    public void A_sudoer_can_assume_a_role_with_a_token_and_stays_limited_by_the_token()
    {
        var token = new EosToken("rwx", Instant.Epoch, "root", "", 1, ["/eos/dev/a/"], true, [], "v", "root");
        var root = new Credentials(Proof.UnixSocket, 0, 0, "root", "localhost", "") { RoleUid = 1001, RoleGid = 100 };
        var role = Bearer(root, token);
        Assert.Equal((1001u, 100u, false, true), (role.Uid, role.Gid, role.IsSudoer, role.Caller.Token is not null));
        var ann = Ann with { RoleUid = 1002, RoleGid = 100, Token = "t" };
        Assert.Equal(
            Errno.NotPermitted,
            Mapping.Map(ann, Rules(), Users, _ => new TokenCheck(token, null)).Refusal?.Why
        );
    }

    private static VirtualIdentity Bearer(Credentials c, EosToken token, params (string, string)[] rows)
    {
        var mapped = Mapping.Map(c with { Token = "t" }, Rules(rows), Users, _ => new TokenCheck(token, null));
        Assert.Null(mapped.Refusal);
        return mapped.Who;
    }
}
