using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

public sealed class TeamBinTests
{
    private const string Lab = LabInMemory.Lab;

    private const string Bin = "/eos/dev/proc/recycle",
        Home = $"{Homes}/ann";

    private readonly LabInMemory _lab = new();

    private NamespaceInMemory Memory => _lab.Eos;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_former_member_cannot_list_restore_or_purge_her_folder(bool isOld)
    {
        _lab.Mkdir(Ann, $"{Lab}/d");
        _lab.Put(Bob, $"{Lab}/d/work");
        _lab.Run(Root, "team leave lab ann");
        var key = _lab.Remove(Bob, $"{Lab}/d", isOld);

        Assert.Equal([isOld ? $"uid:{Ann}" : $"gid:{Gid}"], Memory.Ls(Bin));
        Assert.Empty(_lab.Listed(Ann));
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Ann, "recycle ls --team=lab"));
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Ann, $"recycle restore {key}"));
        Assert.Equal(Errno.NoEntry, _lab.Fails(Ann, $"recycle purge --key={key}"));
        _lab.Run(Ann, "recycle purge");
        _lab.Sort();
        Assert.Equal([$"{Lab}/d"], _lab.Listed(Bob, "--team=lab"));
        _lab.Run(Bob, $"recycle restore {key}");
        Assert.True(_lab.Reads(Bob, $"{Lab}/d/work"));
    }

    [Theory]
    [InlineData(Ann)]
    [InlineData(Bob)]
    public void The_team_restores_a_file_to_which_a_former_member_has_a_hard_link(uint owner)
    {
        _lab.Put(owner, $"{Lab}/f");
        Memory.Must(h => new Api.MountProtocol.MakeHardLink(h, $"{Lab}/f", $"{Home}/link"), Ann);
        _lab.Run(Root, "team leave lab ann");
        _lab.Run(Root, $"quota set --g=99 --v=1 --p={Lab}");
        Memory.Settle();

        Memory.Must(h => new RemoveFile(h, $"{Lab}/f"), Bob);

        Assert.Empty(Memory.Ls(Lab));
        Assert.Equal(["link"], Memory.Ls(Home));
        Memory.Must(h => new RemoveFile(h, $"{Home}/link"), Ann);
        _lab.Run(Ann, "recycle purge");
        _lab.Run(Root, $"quota set --g=99 --v=100 --p={Lab}");
        _lab.Run(Bob, $"recycle restore {Assert.Single(_lab.Run(Bob, "recycle ls").Records)["restore-key"]}");
        Assert.True(_lab.Reads(Bob, $"{Lab}/f"));
        Assert.Equal(new(owner, Gid), _lab.OwnerOf($"{Lab}/f"));
    }

    [Theory]
    [InlineData("g")]
    [InlineData("d/g")]
    public void A_hard_link_is_not_copied_to_the_bin_while_the_team_has_another(string other)
    {
        _lab.Mkdir(Ann, $"{Lab}/d");
        _lab.Put(Ann, $"{Lab}/f");
        foreach (var path in new[] { $"{Home}/link", $"{Lab}/{other}" })
            Memory.Must(h => new Api.MountProtocol.MakeHardLink(h, $"{Lab}/f", path), Ann);

        Memory.Must(h => new RemoveFile(h, $"{Lab}/f"), Bob);
        Assert.Empty(_lab.Listed(Bob));

        Memory.Must(h => new RemoveFile(h, $"{Lab}/{other}"), Bob);
        Assert.Equal([$"{Lab}/{other}"], _lab.Listed(Bob));
    }

    [Fact]
    public void A_member_purges_only_her_own_files_and_only_on_request()
    {
        _lab.Put(Ann, $"{Lab}/a");
        _lab.Put(Bob, $"{Lab}/b");
        _lab.Mkdir(Ann, $"{Lab}/d");
        _lab.Put(Ann, $"{Home}/own");
        string[] keys =
        [
            .. new[] { $"{Lab}/a", $"{Lab}/b", $"{Lab}/d", $"{Home}/own" }.Select(p => _lab.Remove(Ann, p)),
        ];
        Assert.Equal(
            ["team lab 1", "team lab 0", "team lab 0", "user ann 1"],
            _lab.Run(Ann, "recycle ls").Records.Select(item => $"{item["bin"]} {item["bin-name"]} {item["may-purge"]}")
        );

        _lab.Run(Ann, "recycle purge");
        Assert.Equal([$"{Lab}/a", $"{Lab}/b", $"{Lab}/d"], _lab.Listed(Ann));
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Ann, $"recycle purge --key={keys[1]}"));
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Ann, $"recycle purge --key={keys[2]}"));

        _lab.Run(Ann, "recycle purge --team=lab");
        Assert.Equal([$"{Lab}/b", $"{Lab}/d"], _lab.Listed(Ann));
        _lab.Run(Root, "recycle purge --team=lab");
        Assert.Empty(_lab.Listed(Ann));
    }

    [Fact]
    public void A_private_file_and_its_versions_stay_private_when_a_teammate_restores_them()
    {
        _lab.Put(Ann, $"{Lab}/f");
        Memory.Put($"{Lab}/f", Ann, versions: 3);
        _lab.Chmod($"{Lab}/f", "600");
        var key = _lab.Remove(Ann, $"{Lab}/f");
        var versions = _lab.Run(Root, "recycle ls --all").Records.Single(item => item["type"] != "file")["restore-key"];

        Assert.Equal([$"{Lab}/f"], _lab.Listed(Bob));
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Bob, $"recycle restore {versions}"));
        _lab.Run(Bob, $"recycle restore {key} --versions");

        var version = $"{Lab}/.sys.v#.f/{Memory.Ls($"{Lab}/.sys.v#.f").Single()}";
        Assert.True(_lab.Reads(Ann, $"{Lab}/f") && _lab.Reads(Ann, version));
        Assert.False(_lab.Reads(Bob, $"{Lab}/f") || _lab.Reads(Bob, version));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_file_from_a_closed_folder_is_hidden_from_other_members(bool isByMode)
    {
        _lab.Mkdir(Ann, $"{Lab}/d", isByMode ? "700" : null);
        if (!isByMode)
            Memory.Must(h => new ChangeAttributes(h, $"{Lab}/d", NoOptions.Add("sys.acl", $"u:{Bob}:!r!x"), "", false));
        _lab.Put(Ann, $"{Lab}/d/f");
        var key = _lab.Remove(Ann, $"{Lab}/d/f");
        Memory.Must(h => new RemoveDirectory(h, $"{Lab}/d"), Ann);

        Assert.Empty(_lab.Listed(Bob));
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Bob, $"recycle restore {key} --parents"));
        _lab.Run(Ann, $"recycle restore {key} --parents");
        Assert.False(_lab.Reads(Bob, $"{Lab}/d/f"));
    }

    [Fact]
    public void A_recreated_parent_is_readable_by_the_team()
    {
        _lab.Mkdir(Ann, $"{Lab}/d");
        _lab.Put(Ann, $"{Lab}/d/f");
        var key = _lab.Remove(Ann, $"{Lab}/d/f");
        Memory.Must(h => new RemoveDirectory(h, $"{Lab}/d"), Ann);

        _lab.Run(Bob, $"recycle restore {key} --parents");

        Assert.True(_lab.Reads(Ann, $"{Lab}/d/f"));
    }

    [Fact]
    public void A_teammate_restores_a_tree_that_a_mount_removed_and_a_replaced_file()
    {
        _lab.Mkdir(Ann, $"{Lab}/d");
        foreach (var name in new[] { "d/f", "old", "new" })
            _lab.Put(Ann, $"{Lab}/{name}");
        _lab.Remove(Ann, $"{Lab}/d/f");
        Memory.Must(h => new RemoveDirectory(h, $"{Lab}/d") { IsRecycled = true }, Ann);
        Memory.Must(h => new Rename(h, $"{Lab}/new", $"{Lab}/old", true), Ann);

        var keys = _lab.Run(Bob, "recycle ls").Records.ToDictionary(i => i["restore-path"]!, i => i["restore-key"]);
        _lab.Run(Bob, $"recycle restore {keys[$"{Lab}/d"]}");
        _lab.Run(Bob, $"recycle restore {keys[$"{Lab}/old"]} --force");

        Assert.True(_lab.Reads(Bob, $"{Lab}/d/f"));
        Assert.Empty(_lab.Listed(Root, "--all"));
    }

    [Fact]
    public void A_tree_from_a_directory_without_a_bin_gets_that_of_the_team()
    {
        _lab.Mkdir(Ann, "/eos/dev/d");
        _lab.Put(Ann, "/eos/dev/d/f");
        Memory.Must(h => new Rename(h, "/eos/dev/d", $"{Lab}/d", false), Ann);

        _lab.Remove(Ann, $"{Lab}/d/f");

        Assert.Equal([$"{Lab}/d/f"], _lab.Listed(Bob));
    }

    [Fact]
    public void A_team_directory_behind_a_symbolic_link_uses_the_bin_of_the_team()
    {
        _lab.Mkdir(Root, "/eos/dev/real");
        Memory.Must(h => new MakeLink(h, "/eos/dev/link", "/eos/dev/real", false));
        _lab.Run(Root, "team add two ann cem --directory=/eos/dev/link/two");
        _lab.Put(Ann, "/eos/dev/link/two/f");

        _lab.Remove(Ann, "/eos/dev/link/two/f");

        Assert.Equal(["/eos/dev/real/two/f"], _lab.Listed(Cem));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_owner_of_a_home_and_the_deleter_restore_what_a_guest_deleted(bool isOld)
    {
        Memory.Must(h => new EditAcl(h, Home, $"u:{Bob}=rwx", false, null));
        _lab.Put(Bob, $"{Home}/f");
        _lab.Put(Ann, $"{Home}/g");
        _lab.Put(Ann, $"{Home}/h");
        var (his, hers) = (_lab.Remove(Bob, $"{Home}/f", isOld), _lab.Remove(Bob, $"{Home}/g", isOld));
        var unrelated = _lab.Remove(Ann, $"{Home}/h", isOld);
        _lab.Run(Bob, "recycle purge");

        Assert.Equal([$"{Home}/f", $"{Home}/g"], _lab.Listed(Bob, "--home=ann"));
        Assert.Empty(_lab.Listed(Cem, "--home=ann"));
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Bob, $"recycle restore {unrelated}"));
        _lab.Run(Ann, $"recycle restore {his}");
        _lab.Run(Bob, $"recycle restore {hers}");
        Assert.Equal(["f", "g"], Memory.Ls(Home));
    }

    [Fact]
    public void Old_entries_move_to_the_bin_of_the_team_after_the_upgrade_and_expire_on_time()
    {
        _lab.Mkdir(Ann, $"{Lab}/closed", "700");
        foreach (var path in new[] { $"{Lab}/f", $"{Lab}/closed/f", $"{Home}/f" })
        {
            _lab.Put(Ann, path);
            _lab.Remove(Ann, path, toOwnersBin: true);
        }
        Assert.Equal([$"uid:{Ann}"], Memory.Ls(Bin));

        Memory.Now += TimeSpan.FromDays(179);
        Assert.IsType<Report>(_lab.Sort());
        _lab.Run(Root, "recycle clean");
        Assert.Equal([$"{Lab}/f"], _lab.Listed(Bob));
        Assert.Equal(3, _lab.Listed(Ann).Length);

        Memory.Now += TimeSpan.FromDays(2);
        _lab.Run(Root, "recycle clean");
        Assert.Empty(_lab.Listed(Root, "--all"));
    }

    [Theory]
    [InlineData(true, "")]
    [InlineData(false, "")]
    [InlineData(false, " --gid=70003 --directory=/eos/dev/teams/other")]
    public void A_new_team_with_an_old_name_or_gid_has_no_access_to_the_old_bin(bool isOld, string options)
    {
        _lab.Put(Ann, $"{Lab}/f");
        var key = _lab.Remove(Ann, $"{Lab}/f", isOld);
        _lab.Run(Root, "team rm lab");
        Assert.Empty(_lab.Listed(Ann));
        Memory.Must(h => new Rename(h, Lab, "/eos/dev/old", false));
        Memory.Now += TimeSpan.FromSeconds(5);

        _lab.Run(Root, $"team add lab cem --reuse-name{options}");
        _lab.Sort();

        Assert.Empty(_lab.Listed(Cem));
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Cem, $"recycle restore {key} --parents"));
    }

    [Fact]
    public void The_bin_of_a_team_counts_against_the_size_limit()
    {
        _lab.Run(Root, "recycle config --size=4");
        _lab.Put(Ann, $"{Lab}/f");
        _lab.Put(Ann, $"{Lab}/g");
        _lab.Remove(Ann, $"{Lab}/f");
        Memory.Settle();

        Assert.Equal(Errno.NoSpace, Memory.Refusal(h => new RemoveFile(h, $"{Lab}/g"), Ann));
    }

    [Theory]
    [InlineData("--team=none", Errno.NoEntry)]
    [InlineData("--home=none", Errno.NoEntry)]
    [InlineData("--team=lab --home=ann", Errno.Invalid)]
    public void An_invalid_selection_is_refused(string options, Errno expected) =>
        Assert.Equal(expected, _lab.Fails(Ann, $"recycle purge {options}"));

    [Fact]
    public void After_any_steps_exactly_the_current_members_list_and_restore_the_deleted_files() =>
        Seeds.ForAll(10, random =>
        {
            var lab = new LabInMemory();
            HashSet<uint> members = [Ann, Bob];
            var deleted = new SortedDictionary<string, string>(StringComparer.Ordinal);
            for (var step = 0; step < 40; step++)
            {
                var user = Ann + (uint)random.Next(3);
                var path = $"{Lab}/f{step}";
                switch (random.Next(7))
                {
                    case < 3 when members.Contains(user):
                        lab.Put(user, path, random.Next(2) == 0 ? "600" : null);
                        deleted[path] = lab.Remove(
                            members.ElementAt(random.Next(members.Count)),
                            path,
                            toOwnersBin: step < 15
                        );
                        if (step < 15)
                            lab.Sort();
                        break;
                    case 3:
                        lab.Run(Root, $"team {(members.Contains(user) ? "leave" : "join")} lab {user}");
                        members.SymmetricExceptWith([user]);
                        break;
                    case 4:
                        lab.Run(user, "recycle purge");
                        break;
                    case 5 when deleted.Count > 0:
                        var (restored, key) = deleted.ElementAt(random.Next(deleted.Count));
                        Assert.Equal(members.Contains(user), lab.Try(user, $"recycle restore {key}") is Report);
                        if (members.Contains(user))
                            deleted.Remove(restored);
                        break;
                    case 6:
                        lab.Sort();
                        break;
                }

                Assert.Equal(deleted.Keys, lab.Listed(Root, "--all"));
                if (members.Contains(user))
                    Assert.Equal(deleted.Keys, lab.Listed(user, "--team=lab"));
                else
                    Assert.Empty(lab.Listed(user));
            }
        });
}
