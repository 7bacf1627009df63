using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Snapshots;

public class SnapshotRestoreTests
{
    private const string Home = $"{Homes}/ann";

    private readonly LabInMemory _lab = new();
    private readonly SnapshotsInMemory _tree;

    public SnapshotRestoreTests()
    {
        _tree = new SnapshotsInMemory(Eos, "/eos/dev").Enable();
        Eos.HasRoster = false;
    }

    private NamespaceInMemory Eos => _lab.Eos;

    private RestoreInMemory Restore => field ??= new(_tree);

    [Theory]
    [InlineData("ann", true)]
    [InlineData("bob", false)]
    public void A_recreated_file_has_its_owner_although_the_original_was_closed(string ownerToday, bool isReadable)
    {
        _lab.Put(Ann, $"{Home}/f");
        _tree.Create("s");
        _lab.Chmod($"{Home}/f", "400");
        Chown($"{Home}/f", ownerToday);
        Move($"{Home}/f", $"{Home}/f.locked");

        Recreate(Home);
        Assert.Equal((Ann, isReadable), (_lab.OwnerOf($"{Home}/f").Uid, _lab.Reads(Ann, $"{Home}/f")));
    }

    [Fact]
    public async Task A_recreated_home_has_its_quota_and_the_owners_of_its_links()
    {
        Eos.Must(head => new MakeLink(head, $"{Home}/link", "f", false), Ann);
        var before = Snapshot();
        Eos.Do(head => new RemoveTree(head, Home) { IsForced = true });

        Has($"success: {Home}: 2 entries restored", await Restore.ForceAsync(Root, Home));
        Assert.Equal(before, Restore.Describe(Home));
        Has("success", await Restore.ForceAsync(Root, Home, "/eos/copy"));
        Assert.DoesNotContain("quota", Restore.Describe("/eos/copy")[0]);
    }

    [Fact]
    public async Task Changed_permissions_are_named_by_default_and_restored_after_a_confirmed_plan()
    {
        _lab.Mkdir(Ann, $"{Home}/d", "755");
        _lab.Put(Ann, $"{Home}/closed", "644");
        _lab.Mkdir(Ann, $"{Home}/opened", "700");
        var before = Snapshot();
        Chown($"{Home}/d", "bob");
        _lab.Chmod($"{Home}/closed", "600");
        _lab.Chmod($"{Home}/opened", "777");
        _lab.Run(Root, $"quota set {Home} --g=99 --v=1");
        var damaged = Restore.Describe(Home);

        var output = await Restore.ForceAsync(Root, Home);
        Has($"{Home}/closed: not restored: mode 600 -> 644", output);
        Has($"{Home}/d: not restored: owner bob", output);
        Assert.DoesNotContain("success", output);

        output = await Restore.ExactAsync(Root, Home, isConfirmed: false);
        Has("requires --yes", output);
        Assert.Equal([$"{Home}/closed", $"{Home}/d/"], PathsOf("widen", output));
        Assert.Equal(damaged, Restore.Describe(Home));

        Has("success", await Restore.ExactAsync(Root, Home));
        Assert.Equal(before, Restore.Describe(Home));
    }

    [Theory]
    [InlineData("ann", "600", "warning")]
    [InlineData("bob", "644", "warning")]
    [InlineData("bob", "600", "NotPermitted")]
    [InlineData("ann", "000", "NotPermitted")]
    public async Task Other_permissions_fail_only_if_they_lock_the_owner_out(string owner, string mode, string outcome)
    {
        _lab.Put(Ann, $"{Home}/f", "644");
        Snapshot();
        _lab.Chmod($"{Home}/f", mode);
        Chown($"{Home}/f", owner);

        Has($"{outcome}: {Home}: 0 entries restored", await Restore.ForceAsync(Root, Home));
    }

    [Fact]
    public async Task The_plan_shows_that_it_opens_a_file_that_was_closed_and_purged()
    {
        _lab.Put(Ann, $"{Lab}/closed", "660");
        _lab.Put(Ann, $"{Lab}/deleted", "660");
        _lab.Put(Ann, $"{Lab}/moved", "660");
        Snapshot();
        _lab.Chmod($"{Lab}/closed", "600");
        Eos.Must(head => new RemoveFile(head, $"{Lab}/closed") { IsForced = true });
        _lab.Remove(Ann, $"{Lab}/deleted");
        Move($"{Lab}/moved", $"{Home}/moved");

        Assert.Equal(
            [$"{Lab}/closed", $"{Lab}/moved"],
            PathsOf("widen", await Restore.ExactAsync(Root, Lab, isDryRun: true))
        );
    }

    [Fact]
    public async Task A_user_undoes_a_recursive_chmod_000_and_finds_newer_files_in_the_bin()
    {
        _lab.Mkdir(Ann, $"{Home}/d");
        _lab.Put(Ann, $"{Home}/d/db");
        var before = Snapshot();
        _tree.Update($"{Home}/d/db", 9);
        _lab.Put(Ann, $"{Home}/d/db-wal");
        foreach (var path in (string[])[$"{Home}/d/db", $"{Home}/d/db-wal", $"{Home}/d", Home])
            _lab.Chmod(path, "000");

        Has("success", await Restore.ExactAsync(Ann, Home));
        Assert.Equal(before, Restore.Describe(Home));
        Assert.Equal([$"{Home}/d/db", $"{Home}/d/db-wal"], _lab.Listed(Ann));
    }

    [Fact]
    public async Task A_user_leaves_what_she_cannot_read_and_gains_no_rights()
    {
        _lab.Mkdir(Bob, $"{Lab}/private", "700");
        _lab.Put(Bob, $"{Lab}/diary", "600");
        _lab.Put(Bob, $"{Lab}/shared");
        Snapshot();
        _lab.Put(Bob, $"{Lab}/private/new");
        _lab.Chmod($"{Lab}/private", "770");
        Move($"{Lab}/diary", $"{Lab}/renamed");
        _lab.Remove(Bob, $"{Lab}/shared");
        _lab.Run(Root, $"quota set {Home} --g=99 --v=1G");
        var home = Restore.Describe(Home);

        Has("4 still differ", await Restore.ExactAsync(Ann, Lab));
        Assert.Equal(["private", "renamed", "shared"], Eos.Ls(Lab));
        Assert.Equal(["new"], Eos.Ls($"{Lab}/private"));
        Assert.Equal(Ann, _lab.OwnerOf($"{Lab}/shared").Uid);
        await Restore.ExactAsync(Ann, Home);
        Assert.Equal(home, Restore.Describe(Home));
        Assert.DoesNotContain("shared", await Restore.ExactAsync(Cem, Lab));
        Assert.Equal(
            Errno.AccessDenied,
            _lab.Fails(Cem, $"snapshot compare {Lab} /eos/dev/.snap/s/teams/lab --after=")
        );
    }

    [Fact]
    public async Task Without_a_bin_a_user_sets_newer_files_aside()
    {
        const string top = "/eos/dev/plain";
        _lab.Mkdir(Ann, top);
        _lab.Put(Ann, $"{top}/f");
        Snapshot();
        Eos.Put($"{top}/f", Ann, size: 7);
        Eos.Put($"{top}/g", Ann, size: 8);

        Has("success", await Restore.ExactAsync(Ann, top));
        Assert.Equal([3ul, 7, 8], Eos.Ls(top).Select(name => _tree.Read($"{top}/{name}")).Order().ToList());
        Assert.Equal(["f"], Eos.Ls(top).Where(name => !name.StartsWith(RestoreItem.AsidePrefix)));
    }

    [Fact]
    public async Task Ended_shares_are_listed_and_not_revived_and_a_replaced_file_stays_shared()
    {
        _lab.Mkdir(Ann, $"{Home}/d");
        foreach (var name in (string[])["d/f", "deleted", "changed"])
        {
            _lab.Put(Ann, $"{Home}/{name}");
            _lab.Run(Ann, $"share add {Home}/{name.Split('/')[0]} --with=cem");
        }
        Snapshot();
        _lab.Remove(Ann, $"{Home}/d");
        _lab.Remove(Ann, $"{Home}/deleted");
        _lab.Put(Ann, $"{Home}/changed");

        var output = await Restore.ExactAsync(Root, Home);
        Has("with cem has ended", output);
        Assert.Equal([$"{Home}/d:", $"{Home}/deleted:"], PathsOf("note:", output));
        Assert.Equal(
            ["changed"],
            ((string[])["d/f", "deleted", "changed"]).Where(name => _lab.Reads(Cem, $"{Home}/{name}"))
        );
    }

    [Fact]
    public async Task Removed_and_expired_shares_of_that_time_are_listed()
    {
        _lab.Mkdir(Ann, $"{Home}/d");
        foreach (var name in (string[])["d/f", "earlier", "expired", "later"])
            _lab.Put(Ann, $"{Home}/{name}");
        _lab.Run(Ann, $"share add {Home}/d --with=cem");
        _lab.Run(Ann, $"share add {Home}/expired --with=cem --expires=1h");
        ShareBriefly("earlier");
        Snapshot();
        _lab.Run(Ann, $"share rm {Home}/d");
        Eos.Now += TimeSpan.FromHours(2);
        ShareBriefly("later");

        Assert.Equal([$"{Home}/d:", $"{Home}/expired:"], PathsOf("note:", await Restore.ExactAsync(Root, Home)));
        Assert.False(_lab.Reads(Cem, $"{Home}/d/f"));

        void ShareBriefly(string file)
        {
            _lab.Run(Ann, $"share add {Home}/{file} --with=cem");
            _lab.Run(Ann, $"share rm {Home}/{file}");
        }
    }

    [Fact]
    public async Task What_the_snapshot_left_out_and_a_new_home_stay()
    {
        _lab.Mkdir(Ann, $"{Home}/d");
        foreach (var path in (string[])[$"{Home}/d/scratch", $"{Home}/included"])
        {
            _lab.Mkdir(Ann, path);
            _lab.Put(Ann, $"{path}/f");
            _lab.Run(Root, $"snapshot exclude {path}");
        }
        _lab.Put(Ann, $"{Home}/secret");
        Snapshot();
        _lab.Run(Root, $"snapshot include {Home}/included");
        _lab.Run(Root, $"snapshot purge {Home}/secret --yes");
        Eos.Must(head => new Rename(head, $"{Home}/d", $"{Home}/e", false));
        _lab.Put(Ann, $"{Home}/e/newer");
        _lab.Run(Root, "user add dan");

        var output = await Restore.ExactAsync(Root, "/eos/dev");
        Has("success", output);
        Assert.Equal([$"{Home}/e/newer"], PathsOf("remove", output));
    }

    [Theory]
    [InlineData("d")]
    [InlineData("d/f")]
    public async Task A_link_that_a_user_puts_in_at_any_step_does_not_lead_root_elsewhere(string name)
    {
        _lab.Mkdir(Ann, $"{Home}/d");
        _lab.Put(Ann, $"{Home}/d/f");
        _lab.Mkdir(Bob, $"{Homes}/bob/d", "750");
        Eos.Put($"{Homes}/bob/d/f", Bob, size: 5);
        _lab.Put(Bob, $"{Homes}/bob/d/new");
        var (before, other) = (Snapshot(), Restore.Describe($"{Homes}/bob"));
        for (var (step, left) = (0, -1); left < 0; step++)
        {
            _lab.Put(Ann, $"{Home}/d/f");
            _lab.Put(Ann, $"{Home}/d/new");
            left = step;
            Restore.BeforeRequest = _ =>
            {
                if (left-- == 0)
                {
                    Move($"{Home}/{name}", $"{Home}/moved");
                    Eos.Must(head => new MakeLink(head, $"{Home}/{name}", $"{Homes}/bob/{name}", false), Ann);
                }
                return null;
            };
            await Restore.ExactAsync(Root, Home);
            Assert.Equal(other, Restore.Describe($"{Homes}/bob"));

            Restore.BeforeRequest = _ => null;
            Has("success", await Restore.ExactAsync(Root, Home));
            Assert.Equal(before, Restore.Describe(Home));
        }
    }

    [Theory]
    [InlineData("d/secret", "d/secret", "e")]
    [InlineData("d/secret", "d", "e/secret")]
    [InlineData("d", "d", "e/secret")]
    public async Task A_purged_entry_stays_after_a_rename(string purged, string renamed, string kept)
    {
        _lab.Mkdir(Ann, $"{Home}/d");
        _lab.Put(Ann, $"{Home}/d/secret");
        Snapshot();
        _lab.Put(Ann, $"{Home}/newer");
        _tree.Create("later");
        _lab.Run(Root, $"snapshot purge {Home}/{purged} --yes");
        _lab.Run(Root, $"snapshot purge {Home}/newer --yes");
        Move($"{Home}/{renamed}", $"{Home}/e");

        var output = await Restore.ExactAsync(Root, Home);
        Has("success", output);
        Assert.Equal([$"{Home}/newer"], PathsOf("remove", output));
        Assert.True(_lab.Reads(Ann, $"{Home}/{kept}"));
    }

    [Fact]
    public async Task A_file_that_a_user_swaps_for_the_staged_copy_is_not_published()
    {
        _lab.Put(Root, $"{Home}/program");
        Snapshot();
        _lab.Remove(Ann, $"{Home}/program");
        Restore.BeforeRequest = request =>
        {
            if (request is Administer command && command.Options.TryGetValue("staged", out var name))
            {
                _lab.Remove(Ann, $"{Home}/{name}");
                _lab.Put(Ann, $"{Home}/{name}");
            }
            return null;
        };

        Has("Busy: ", await Restore.ExactAsync(Root, Home));
        Assert.DoesNotContain("program", Eos.Ls(Home));
    }

    [Fact]
    public async Task A_directory_of_several_pages_is_compared_completely()
    {
        for (var i = 0; i < 450; i++)
            _lab.Put(Ann, $"{Home}/{i}");
        Snapshot();
        for (var i = 0; i < 450; i += 3)
            Move($"{Home}/{i}", $"{Home}/2-{i}");

        var output = await Restore.ExactAsync(Root, Home, isDryRun: true);
        Assert.Equal((150, 150), (PathsOf("create", output).Length, PathsOf("remove", output).Length));
    }

    [Theory]
    [InlineData("/eos/dev/", false)]
    [InlineData("/eos/dev/proc/", true)]
    public void A_token_opens_proc_only_if_it_names_it(string scope, bool opens)
    {
        _lab.Put(Ann, $"{Home}/secret");
        var key = _lab.Remove(Ann, $"{Home}/secret");
        Eos.Instance.Set("global", "/config/eosdev/space/default#token.generation", "1");
        var token = _lab.Run(
            Root,
            $"token  --path={scope} --tree --owner=root --expires={Eos.Now.Seconds + 100}"
        ).Lines[0];

        Assert.Equal(opens, Eos.Do(head => new OpenRead(WithToken(head), key)) is Redirect);
        Eos.Do(head => new Find(WithToken(head), scope, "", new()));
        Assert.Equal(opens, Eos.Parts.SelectMany(part => part.Rows).Any(row => row.Path.Contains("secret")));

        Head WithToken(Head head) => head with { Claim = head.Claim with { Token = token } };
    }

    private static void Has(string text, string output) =>
        Assert.True(output.Contains(text), $"no '{text}' in:\n{output}");

    private static string[] PathsOf(string verb, string output) =>
        [
            .. output
                .Split('\n')
                .Where(line => line.StartsWith(verb))
                .Select(line => line[verb.Length..].Trim().Split(' ')[0]),
        ];

    private List<string> Snapshot()
    {
        _tree.Create("s");
        Eos.Now += TimeSpan.FromSeconds(2);
        return Restore.Describe(Home);
    }

    private void Recreate(string directory)
    {
        var options = NoOptions.Add(CopyOptions.Restores, $"{directory}/.snap/s/f");
        var opened = Eos.Do(head => new OpenWrite(head, $"{directory}/f", 3, false, null) { Options = options });
        Eos.Commit(Assert.IsType<Redirect>(opened), 3);
    }

    private void Move(string from, string to) => Eos.Must(head => new Rename(head, from, to, false), Ann);

    private void Chown(string path, string user) => Eos.Must(head => new ChangeOwner(head, path, user, "", false));
}
