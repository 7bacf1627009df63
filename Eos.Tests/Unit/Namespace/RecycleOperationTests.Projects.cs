using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Services;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests project recycle bins and the recycle bin cleaner.</summary>
public partial class RecycleOperationTests
{
    [Theory]
    [InlineData("2", 2)]
    [InlineData("0", 3)]
    public void A_limit_after_the_date_shortens_the_list(string limit, int count)
    {
        foreach (var name in new[] { "a", "b", "c" })
        {
            _eos.Put($"/eos/dev/d/{name}", 3);
            _eos.Must(h => new RemoveFile(h, $"/eos/dev/d/{name}"), 3);
        }

        Assert.Equal(count, Run(3, "ls", "2023", limit).Records.Length);
        Assert.Equal(Errno.Invalid, _eos.Refusal(h => Verb(h, "ls", "2023", "some"), 3));
    }

    [Fact]
    public void The_cleaner_removes_entries_older_than_the_lifetime()
    {
        _eos.Put("/eos/dev/d/old", 3, 1);
        _eos.Must(h => new RemoveFile(h, "/eos/dev/d/old"), 3);
        _eos.Now += TimeSpan.FromDays(3);
        _eos.AddFilesystem(1);
        _eos.Put("/eos/dev/d/new", 3, 1);
        _eos.Must(h => new RemoveFile(h, "/eos/dev/d/new"), 3);
        Config("lifetime", "2d");
        Assert.StartsWith(
            "would remove 0 bulk deletions and 1 ",
            Assert.IsType<Report>(_eos.Do(h => With(h, "clean", "count", ""))).Lines[0],
            StringComparison.Ordinal
        );
        Config("dry-run", "yes");
        Run(0, "clean");
        Assert.Equal(2, Listed().Count);
        Config("dry-run", "no");
        Run(0, "clean");
        Assert.Equal("/eos/dev/d/new", Listed().Single()["restore-path"]);
        Assert.Equal(
            ["17"],
            _eos.Ls(Bin + "/uid:3/2023/11").Where(day => _eos.Ls($"{Bin}/uid:3/2023/11/{day}").Count > 0)
        );
    }

    [Fact]
    public void With_a_ratio_the_cleaner_waits_until_the_bin_usage_exceeds_it()
    {
        var policy = RecyclePolicy.Parse([new("size", "1000"), new("ratio", "0.5")]);
        Assert.Null(RecycleBin.TooMuch(RecyclePolicy.Usual, default));
        Assert.Equal(0ul, RecycleBin.TooMuch(policy, new TreeCounts(1, 1, 500, default)));
        Assert.Equal(201ul, RecycleBin.TooMuch(policy, new TreeCounts(1, 1, 601, default)));
    }

    [Fact]
    public void The_cleaner_collects_and_removes_at_the_configured_intervals()
    {
        var policy = RecyclePolicy.Parse([new("collect-interval", "100"), new("remove-interval", "10")]);
        var now = new Instant(0);
        var plan = CleaningPlan.Begin;
        Assert.Equal(CleaningStep.Count, plan.Next(policy, now));
        plan = plan.After(CleaningStep.Count, 2, now);
        Assert.Equal(CleaningStep.Remove, plan.Next(policy, now));
        plan = plan.After(CleaningStep.Remove, 2, now);
        Assert.Equal(CleaningStep.Nothing, plan.Next(policy, now + TimeSpan.FromSeconds(99)));
        Assert.Equal(CleaningStep.Count, plan.Next(policy, now + TimeSpan.FromSeconds(100)));
        plan = plan.After(CleaningStep.Count, 0, now + TimeSpan.FromSeconds(100));
        Assert.Equal(CleaningStep.Nothing, plan.Next(policy, now + TimeSpan.FromSeconds(101)));
    }

    [Fact]
    public void Recycle_settings_are_validated_stored_and_shown()
    {
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => With(h, "config", "lifetime", "2d"), 3));
        Assert.Equal(Errno.Invalid, _eos.Refusal(h => With(h, "config", "lifetime", "10")));
        Assert.Equal(Errno.Invalid, _eos.Refusal(h => Verb(h, "config")));
        Config("lifetime", "2d");
        Assert.Contains(
            "keep_time_sec=172800",
            Assert.IsType<Report>(_eos.Do(h => With(h, "config", "dump", ""))).Lines
        );
        Assert.Equal(
            "172800",
            Record(Assert.IsType<Report>(_eos.Do(h => new Administer(h, "recycle", "", [], NoOptions))).Records[0])[
                "lifetime"
            ]
        );
    }

    [Fact]
    public void Access_to_a_project_bin_is_controlled_by_its_ACL()
    {
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => With(h, "project", "path", "/eos/dev/d"), 3));
        var options = NoOptions.SetItem("path", "/eos/dev/d").SetItem("acl", "u:5=rx");
        var id = Record(
            Assert.IsType<Report>(_eos.Do(h => new Administer(h, "recycle", "project", [], options))).Records[0]
        )["recycleid"];
        _eos.Must(h => new ChangeAttributes(
            h,
            "/eos/dev/d",
            ImmutableSortedDictionary<string, string>.Empty.Add(RecycleBin.ProjectKey, id),
            "",
            false
        ));
        _eos.Now += TimeSpan.FromSeconds(2);
        _eos.Put("/eos/dev/d/f", 3, 1);
        _eos.Must(h => new RemoveFile(h, "/eos/dev/d/f"), 3);
        Assert.Single(Assert.IsType<Report>(_eos.Do(h => With(h, "ls", "rid", id), 5)).Records);
        Assert.Single(Assert.IsType<Report>(_eos.Do(h => With(h, "ls", "project", "/eos/dev/d"), 5)).Records);
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => With(h, "ls", "rid", id), 6));
    }

    /// <summary>
    /// Uids 13 and 14 remove files; 5 may read the bin, 15 may write to it, 3 is an administrator and 6 has no access.
    /// </summary>
    [Fact]
    public void Users_can_list_restore_and_purge_their_own_entries_in_a_project_bin()
    {
        _eos.Instance.AddAdministrator();
        var options = NoOptions.SetItem("path", "/eos/dev/d").SetItem("acl", "u:5=rx");
        var id = Record(
            Assert.IsType<Report>(_eos.Do(h => new Administer(h, "recycle", "project", [], options))).Records[0]
        )["recycleid"];
        _eos.Must(h => new EditAcl(h, $"{Bin}/rid:{id}", "u:15=rwx", false, null));
        _eos.Must(h => new ChangeAttributes(
            h,
            "/eos/dev/d",
            ImmutableSortedDictionary<string, string>.Empty.Add(RecycleBin.ProjectKey, id),
            "",
            false
        ));
        _eos.Now += TimeSpan.FromSeconds(2);
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d/t", false, null), 13);
        foreach (var (name, uid) in new[] { ("f", 13u), ("g", 14u) })
        {
            _eos.Put($"/eos/dev/d/{name}", uid, 1);
            _eos.Must(h => new RemoveFile(h, $"/eos/dev/d/{name}"), uid);
        }
        Assert.IsType<TreeDone>(_eos.Do(h => new RemoveTree(h, "/eos/dev/d/t"), 13));

        foreach (var (uid, paths) in new[] { (13u, "f t"), (14u, "g"), (5u, "f g t"), (3u, "f g t"), (0u, "f g t") })
        {
            foreach (var (option, value) in new[] { ("rid", id), ("project", "/eos/dev/d") })
            {
                var found = Assert
                    .IsType<Report>(_eos.Do(h => With(h, "ls", option, value), uid))
                    .Records.Select(r => Record(r)["restore-path"]["/eos/dev/d/".Length..]);
                Assert.Equal(paths, string.Join(' ', found.Order(StringComparer.Ordinal)));
            }
        }
        var keys = Listed().ToDictionary(i => i["restore-path"]["/eos/dev/d/".Length..], i => i["restore-key"]);
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => With(h, "ls", "rid", id), 6));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => Verb(h, "restore", keys["f"]), 6));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => Verb(h, "restore", keys["f"]), 14));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => With(h, "purge", "rid", id), 5));
        Assert.Equal(3, Listed().Count);

        Run(13, "restore", keys["f"]);
        Run(13, "restore", keys["t"]);
        Assert.Equal(["f", "t"], _eos.Ls("/eos/dev/d"));
        _eos.Must(h => new RemoveFile(h, "/eos/dev/d/f"), 13);
        Assert.Single(Assert.IsType<Report>(_eos.Do(h => With(h, "purge", "rid", id), 14)).Lines);
        Assert.Equal("/eos/dev/d/f", Listed().Single()["restore-path"]);
        Assert.Single(Assert.IsType<Report>(_eos.Do(h => With(h, "purge", "rid", id), 15)).Lines);
        Assert.Empty(Listed());
    }
}
