using System.Collections.Immutable;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests each <c>vid</c> subcommand and the identity mapping rules that result.</summary>
public sealed class VidVerbTests
{
    private readonly NamespaceInMemory _eos = new()
    {
        Users = UserBook.Parse("ann:x:1001:100::/:\n", "users:x:100:\n"),
    };

    private VidBook Book => VidBook.Parse(_eos.Instance.State.Section(VidBook.Section));

    private IFinal Ask(string line, uint uid = 0) =>
        line.Split(' ') is var args
            ? _eos.Do(
                h => new Administer(h, "vid", args[0], [.. args[1..]], ImmutableSortedDictionary<string, string>.Empty),
                uid
            )
            : throw new ArgumentException(line);

    private void Say(string line) => Assert.IsType<Report>(Ask(line));

    [Fact]
    public void A_user_can_be_added_to_and_removed_from_the_sudoers()
    {
        Say("set membership ann +sudo");
        Assert.Equal([1001u], Book.Sudoers);
        Say("set membership 1001 -sudo");
        Assert.Empty(Book.Sudoers);
    }

    [Fact]
    public void Set_membership_adds_uids_and_gids_and_rm_membership_removes_them_all()
    {
        Say("set membership ann -uids 3,1001");
        Say("set membership ann -gids users,4");
        Say("set membership ann +sudo");
        Assert.Equal([3u, 1001u], Book.Uids[1001]);
        Assert.Equal([4u, 100u], Book.Gids[1001]);
        Say("rm membership ann");
        Assert.True(Book is { Uids.IsEmpty: true, Gids.IsEmpty: true, Sudoers.IsEmpty: true });
    }

    [Fact]
    public void Mappings_protocols_and_gateways_can_be_added_and_removed()
    {
        Say("set map -https /DC=org/CN=Ann vuid:ann vgid:users");
        Assert.Equal(new MappedIds(1001, 100), Book.Maps[new MapRule("https", "/DC=org/CN=Ann")]);
        Say("rm vid:https:\"/DC=org/CN=Ann\":uid");
        Assert.Equal(new MappedIds(null, 100), Book.Maps[new MapRule("https", "/DC=org/CN=Ann")]);
        Assert.False(Book.IsEnabled("krb5"));
        Say("enable krb5");
        Assert.True(Book.IsEnabled("krb5"));
        Say("disable krb5");
        Assert.False(Book.IsEnabled("krb5"));
        Say("disable unix");
        Assert.False(Book.IsEnabled("unix"));
        Say("enable unix");
        Assert.True(Book.IsEnabled("unix"));
        Say("add gateway gate.org https");
        Assert.True(Book.Maps.ContainsKey(new MapRule("tident", "https@gate.org")));
        Say("remove gateway gate.org https");
        Assert.False(Book.Maps.ContainsKey(new MapRule("tident", "https@gate.org")));
    }

    /// <summary>
    /// A caller that uses the instance key locks itself out; root on a node can still use the socket.
    /// </summary>
    [Fact]
    public void Callers_with_the_instance_key_map_to_nobody_once_sss_is_disabled()
    {
        Say("disable sss");
        Assert.Equal(Errno.NotPermitted, Assert.IsType<Refused>(Ask("enable sss")).Why);
    }

    [Fact]
    public void Only_root_can_change_identity_mappings() =>
        Assert.Equal(Errno.NotPermitted, Assert.IsType<Refused>(Ask("set membership ann +sudo", 1001)).Why);
}
