using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Tests.Unit.Rights;

/// <summary>
/// Tests permission checks on a directory that is owned by user 5 and has mode 0700 unless stated otherwise.
/// </summary>
public class AccessRulesTests
{
    private static readonly Caller Ann = new(7, 7);
    private static readonly Caller Bob = new(8, 8);
    private static readonly Caller Owner = new(5, 5);

    private static ImmutableSortedDictionary<string, string> Map(string sys, string user = "", bool evaluates = false)
    {
        var map = ImmutableSortedDictionary<string, string>.Empty;
        if (sys.Length > 0)
            map = map.Add("sys.acl", sys);
        if (user.Length > 0)
            map = map.Add("user.acl", user);
        return evaluates ? map.Add("sys.eval.useracl", "1") : map;
    }

    private static DirectoryRecord Directory(
        string sys = "",
        uint mode = 0x1c0,
        string user = "",
        bool evaluates = false
    ) => new(new DirectoryId(3), DirectoryId.Root, new Owner(5, 5), mode, default, Map(sys, user, evaluates));

    private static FileRecord File(uint uid, string sys = "", string user = "", bool evaluates = false) =>
        new(
            new FileId(4),
            default,
            new Owner(uid, uid),
            0x1a4,
            default,
            new Content(0, Checksum.None, default, []),
            Map(sys, user, evaluates)
        );

    private static bool May(Caller caller, DirectoryRecord directory, Intent intent, FileRecord? file = null) =>
        (
            file is null
                ? AccessRules.Check(caller, directory, intent)
                : AccessRules.Check(caller, directory, intent, file)
        )
            is null;

    [Fact]
    public void Mode_bits_grant_permissions_to_owner_group_and_others()
    {
        Assert.True(May(Owner, Directory(), Intent.Create));
        Assert.False(May(Ann, Directory(), Intent.Enter));
        Assert.True(May(new Caller(7, 5), Directory(mode: 0x1e8), Intent.Read));
        Assert.True(May(new Caller(7, 7) { Gids = [5] }, Directory(mode: 0x1e8), Intent.Read));
        Assert.False(May(Ann, Directory(mode: 0x1e8), Intent.Read));
        Assert.True(May(Ann, Directory(mode: 0x1ff), Intent.Create));
        Assert.True(May(Caller.Root, Directory("z:!r!w!x!d!u"), Intent.Delete));
    }

    [Fact]
    public void Denied_reads_fail_with_EACCES_and_denied_writes_with_EPERM()
    {
        Assert.Equal(Errno.AccessDenied, AccessRules.Check(Ann, Directory(), Intent.Enter)!.Why);
        Assert.Equal(Errno.AccessDenied, AccessRules.Check(Ann, Directory(), Intent.Read)!.Why);
        foreach (var intent in new[] { Intent.Create, Intent.Update, Intent.Delete, Intent.RenameIn, Intent.RenameOut })
            Assert.Equal(Errno.NotPermitted, AccessRules.Check(Ann, Directory(), intent)!.Why);
    }

    [Fact]
    public void The_daemon_user_can_read_everything_unless_an_ACL_denies_it_traversal()
    {
        var daemon = new Caller(Caller.DaemonUser, 2) { IsDaemonByRule = true };
        Assert.True(May(daemon, Directory(), Intent.Read));
        Assert.True(May(daemon, Directory("u:2:!r"), Intent.Read));
        Assert.False(May(daemon, Directory("u:2:!x"), Intent.Read));
        Assert.True(May(daemon, Directory("u:2:rwx"), Intent.Read));
        Assert.False(May(daemon, Directory(), Intent.Create));
    }

    [Fact]
    public void ACL_grants_add_to_the_mode_bits_and_ACL_denials_override_both()
    {
        Assert.True(May(Ann, Directory("u:7:rx"), Intent.Read));
        Assert.True(May(Ann, Directory("u:7:rw"), Intent.Read, File(5))); // The r flag implies traversal.
        Assert.False(May(Ann, Directory("u:7:w"), Intent.Read));
        Assert.True(May(Ann, Directory("u:7:w"), Intent.Create));
        Assert.False(May(Ann, Directory("u:7:rx"), Intent.Create));
        Assert.False(May(Ann, Directory("u:7:!r", 0x1ff), Intent.Read));
        Assert.False(May(Ann, Directory("u:7:!w", 0x1ff), Intent.Create));
        Assert.False(May(Ann, Directory("u:7:!x", 0x1ff), Intent.Create));
        Assert.False(May(Owner, Directory("u:5:!w"), Intent.Create));
        Assert.False(May(Ann, Directory("egroup:zp:rw!m", 0x168), Intent.Read));
        Assert.True(May(Ann with { Groups = ["zp"] }, Directory("egroup:zp:rw!m", 0x168), Intent.Create));
    }

    [Fact]
    public void An_immutable_directory_is_read_only()
    {
        Assert.True(May(Owner, Directory("z:i"), Intent.Read));
        foreach (var intent in new[] { Intent.Create, Intent.Update, Intent.Delete, Intent.RenameIn, Intent.RenameOut })
            Assert.False(May(Owner, Directory("z:i"), intent, File(5)));
        Assert.True(May(Owner, Directory("z:i,u:5:!i"), Intent.Create));
    }

    [Fact]
    public void A_delete_denial_does_not_apply_to_the_owner_of_the_file_or_of_the_directory()
    {
        var directory = Directory("u:7:rwx!d,u:5:!d");
        Assert.True(May(Ann, directory, Intent.Delete, File(7)));
        Assert.False(May(Ann, directory, Intent.Delete, File(5)));
        Assert.False(May(Ann, directory, Intent.RenameOut, File(5)));
        Assert.True(May(Ann, directory, Intent.RenameIn));
        Assert.True(May(Owner, directory, Intent.Delete, File(7)));
        Assert.False(May(Owner, directory with { Mode = 0x140 }, Intent.Delete, File(7)));
        Assert.True(May(Ann, Directory("z:rwx!d,u:7:+d"), Intent.Delete, File(5)));
        Assert.Equal(
            Errno.NotPermitted,
            AccessRules.Check(Bob, Directory("z:rwx!d,u:7:+d"), Intent.Delete, File(5))!.Why
        );
    }

    [Fact]
    public void Updates_can_be_denied_without_denying_creation()
    {
        Assert.True(May(Ann, Directory("u:7:rwx!u"), Intent.Create));
        Assert.False(May(Ann, Directory("u:7:rwx!u"), Intent.Update, File(7)));
        Assert.True(May(Ann, Directory("u:7:rwx!u,z:+u"), Intent.Update, File(7)));
        Assert.True(May(Ann, Directory("u:7:rwx"), Intent.Update, File(5)));
    }

    [Fact]
    public void Write_once_files_cannot_be_updated_or_removed()
    {
        var directory = Directory("u:7:rwox");
        Assert.True(May(Ann, directory, Intent.Create));
        Assert.False(May(Ann, directory, Intent.Update, File(7)));
        Assert.False(May(Ann, directory, Intent.Delete, File(7)));
        Assert.False(May(Owner, Directory("u:5:wo"), Intent.Update, File(5))); // Regardless of the mode bits.
        Assert.True(May(Ann, Directory("u:7:rwox,z:w"), Intent.Update, File(5)));
        Assert.True(May(Ann, Directory("u:7:rwox+d"), Intent.Delete, File(5)));
    }

    [Fact]
    public void In_a_sticky_directory_only_owners_can_remove_or_update_entries()
    {
        var directory = Directory(mode: 0x3ff);
        Assert.False(May(Ann, directory, Intent.Delete, File(8)));
        Assert.False(May(Ann, directory, Intent.Update, File(8)));
        Assert.True(May(Ann, directory, Intent.Delete, File(7)));
        Assert.True(May(Owner, directory, Intent.Delete, File(8)));
        var child = new ChildEntry("d", Directory() with { Owner = new Owner(8, 8) });
        Assert.NotNull(AccessRules.Check(Ann, directory, Intent.Delete, child));
        Assert.Null(AccessRules.Check(Bob, directory, Intent.Delete, child));
    }

    [Fact]
    public void User_ACLs_apply_only_if_sys_eval_useracl_is_set()
    {
        Assert.False(May(Ann, Directory(user: "u:7:rwx"), Intent.Read));
        Assert.True(May(Ann, Directory(user: "u:7:rwx", evaluates: true), Intent.Create));
        Assert.False(May(Ann, Directory("z:!d", user: "u:7:rwx+d", evaluates: true), Intent.Delete, File(5)));
        Assert.True(May(Ann, Directory("z:!d,u:7:+d", user: "u:7:rwx", evaluates: true), Intent.Delete, File(5)));
        Assert.False(May(Owner, Directory(user: "u:5:r!wx", evaluates: true), Intent.Update, File(5)));
    }

    [Fact]
    public void A_file_can_have_its_own_ACL()
    {
        Assert.True(May(Ann, Directory(), Intent.Read, File(5, "u:7:rx")));
        Assert.False(May(Ann, Directory(), Intent.Read, File(5, "u:7:w")));
        Assert.False(May(Bob, Directory("u:7:rw"), Intent.Read, File(5)));
        Assert.True(May(Bob, Directory("u:7:rw"), Intent.Read, File(5, "u:8:rw")));
        Assert.True(May(Ann, Directory("u:7:rw"), Intent.Read, File(5, "u:8:rw")));
        Assert.False(
            May(Ann, Directory(user: "u:7:rw", evaluates: true), Intent.Read, File(5, user: "u:8:r", evaluates: true))
        ); // The file's user ACL replaces the directory's.
        Assert.True(
            May(Bob, Directory(user: "u:7:rw", evaluates: true), Intent.Read, File(5, user: "u:8:r", evaluates: true))
        );
        Assert.False(May(Bob, Directory(user: "u:7:rw", evaluates: true), Intent.Read, File(5, user: "u:8:r")));
    }

    [Fact]
    public void A_token_replaces_mode_bits_and_ACLs()
    {
        var token = new TokenGrant("rx", ["/eos/dev/d"], true);
        Assert.True(May(Ann with { Token = token }, Directory("u:7:!r"), Intent.Read));
        Assert.False(May(Owner with { Token = token }, Directory("u:5:rwx"), Intent.Create));
        Assert.False(May(Owner with { Token = token with { Permission = "nonsense" } }, Directory(), Intent.Enter));
    }

    [Fact]
    public void An_ACL_is_parsed_only_once_while_the_attributes_are_unchanged()
    {
        var directory = Directory("u:7:rx");
        Assert.Same(directory.Acl, directory.Acl);
        Assert.Same(directory.Acl, (directory with { Mode = 0 }).Acl);
        var changed = directory with { Attributes = Map("u:8:rx") };
        Assert.True(May(Bob, changed, Intent.Read));
        Assert.False(May(Ann, changed, Intent.Read));
        Assert.Equal(directory, directory with { });
    }

    [Fact]
    public void Directories_with_the_same_long_ACL_share_one_string_and_one_parsed_rule_set()
    {
        var bytes = RecordShapes.Directory.Encode(
            Directory(string.Join(',', Enumerable.Range(100, 5_000).Select(i => $"u:{i}:rx")))
        );
        var one = RecordShapes.Directory.Decode(bytes);
        var other = RecordShapes.Directory.Decode(bytes);
        Assert.Same(one.Attributes["sys.acl"], other.Attributes["sys.acl"]);
        Assert.Same(one.Acl.Sys, other.Acl.Sys);
        Assert.Same(one.Acl.Sys, EntryAcl.Parse(other.Attributes.Add("sys.eval.useracl", "1")).Sys);
    }

    [Fact]
    public void Evaluating_only_the_rules_that_match_the_caller_gives_the_same_result_as_all_rules()
    {
        var random = new Random(1);
        for (var i = 0; i < 200; i++)
        {
            var text = string.Join(',', Enumerable.Range(0, random.Next(30, 300)).Select(_ => Rule(random)));
            var caller = new Caller(Id(), Id())
            {
                Gids = [Id(), Id()],
                Groups = [$"e{Id()}", "none"],
                Key = $"k{Id()}",
            };
            var all = AclText.Parse(text, isUser: false).Rules;
            var about = RuleSet.Parse(text, isUser: false).About(caller);
            Assert.Equal(
                AclRights.Evaluate(caller, all.AsSpan(), [], []),
                AclRights.Evaluate(caller, about.AsSpan(), [], [])
            );
            if (all.Length > 32)
                Assert.All(about, rule =>
                    Assert.True(rule.Matches(caller) || rule is { Subject: AclSubject.Group, Id: 0 }, $"{rule}")
                );
        }

        uint Id() => (uint)random.Next(20);
        string Rule(Random r) =>
            $"{r.Next(5) switch { 0 => $"u:{Id()}", 1 => $"g:{Id()}", 2 => $"egroup:e{Id()}", 3 => $"k:k{Id()}", _ => r.Next(20) == 0 ? "z" : "u:99" }}:{"rwxmic"[r.Next(6)]}{(r.Next(9) == 0 ? "!w" : "")}";
    }
}
