using System.Collections.Immutable;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests admin commands without actors.</summary>
public sealed class AdminTests
{
    private readonly NamespaceInMemory _eos = new();

    [Fact]
    public void Path_mappings_can_be_added_listed_dumped_and_removed()
    {
        Assert.Equal(
            ["success: added mapping '/store' => '/eos/dev/s/'"],
            Lines("map", "link", "/store", "/eos/dev/s/")
        );
        Assert.Equal([$"{"/store/", -64} => /eos/dev/s/"], Lines("map", "ls"));
        Assert.Equal(["map:/store/ => /eos/dev/s/"], Lines("config", "dump"));
        Assert.Equal(Errno.Exists, Refusal("map", "link", "/store/", "/eos/dev/t"));
        Assert.Equal(Errno.Invalid, Refusal("map", "link", "/a b/", "/eos/dev/t"));
        Assert.Equal(Errno.Invalid, Refusal("map", "link", "/a/../b/", "/eos/dev/t"));
        Lines("map", "unlink", "/store/");
        Assert.Equal(Errno.Invalid, Refusal("map", "unlink", "/store/"));
        Assert.Empty(Lines("config", "dump"));
    }

    [Fact]
    public void Operations_on_a_mapped_path_act_on_its_target()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/s/deep", true, null));
        Lines("map", "link", "/store/", "/eos/dev/s/");
        _eos.Must(h => new MakeDirectory(h, "/store/deep/er", false, null));
        Assert.Equal(["er"], _eos.Ls("/eos/dev/s/deep"));
        Assert.Equal(["deep"], _eos.Ls("/store"));
    }

    [Fact]
    public void The_message_of_the_day_keeps_its_lines_and_only_root_sets_it()
    {
        Assert.Empty(Lines("motd", ""));
        Lines("motd", "set", "be kind\nto disks\n");
        Assert.Equal(["be kind", "to disks"], Lines("motd", ""));
        Assert.Equal(Errno.NotPermitted, Assert.IsType<Refused>(Ask(7, "motd", "set", ["x"])).Why);
        Lines("motd", "set", "");
        Assert.Empty(Lines("motd", ""));
    }

    [Fact]
    public void Saving_and_loading_configurations_preserves_the_replaced_ones()
    {
        _eos.Instance.Set("test", "a", "1");
        Lines("config", "save", "one");
        Assert.Equal(["Existing Configurations on QuarkDB", "name: default", "name: one *"], Lines("config", "ls"));
        _eos.Instance.Set("test", "a", "2");
        Assert.Equal(Errno.Exists, Refusal("config", "save", "one"));
        Assert.IsType<Report>(Ask(0, "config", "save", ["one"], "force", "comment"));
        Assert.Equal("1", _eos.Instance.State.Section("test").Count.ToString());
        Assert.Contains("a comment", Assert.Single(_eos.Instance.State.Section("comment")).Value);
        var backup = Assert.IsType<Report>(Ask(0, "config", "ls", [], "backup")).Lines[^1]["name: ".Length..];
        Assert.Equal(["test:a => 1"], Lines("config", "dump", backup));

        Lines("config", "load", "default");
        Assert.Equal(["test:a => 1"], Lines("config", "dump"));
        Assert.Contains("test:a => 2", Lines("config", "dump", "one"));
        _eos.Instance.Set("test", "b", "3");
        Lines("config", "load", "one");
        Assert.Equal(["test:a => 1", "test:b => 3"], Lines("config", "dump", "default"));
        Assert.Equal(Errno.NoEntry, Refusal("config", "load", "none"));
        Assert.Equal(Errno.Invalid, Refusal("config", "save", "a/b"));
    }

    [Theory]
    [InlineData("access", "ban:user:4001", "1")]
    [InlineData("access", "allow:group:4002", "1")]
    [InlineData("recycle", "allowance", "100%")]
    [InlineData("global", "/config/eosdev/space/default#lifecycle", "on")]
    public void A_reset_keeps_bans_allow_lists_and_what_a_new_instance_has(string section, string key, string value)
    {
        _eos.Instance.Set(section, key, value);

        Lines("config", "reset");

        Assert.Equal(value, _eos.Instance.State[section, key]);
    }

    [Fact]
    public void A_reset_creates_a_backup_and_the_change_log_records_every_change()
    {
        _eos.Instance.Set("test", "a", "1");
        _eos.Instance.Set("test", "a", null);
        _eos.Instance.Set("test", "b", "2");
        Lines("config", "reset");
        Assert.Empty(_eos.Instance.State.All);
        var backup = Assert.IsType<Report>(Ask(0, "config", "ls", [], "backup")).Lines[^1]["name: ".Length..];
        Lines("config", "load", backup);
        Assert.Equal("2", _eos.Instance.State["test", "b"]);
        var log = Lines("config", "changelog")
            .Select(line => line[(line.IndexOf(" : ", StringComparison.Ordinal) + 3)..])
            .ToArray();
        Assert.Equal(
            [
                "set config test:a => 1",
                "del config test:a",
                "set config test:b => 2",
                "reset config default",
                $"loaded config {backup}",
            ],
            log
        );
        Assert.Equal(2, Lines("config", "changelog", "2").Length);
        Assert.Equal(Errno.Invalid, Refusal("config", "changelog", "x"));
    }

    [Fact]
    public void A_configuration_file_can_be_exported_and_loaded()
    {
        Assert.Equal(Errno.Invalid, Refusal("config", "export", "f", "no arrow"));
        Lines("config", "export", "f", "# a comment", "", "vid:krb5:\"<pwd>\":uid => 0", "map:/a/ => /b => c/");
        Assert.Equal(Errno.Exists, Refusal("config", "export", "f", "x:y => z"));
        Lines("config", "load", "f");
        Assert.Equal("/b => c/", _eos.Instance.State["map", "/a/"]);
        Assert.Equal("0", _eos.Instance.State["vid", "krb5:\"<pwd>\":uid"]);
        Assert.Equal(Errno.Busy, Assert.IsType<Refused>(Ask(0, "config", "export", ["f", "x:y => z"], "force")).Why);
    }

    [Fact]
    public void A_routed_path_is_redirected_by_its_longest_matching_prefix()
    {
        Lines("route", "link", "/eos/dev/far", "far.cern.ch");
        Lines("route", "link", "/eos/dev/far/er/", "one:1095,two:1096:8001");
        Assert.Equal(
            ["/eos/dev/far/ => far.cern.ch:1094:8000", "/eos/dev/far/er/ => one:1095:8000,two:1096:8001"],
            Lines("route", "ls")
        );
        Assert.Equal(("far.cern.ch", 1094), Where("/eos/dev/far/x"));
        Assert.Equal(("one", 1095), Where("/eos/dev/far/er"));
        Assert.IsType<Status>(_eos.Do(h => new Stat(h, "/eos/dev")));
        Assert.Equal(Errno.Exists, Refusal("route", "link", "/eos/dev/far/", "other"));
        foreach (var wrong in new[] { "/eos/dev/", "/eos/", "/", "/a b/", "/a/./b", "/a\\b", "a/" })
            Assert.Equal(Errno.Invalid, Refusal("route", "link", wrong, "host"));
        foreach (var wrong in new[] { "", "host:0", "host:1:2:3", "ho st", "host,," })
            Assert.Equal(Errno.Invalid, Refusal("route", "link", "/x/", wrong));
        Lines("route", "unlink", "/eos/dev/far");
        Assert.Equal(Errno.NoEntry, Refusal("route", "unlink", "/eos/dev/far"));

        (string, int) Where(string path)
        {
            var elsewhere = Assert.IsType<Elsewhere>(_eos.Do(h => new Stat(h, path)));
            return (elsewhere.Host, elsewhere.Port);
        }
    }

    [Theory]
    [InlineData("/a/x", "/one/x")]
    [InlineData("/a", "/one/")]
    [InlineData("/a/b/x", "/two/x")]
    [InlineData("/a/bc", "/one/bc")]
    [InlineData("/ab", "/ab")]
    public void Path_mapping_uses_the_longest_matching_prefix(string path, string meant)
    {
        var instance = InstanceState.Empty.With("map", "/a/", "/one/").With("map", "/a/b/", "/two/");
        Assert.Equal(meant, PathMap.Apply(instance, path));
    }

    [Fact]
    public void Admin_command_permissions_match_EOS()
    {
        _eos.Instance.AddAdministrator();
        Assert.Equal(Errno.NotPermitted, Refusal(99, "config", "dump"));
        Assert.Equal(Errno.NotPermitted, Refusal(99, "map", "link", "/a", "/b"));
        Assert.Empty(Assert.IsType<Report>(Ask(99, "map", "ls")).Lines);
        Assert.IsType<Report>(Ask(3, "map", "link", "/a", "/b"));
        Assert.Equal(Errno.Invalid, Refusal("no", "thing"));
    }

    [Fact]
    public void A_long_report_comes_in_parts()
    {
        foreach (var keys in Enumerable.Range(0, 2000).Chunk(100))
        {
            var revision = keys.Aggregate(Revision.None, (some, i) =>
                some.And("test", $"{i:d4}", new string('x', 100))
            );
            var change = new InstanceProtocol.Change(_eos.Head().Op, _ => revision);
            Assert.IsType<InstanceProtocol.Changed>(_eos.Instance.Answer(change, _eos.Now));
        }
        var lines = new List<string>();
        var next = 0ul;
        var parts = 0;
        do
        {
            var part = Assert.IsType<Report>(_eos.Do(h => new Administer(h, "config", "dump", [], Options, next)));
            lines.AddRange(part.Lines);
            next = part.Next;
            parts = parts + 1;
        } while (next != 0);
        Assert.Equal(_eos.Instance.State.All.Select(v => $"{v.Key} => {v.Value}"), lines);
        Assert.InRange(parts, 5, 20);
    }

    private static ImmutableSortedDictionary<string, string> Options => ImmutableSortedDictionary<string, string>.Empty;

    private IFinal Ask(uint uid, string noun, string verb, params string[] args) =>
        _eos.Do(h => new Administer(h, noun, verb, [.. args], Options), uid);

    private IFinal Ask(uint uid, string noun, string verb, string[] args, params string[] options) =>
        _eos.Do(
            h => new Administer(h, noun, verb, [.. args], options.ToImmutableSortedDictionary(o => o, o => $"a {o}")),
            uid
        );

    private string[] Lines(string noun, string verb, params string[] args) =>
        [.. Assert.IsType<Report>(Ask(0, noun, verb, args)).Lines];

    private Errno Refusal(string noun, string verb, params string[] args) => Refusal(0, noun, verb, args);

    private Errno Refusal(uint uid, string noun, string verb, params string[] args) =>
        Assert.IsType<Refused>(Ask(uid, noun, verb, args)).Why;
}
