using Eos.Identity;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Rights;

public class AclRightsTests
{
    private static readonly Caller Ann = new(7, 70)
    {
        Gids = [0, 71],
        Groups = ["zp"],
        Key = "key",
    };

    private static AclRights Evaluate(string sys, string user = "", string file = "", Caller? caller = null) =>
        AclRights.Evaluate(
            caller ?? Ann,
            AclText.Parse(sys, false).Rules.AsSpan(),
            AclText.Parse(file, false).Rules.AsSpan(),
            AclText.Parse(user, true).Rules.AsSpan()
        );

    [Theory]
    [InlineData("u:7:r", true)]
    [InlineData("u:8:r", false)]
    [InlineData("g:70:r", true)]
    [InlineData("g:71:r", true)]
    [InlineData("g:72:r", false)]
    [InlineData("g:0:r", false)]
    [InlineData("egroup:zp:r", true)]
    [InlineData("egroup:zq:r", false)]
    [InlineData("k:key:r", true)]
    [InlineData("k:other:r", false)]
    [InlineData("z:r", true)]
    public void A_rule_matches_by_user_group_egroup_or_key_or_applies_to_everyone(string sys, bool matches) =>
        Assert.Equal(matches, Evaluate(sys).Grants(AclFlags.Read));

    [Fact]
    public void Grants_accumulate_denials_override_grants_and_plus_flags_override_denials()
    {
        Assert.True(Evaluate("u:7:r,g:70:w").Grants(AclFlags.Read));
        Assert.True(Evaluate("u:7:r,g:70:w").Grants(AclFlags.Write));
        Assert.True(Evaluate("u:7:rw,z:!w").Denies(AclFlags.Write));
        Assert.False(Evaluate("u:7:rw,z:!w").Grants(AclFlags.Write));
        Assert.False(Evaluate("z:!d,u:7:+d").Denies(AclFlags.Delete));
        Assert.True(Evaluate("z:!d,u:8:+d").Denies(AclFlags.Delete));
    }

    [Fact]
    public void Write_once_is_lifted_by_a_w_flag_from_another_rule()
    {
        Assert.True(Evaluate("u:7:rwox").IsWriteOnce);
        Assert.False(Evaluate("u:7:rwox,g:70:w").IsWriteOnce);
    }

    [Fact]
    public void A_user_ACL_cannot_override_denials_or_grant_system_privileges()
    {
        var rights = Evaluate("z:!d!u", "u:7:rwqcAX+d+u");
        Assert.True(rights.Grants(AclFlags.Read));
        Assert.False(
            rights.Grants(AclFlags.SetQuota | AclFlags.SysAcl | AclFlags.SysAttributes | AclFlags.ChangeOwner)
        );
        Assert.True(rights.Denies(AclFlags.Delete) && rights.Denies(AclFlags.Update));
        Assert.True(rights.TakesOwnership);
        Assert.True(Evaluate("", "u:7:!w").Denies(AclFlags.Write));
    }

    /// <summary>A rule has the same effect in the file's system ACL as in the directory's.</summary>
    [Fact]
    public void The_order_and_origin_of_system_ACL_rules_do_not_affect_the_result() => Seeds.ForAll(100, random =>
        {
            var rules = Enumerable.Range(0, random.Next(1, 6)).Select(_ => AnyRule(random)).ToArray();
            var expected = Evaluate(string.Join(',', rules));
            random.Shuffle(rules);
            var cut = random.Next(rules.Length + 1);
            Assert.Equal(expected, Evaluate(string.Join(',', rules[..cut]), "", string.Join(',', rules[cut..])));
        });

    [Fact]
    public void Adding_a_grant_never_removes_a_permission_and_adding_a_denial_never_adds_one() =>
        Seeds.ForAll(100, random =>
        {
            var rules = string.Join(',', Enumerable.Range(0, random.Next(1, 6)).Select(_ => AnyRule(random)));
            var before = Evaluate(rules);
            var granted = Evaluate(rules + ",u:7:rx");
            var denied = Evaluate(rules + ",u:7:!r!x");
            Assert.Equal(before.Granted, before.Granted & granted.Granted);
            Assert.Equal(denied.Granted, denied.Granted & before.Granted);
        });

    [Fact]
    public void Random_rules_round_trip_through_text() => Seeds.ForAll(100, random =>
        {
            var text = AnyRule(random);
            var (rules, bad) = AclText.Parse(text, false);
            Assert.Null(bad);
            Assert.Equal(rules, AclText.Parse(AclText.Write(rules), false).Rules.AsEnumerable());
        });

    private static string AnyRule(Random random)
    {
        string[] subjects = ["u:7", "u:8", "g:70", "g:71", "g:0", "egroup:zp", "k:key", "z"];
        string[] flags =
        [
            "r",
            "w",
            "wo",
            "x",
            "m",
            "i",
            "q",
            "c",
            "a",
            "A",
            "X",
            "p",
            "t",
            "!r",
            "!w",
            "!x",
            "!m",
            "!d",
            "!u",
            "!i",
            "+d",
            "+u",
        ];
        return $"{subjects[random.Next(subjects.Length)]}:{string.Concat(Enumerable.Range(0, random.Next(1, 5)).Select(_ => flags[random.Next(flags.Length)]))}";
    }
}
