using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests changes to the mode, owner and attributes of a directory owned by user 5, and of its files.</summary>
public class OwnershipRulesTests
{
    private static readonly Caller Ann = new(7, 7);
    private static readonly Caller Owner = new(5, 5);
    private readonly DirectoryModel _dir = DirectoryModel.Begun(0x5c0, new Owner(5, 5));

    public OwnershipRulesTests() => _dir.Put("f", 1);

    private DirectoryRecord Self => _dir.State.Self!;
    private FileRecord File => ((FileEntry)_dir.State.Entries.Find("f")!).File;

    private void Set(string key, string value, string name = "") =>
        _dir.Ask<Done>(
            new SetAttributes(
                DirectoryModel.Id,
                _dir.Call(),
                name,
                ImmutableSortedDictionary<string, string>.Empty.Add(key, value),
                [],
                false
            )
        );

    private Errno? TrySet(Caller caller, string key, string value = "1", string name = "") =>
        (
            _dir.Tell(
                new SetAttributes(
                    DirectoryModel.Id,
                    _dir.Call(caller),
                    name,
                    ImmutableSortedDictionary<string, string>.Empty.Add(key, value),
                    [],
                    false
                )
            ).Reply as Refused
        )?.Why;

    private Errno? Remove(Caller caller, string key, string name = "") =>
        (
            _dir.Tell(
                new SetAttributes(
                    DirectoryModel.Id,
                    _dir.Call(caller),
                    name,
                    ImmutableSortedDictionary<string, string>.Empty,
                    [key],
                    false
                )
            ).Reply as Refused
        )?.Why;

    private Errno? Chmod(Caller caller, uint mode, string name = "") =>
        (_dir.Tell(new ChangeMode(DirectoryModel.Id, _dir.Call(caller), name, mode)).Reply as Refused)?.Why;

    private Errno? Chown(Caller caller, uint? uid, uint? gid = null, string name = "") =>
        (_dir.Tell(new ChangeOwner(DirectoryModel.Id, _dir.Call(caller), name, uid, gid)).Reply as Refused)?.Why;

    private Errno? Acl(Caller caller, string edit, bool ofUser = false, string name = "", uint? position = null) =>
        (
            _dir.Tell(new EditAcl(DirectoryModel.Id, _dir.Call(caller), name, ofUser, edit, position)).Reply as Refused
        )?.Why;

    [Fact]
    public void Chmod_keeps_the_setgid_bit_of_a_directory_unless_the_mode_includes_4000()
    {
        Assert.Null(Chmod(Owner, Convert.ToUInt32("755", 8)));
        Assert.Equal(Convert.ToUInt32("2755", 8), Self.Mode);
        Assert.Null(Chmod(Owner, Convert.ToUInt32("1777", 8)));
        Assert.Equal(Convert.ToUInt32("3777", 8), Self.Mode);
        Assert.Null(Chmod(Owner, Convert.ToUInt32("4750", 8)));
        Assert.Equal(Convert.ToUInt32("750", 8), Self.Mode);
        Assert.Null(Chmod(Caller.Root, Convert.ToUInt32("755", 8), "f"));
        Assert.Equal(Convert.ToUInt32("755", 8), File.Mode);
        Assert.Equal(Errno.NoEntry, Chmod(Owner, 0, "none"));
    }

    [Fact]
    public void Chmod_updates_only_the_ctime()
    {
        var self = Self.Times;
        var file = File.Times;
        _dir.Now += TimeSpan.FromSeconds(9);
        Chmod(Caller.Root, 0x1ff);
        Chmod(Caller.Root, 0x1ff, "f");
        Assert.Equal(self with { Changed = _dir.Now }, Self.Times);
        Assert.Equal(file with { Changed = _dir.Now }, File.Times);
    }

    [Fact]
    public void Chmod_is_allowed_for_owners_admins_and_users_with_the_m_flag()
    {
        Assert.Equal(Errno.NotPermitted, Chmod(Ann, 0x1ff));
        Set("sys.acl", "u:7:m");
        Assert.Null(Chmod(Ann, 0x1ff));
        Set("sys.acl", "z:!m");
        Assert.Equal(Errno.NotPermitted, Chmod(Owner, 0x1ff));
        Assert.Null(Chmod(new Caller(Caller.AdminUser, 3) { IsAdminByRule = true }, 0x1ff));
        Set("sys.mask", "770");
        Assert.Null(Chmod(Owner, Convert.ToUInt32("777", 8)));
        Assert.Equal(Convert.ToUInt32("2770", 8), Self.Mode);
    }

    [Fact]
    public void Denied_sharing_gives_only_the_reason_that_applies()
    {
        Assert.Null(MayShare(Owner, Self, null));
        Assert.Equal("only the owner (uid 5) can share or unshare it", MayShare(Ann, Self, null)!.Text);
        Set("sys.mask", "770");
        Assert.StartsWith("the directory has sys.mask", MayShare(Owner, Self, null)!.Text);
    }

    [Fact]
    public void Chown_is_allowed_for_root_sudoers_and_users_with_the_c_flag()
    {
        Assert.Equal(Errno.NotPermitted, Chown(Owner, 7));
        Assert.Null(Chown(new Caller(9, 9) { IsSudoer = true }, 5, 6));
        Assert.Equal(new Owner(5, 6), Self.Owner);
        Assert.Null(Chown(Caller.Root, null, 5));
        Assert.Equal(new Owner(5, 5), Self.Owner);
        Set("sys.acl", "u:7:c");
        Assert.Null(Chown(Ann, 8, name: "f"));
        Assert.Equal(new Owner(8, 0), File.Owner);
    }

    [Fact]
    public void The_c_flag_in_a_user_ACL_does_not_allow_giving_a_directory_to_another_user()
    {
        Set("sys.eval.useracl", "1");
        Set("user.acl", "u:5:rwxc");
        Assert.Equal(Errno.NotPermitted, Chown(Owner, 8));
    }

    [Fact]
    public void The_c_flag_in_a_user_ACL_allows_taking_over_a_file_and_giving_away_an_owned_file()
    {
        Set("sys.eval.useracl", "1");
        Set("user.acl", "z:rwc");
        Assert.Equal(Errno.NotPermitted, Chown(Ann, 8, name: "f"));
        Assert.Equal(Errno.NotPermitted, Chown(Ann, 7, 99, "f"));
        Assert.Null(Chown(Ann, 7, 7, "f"));
        Assert.Null(Chown(Ann, 8, name: "f"));
        Assert.Equal(new Owner(8, 7), File.Owner);
        Assert.Equal(Errno.NotPermitted, Chown(Ann, 9, name: "f"));
    }

    [Fact]
    public void Setting_system_attributes_requires_sudo_or_the_A_or_X_flag()
    {
        Assert.Equal(Errno.NotPermitted, TrySet(Owner, "sys.forced.space", "default"));
        Assert.Null(TrySet(new Caller(9, 9) { IsSudoer = true }, "sys.forced.space", "default"));
        Set("sys.acl", "u:7:A,u:8:X");
        Assert.Null(TrySet(Ann, "sys.acl", "u:7:A,u:8:X"));
        Assert.Equal(Errno.NotPermitted, TrySet(Ann, "sys.forced.space", "default"));
        Assert.Null(TrySet(new Caller(8, 8), "sys.forced.space", "default"));
        Assert.Equal(Errno.NotPermitted, TrySet(new Caller(8, 8), "sys.acl", ""));
        Assert.True(OwnershipRules.SeesSystemAttributes(Ann, Self));
        Assert.False(OwnershipRules.SeesSystemAttributes(Owner, Self));
    }

    [Fact]
    public void User_attributes_can_be_changed_only_by_the_owner_of_the_entry()
    {
        Assert.Null(TrySet(Owner, "user.a", "value\"quote & v2"));
        Assert.Equal("value\"quote & v2", Self.Attributes["user.a"]);
        Assert.Equal(Errno.NotPermitted, TrySet(Ann, "user.a"));
        Assert.Equal(Errno.NotPermitted, TrySet(Owner, "user.a", "1", "f"));
        Chown(Caller.Root, 7, null, "f");
        Assert.Null(TrySet(Ann, "user.a", "1", "f"));
        Assert.Equal("1", File.Attributes["user.a"]);
        Assert.Null(Remove(Ann, "user.a", "f"));
        Assert.Equal(Errno.NoData, Remove(Ann, "user.a", "f"));
        Assert.Equal(Errno.NoEntry, TrySet(Caller.Root, "user.a", "1", "none"));
    }

    [Theory]
    [InlineData("sys.acl", "illegal")]
    [InlineData("sys.acl", "u:ann:rw")]
    [InlineData("user.acl", "u:7:rp")]
    [InlineData("sys.mask", "9")]
    [InlineData("sys.forced.nstripes", "many")]
    [InlineData("other", "1")]
    public void Invalid_attribute_names_and_values_are_rejected(string key, string value) =>
        Assert.Equal(Errno.Invalid, TrySet(Caller.Root, key, value));

    [Fact]
    public void ACL_edits_update_the_attribute_and_removing_the_last_rule_removes_it()
    {
        Assert.Null(Acl(Caller.Root, "u:7=rwx"));
        Assert.Null(Acl(Caller.Root, "u:8=r", position: 1));
        Assert.Equal("u:8:r,u:7:rwx", Self.Attributes["sys.acl"]);
        Assert.Null(Acl(Caller.Root, "u:8="));
        Assert.Null(Acl(Caller.Root, "u:7:-rwx"));
        Assert.False(Self.Attributes.ContainsKey("sys.acl"));
        Assert.Equal(Errno.Invalid, Acl(Caller.Root, "u:7"));
        Assert.Equal(Errno.NotPermitted, Acl(Owner, "u:7=r"));
        Assert.Null(Acl(Caller.Root, "u:7=r", name: "f"));
        Assert.Equal("u:7:r", File.Attributes["sys.acl"]);
    }

    [Fact]
    public void The_owner_can_edit_the_user_ACL_only_if_sys_eval_useracl_is_set()
    {
        Assert.Equal(Errno.Invalid, Acl(Owner, "u:7=r", ofUser: true));
        Set("sys.eval.useracl", "1");
        Assert.Null(Acl(Owner, "u:7=r", ofUser: true));
        Assert.Equal("u:7:r", Self.Attributes["user.acl"]);
        Assert.Equal(Errno.NotPermitted, Acl(Ann, "u:7=rw", ofUser: true));
    }

    [Fact]
    public void An_overwritten_file_loses_its_ACL_unless_it_has_sys_eval_useracl()
    {
        Set("sys.acl", "u:7:r", "f");
        Set("user.tag", "t", "f");
        _dir.Put("f", 2);
        Assert.Equal(["user.tag"], File.Attributes.Keys);
        Set("sys.acl", "u:7:r", "f");
        Set("sys.eval.useracl", "1", "f");
        _dir.Put("f", 3);
        Assert.Equal(["sys.acl", "sys.eval.useracl", "user.tag"], File.Attributes.Keys);
    }

    [Fact]
    public void A_new_directory_inherits_attributes_but_a_version_directory_does_not_get_versioning()
    {
        Set("sys.acl", "u:7:rwx");
        Set("sys.versioning", "3");
        Assert.Equal(["sys.acl", "sys.versioning"], MakeSubdirectory("d").Attributes.Keys);
        Assert.Equal(["sys.acl"], MakeSubdirectory(".sys.v#.f").Attributes.Keys);
        Chmod(Caller.Root, Convert.ToUInt32("4777", 8));
        Assert.Empty(MakeSubdirectory("e").Attributes);
    }

    [Fact]
    public void New_entries_of_a_user_listed_in_sys_owner_auth_belong_to_the_directory_owner()
    {
        Chmod(Caller.Root, 0x1ff);
        Set("sys.owner.auth", "sss:nobody-no-such-user,krb5:ann");
        Assert.Equal(new Owner(7, 7), MakeSubdirectory("a", Ann with { Auth = "sss:nobody" }).Owner);
        Assert.Equal(new Owner(5, 5), MakeSubdirectory("b", Ann with { Auth = "krb5:ann" }).Owner);
        Set("sys.owner.auth", "*");
        Assert.Equal(new Owner(5, 5), _dir.Open("g", 9, caller: Ann).Owner);
        Chmod(Caller.Root, 0x1c0);
        Assert.Equal(
            Errno.NotPermitted,
            (
                _dir.Tell(new MakeChild(DirectoryModel.Id, _dir.Call(Ann), "c", new DirectoryId(77), null)).Reply
                as Refused
            )?.Why
        );
    }

    [Theory]
    [InlineData("x", 65_536, null)]
    [InlineData("x", 65_537, "the value of 'user.long' has 65537 bytes, the limit is 65536")]
    [InlineData("é", 32_768, null)]
    [InlineData("é", 32_769, "the value of 'user.long' has 65538 bytes, the limit is 65536")]
    [InlineData("\U0001F600", 16_384, null)]
    [InlineData("\U0001F600", 16_385, "the value of 'user.long' has 65540 bytes, the limit is 65536")]
    public void An_attribute_value_is_limited_to_64_KiB_of_UTF_8(string letter, int count, string? refusal)
    {
        var value = string.Concat(Enumerable.Repeat(letter, count));
        var set = new SetAttributes(
            DirectoryModel.Id,
            _dir.Call(),
            "f",
            ImmutableSortedDictionary<string, string>.Empty.Add("user.long", value),
            [],
            false
        );
        var refused = _dir.Tell(set).Reply as Refused;
        Assert.Equal((refusal, refusal is null ? null : Errno.Invalid), (refused?.Text, refused?.Why));
        Assert.Equal(refusal is null ? value : null, File.Attributes.GetValueOrDefault("user.long"));
    }

    [Fact]
    public void Rules_can_be_added_until_the_ACL_text_reaches_64_KiB()
    {
        var rules = string.Join(',', Enumerable.Range(10_000, 5_957).Select(i => $"u:{i}:rx"));
        Set("sys.acl", rules);
        Assert.Equal(65_526, rules.Length);
        Assert.Null(Acl(Caller.Root, "u:30000=r"));
        Assert.Equal(65_536, Self.Attributes["sys.acl"].Length);
        Assert.Equal(Errno.Invalid, Acl(Caller.Root, "u:30000=rx"));
        Assert.Null(Acl(Caller.Root, "u:30000="));
    }

    [Fact]
    public void Attributes_are_limited_to_256_KiB_per_entry_except_for_the_recycle_bin_marker()
    {
        var whole = new string('x', AttributeRules.MaxValue);
        for (var i = 0; i < 3; i++)
            Set($"user.{i}", whole);
        Assert.Equal(Errno.NoSpace, TrySet(Caller.Root, "user.3", whole));
        Set("user.3", whole[..^(4 * "user.0".Length)]);
        Assert.Equal(Errno.NoSpace, TrySet(Caller.Root, "user.4", ""));
        Set(RecycleNames.PathKey, "/eos/dev/d");
        Set("user.3", "less");
        Set("user.4", "more");
    }

    private DirectoryRecord MakeSubdirectory(string name, Caller? caller = null) =>
        _dir.Ask<ChildMade>(
            new MakeChild(DirectoryModel.Id, _dir.Call(caller), name, new DirectoryId((ulong)name[^1]), null)
        ).Seed;

    private static Refusal? MayShare(Caller caller, Api.DirectoryRecord directory, Api.FileRecord? file) =>
        Authorization.Authorize(caller, EntryAction.Share, directory, file).Denial;
}
