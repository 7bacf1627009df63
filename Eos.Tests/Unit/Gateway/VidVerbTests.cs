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

    private VidBook Rules => VidBook.Parse(_eos.Instance.State.Section(VidBook.Section));

    private IFinal Ask(string line, uint uid = 0) =>
        line.Split(' ') is var args
            ? _eos.Do(
                h => new Administer(h, "vid", args[0], [.. args[1..]], ImmutableSortedDictionary<string, string>.Empty),
                uid
            )
            : throw new ArgumentException(line);

    private void RunCommand(string line) => Assert.IsType<Report>(Ask(line));

    [Fact]
    public void A_user_can_be_added_to_and_removed_from_the_sudoers()
    {
        RunCommand("set membership ann +sudo");
        Assert.Equal([1001u], Rules.Sudoers);
        RunCommand("set membership 1001 -sudo");
        Assert.Empty(Rules.Sudoers);
    }

    [Fact]
    public void Set_membership_adds_uids_and_gids_and_rm_membership_removes_them_all()
    {
        RunCommand("set membership ann -uids 3,1001");
        RunCommand("set membership ann -gids users,4");
        RunCommand("set membership ann +sudo");
        Assert.Equal([3u, 1001u], Rules.Uids[1001]);
        Assert.Equal([4u, 100u], Rules.Gids[1001]);
        RunCommand("rm membership ann");
        Assert.True(Rules is { Uids.IsEmpty: true, Gids.IsEmpty: true, Sudoers.IsEmpty: true });
    }

    [Fact]
    public void Mappings_protocols_and_gateways_can_be_added_and_removed()
    {
        RunCommand("set map -https /DC=org/CN=Ann vuid:ann vgid:users");
        Assert.Equal(new MappedIds(1001, 100), Rules.Maps[new MapRule("https", "/DC=org/CN=Ann")]);
        RunCommand("rm vid:https:\"/DC=org/CN=Ann\":uid");
        Assert.Equal(new MappedIds(null, 100), Rules.Maps[new MapRule("https", "/DC=org/CN=Ann")]);
        Assert.False(Rules.IsEnabled("krb5"));
        RunCommand("enable krb5");
        Assert.True(Rules.IsEnabled("krb5"));
        RunCommand("disable krb5");
        Assert.False(Rules.IsEnabled("krb5"));
        RunCommand("disable unix");
        Assert.False(Rules.IsEnabled("unix"));
        RunCommand("enable unix");
        Assert.True(Rules.IsEnabled("unix"));
        RunCommand("add gateway gate.org https");
        Assert.True(Rules.Maps.ContainsKey(new MapRule("tident", "https@gate.org")));
        RunCommand("remove gateway gate.org https");
        Assert.False(Rules.Maps.ContainsKey(new MapRule("tident", "https@gate.org")));
    }

    /// <summary>
    /// A caller that uses the instance key locks itself out; root on a node can still use the socket.
    /// </summary>
    [Fact]
    public void Callers_with_the_instance_key_map_to_nobody_once_sss_is_disabled()
    {
        RunCommand("disable sss");
        Assert.Equal(Errno.NotPermitted, Assert.IsType<Refused>(Ask("enable sss")).Why);
    }

    [Fact]
    public void Only_root_can_change_identity_mappings() =>
        Assert.Equal(Errno.NotPermitted, Assert.IsType<Refused>(Ask("set membership ann +sudo", 1001)).Why);
}
