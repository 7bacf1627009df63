using System.Globalization;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests <c>eos sync</c> with a source that answers as CERN's EOS does.</summary>
public sealed class SyncFromEosTests(OneNode one) : EosImportTest(one), IClassFixture<OneNode>
{
    [XRootDFact]
    public async Task Hard_links_arrive_with_contents_and_owner_even_if_the_first_name_is_gone()
    {
        Source.AddHardLink($"{Old}/object", Source.Add($"{Old}/...eos.ino...80", "unnamed"));
        (await ImportAsync()).MustBe(Errno.None, "2 created");
        (await ImportAsync(Checking)).MustBe(Errno.None, "result: passed");

        Source.AddHardLink($"{Old}/second", Source.Add($"{Old}/first", "shared"));
        Source.Add($"{Old}/closed", null).Mode = Modes.Parse("700");
        Source.AddHardLink($"{Old}/moved", Source.Add($"{Old}/closed/f", "secret"));
        (await ImportAsync()).MustBe(Errno.None, "not copied: hard links: 2");

        Assert.Equal(["closed", "first", "moved", "object", "second"], await ListAsync());
        Assert.Equal(("unnamed", "shared"), (await ReadAsync("/object", 2002), await ReadAsync("/second", 2002)));
        Assert.Equal(("secret", null), (await ReadAsync("/moved", 2001), await ReadAsync("/moved", 2002)));
        Assert.Contains(" mode=0644 uid=2001 gid=3000 ", await MustAsync("fileinfo", "-m", $"{New}/object"));
        (await ImportAsync([.. Checking, "--accept", "hard-links,permissions"])).MustBe(
            Errno.None,
            "equal: contents: 5"
        );
    }

    [XRootDFact]
    public async Task The_copy_is_closed_to_those_whom_a_directory_above_its_source_keeps_out()
    {
        Source.Add("/eos/old", null).Mode = Modes.Parse("750");
        Source.Add($"{Old}/f", "text");

        Assert.Contains("the directories above its source", (await ImportAsync()).MustBe(Errno.None, "").Error);

        Assert.Equal(("text", null), (await ReadAsync("/f", 2001), await ReadAsync("/f", 2002)));
        (await ImportAsync(Checking)).MustBe(Errno.None, "result: passed");
        (await ImportAsync("--widen")).MustBe(Errno.None, "");
        Assert.Equal("text", await ReadAsync("/f", 2002));
    }

    [XRootDFact]
    public async Task An_ordinary_sync_follows_hard_links_and_counts_versions_instead_of_failing()
    {
        Source.AddHardLink($"{Old}/object", Source.Add($"{Old}/...eos.ino...80", "unnamed"));
        Source.Add($"{Old}/.sys.v#.object", null);
        Source.Add($"{Old}/.sys.v#.object/1.2", "earlier");

        var outcome = await Node.ProgramAsync("sync", await Source.PublishAsync(Old), New);

        outcome.MustBe(Errno.None, "not copied: earlier versions: 1");
        Assert.Equal(["object"], await ListAsync());
        Assert.Equal("unnamed", await ReadAsync("/object"));
    }

    [XRootDFact]
    public async Task An_ordinary_sync_copies_the_whole_target_of_a_symbolic_link_or_names_the_link()
    {
        const string text = "longer than the text of the link";
        Source.Add($"{Old}/d", null);
        Source.Add($"{Old}/f", text);
        Source.Add($"{Old}/empty", "");
        foreach (var target in new[] { "f", "empty", "d", "missing" })
            Source.Add($"{Old}/to-{target}", "").Target = target;

        var outcome = await Node.ProgramAsync("sync", await Source.PublishAsync(Old), New);

        Assert.Equal((text, ""), (await ReadAsync("/to-f"), await ReadAsync("/to-empty")));
        Assert.NotEqual(0, outcome.Code);
        Assert.Contains("/to-d: Is a directory", outcome.Error);
        Assert.Contains("/to-missing: No such file", outcome.Error);
    }

    [XRootDFact]
    public async Task A_file_that_a_user_has_replaced_stays_when_its_source_changes_later()
    {
        Source.Add($"{Old}/f", "first");
        (await ImportAsync()).MustBe(Errno.None, "");
        await MustAsync("rm", $"{New}/f");
        await WriteAsync("/f", "mine");
        Source.Add($"{Old}/f", "second").Mtime = 4_000_000_000;

        (await ImportAsync()).MustBe(Errno.Exists, "has changed since it was imported");

        Assert.Equal("mine", await ReadAsync("/f"));
    }

    [XRootDFact]
    public async Task Masks_linked_ACLs_and_the_ACLs_of_spaces_keep_users_out()
    {
        Source.Spaces["default"] = new() { ["sys.acl"] = ">u:1002:!r" };
        Source.Spaces["tape"] = new() { ["sys.acl"] = "u:1001:!r" };
        Source.Add("/eos/old/rules", null, "sys.acl=u:1001:!r");
        Dictionary<string, string[]> directories = new()
        {
            ["masked"] = ["sys.mask=700"],
            ["linked"] = ["sys.attr.link=/eos/old/rules"],
            ["spaced"] = ["sys.forced.space=tape", "sys.acl=u:1001:rx"],
            ["forged"] = ["sys.mask=700", "user.note=\"\nsys.acl=\"u:1001:rx"],
            ["early"] = ["sys.mask=700", "com.note=\"\nsys.acl=\"u:1001:rx"],
            ["dangling"] = ["sys.attr.link=/eos/old/gone"],
        };
        foreach (var (name, attributes) in directories)
        {
            Source.Add($"{Old}/{name}", null, attributes);
            Source.Add($"{Old}/{name}/f", "text");
        }

        (await ImportAsync()).MustBe(Errno.None, "13 created");

        foreach (var name in directories.Keys)
            Assert.Equal((name, name == "dangling" ? "text" : null), (name, await ReadAsync($"/{name}/f", 2002)));
        Assert.Equal("text", await ReadAsync("/masked/f", 2001));
        Assert.Null(await ReadAsync("/dangling/f", 2003));
        Assert.Null(await ReadAsync("/spaced/f", 2003)); // A file takes the ACL of the default space.
        string[] accepted = ["--accept", "attributes-that-act,settings-of-the-old-instance"];
        Source.Entries[$"{Old}/forged"].Xattr.Remove("user.note");
        (await ImportAsync()).MustBe(Errno.None, "1 updated");
        (await ImportAsync([.. Checking, .. accepted])).MustBe(Errno.None, "result: passed");
    }

    [XRootDFact]
    public async Task Settings_are_printed_once_for_each_subtree_and_running_them_breaks_nothing()
    {
        string[] settings =
        [
            "sys.recycle=/eos/old/proc/recycle/",
            "sys.forced.checksum=adler",
            "sys.forced.layout=raid6",
            "sys.forced.nstripes=12",
            "sys.forced.space=erasure",
            "sys.forced.recycleid=77",
            "sys.workflow.sync::delete.default=proto",
        ];
        Source.Add(Old, null, [.. settings, "sys.versioning=3"]);
        Source.Add($"{Old}/a", null, [.. settings, "sys.versioning=3"]);
        Source.Add($"{Old}/a/b", null, settings);
        Source.Add($"{Old}/a/b/c", null, settings);
        Source.Add($"{Old}/a/f", "text");

        var outcome = (await ImportAsync()).MustBe(Errno.None, "not copied: settings of the old instance: 5");

        var commands = outcome
            .Output.Split('\n')
            .Where(line => line.StartsWith("eos ", StringComparison.Ordinal))
            .ToList();
        Assert.Equal(
            [
                $"eos attr set -r sys.forced.checksum=adler {New}",
                $"eos attr set -r sys.recycle=/eos/dev/proc/recycle/ {New}",
                $"eos attr set -r sys.versioning=3 {New}",
                $"eos attr rm -r sys.versioning {New}/a/b",
            ],
            commands
        );
        foreach (var command in commands)
            await MustAsync(command.Split(' ')[1..]);
        var check = await ImportAsync([.. Checking, "--accept", "settings-of-the-old-instance"]);
        Assert.DoesNotContain("eos attr", check.MustBe(Errno.None, "result: passed").Output);
        await WriteAsync("/a/b/c/new", "text");
        await MustAsync("-r", "2001", "3000", "rm", $"{New}/a/f");
        Assert.Contains($"{New}/a/f", await MustAsync("-r", "2001", "3000", "recycle", "ls"));
    }

    [XRootDFact]
    public async Task Odd_names_modes_and_times_arrive()
    {
        string[] names = ["a#and#b", "a&b", "a#AND#b", "why?", "two\nlines", "a b%20ü"];
        foreach (var name in names)
            Source.Add($"{Old}/{name}", name, $"user.note=x&y#and#{name.Length}");
        Source.Add($"{Old}/d#AND#e", null).Mtime = 1_600_000_000;
        Source.Add($"{Old}/d#AND#e/plain", "text").Mode = 0;
        Source.Add($"{Old}/link", "").Target = "a#and#b";

        (await ImportAsync()).MustBe(Errno.None, "10 created");

        Assert.Equal("a#and#b", await ReadAsync("/link"));
        Assert.Contains("x&y#and#3", await MustAsync("attr", "get", "user.note", $"{New}/a&b"));
        Assert.Contains(" mode=0644 ", await MustAsync("fileinfo", "-m", $"{New}/d#AND#e/plain"));
        Assert.Contains(" mtime=1600000000.000000007 ", await MustAsync("fileinfo", "-m", $"{New}/d#AND#e"));
        (await ImportAsync(Checking)).MustBe(Errno.None, "equal: contents: 7");
    }

    [XRootDFact]
    public async Task An_odd_or_vanished_entry_fails_only_itself()
    {
        Source.Add($"{Old}/vanished", "text").Vanishes = true;
        Source.Add($"{Old}/future", "text").Mtime = long.MaxValue;
        Source.Add($"{Old}/broken", "", "sys.eos.mdino=999");
        Source.Add($"{Old}/d", null, "user.odd key=1");
        Source.Add($"{Old}/d/f", "text");

        var outcome = await ImportAsync();

        Assert.EndsWith(
            "3 created, 0 replaced, 0 updated, 0 removed, 0 unchanged, 3 failed",
            outcome.Output.Split(';')[0]
        );
        Assert.All(["/vanished: ", "/future: ", "/broken: ", "user.odd key"], text =>
            Assert.Contains(text, outcome.Error)
        );
        Assert.Equal("text", await ReadAsync("/d/f", 2001));
    }

    [XRootDFact]
    public async Task A_directory_of_a_million_files_needs_less_than_1_GB()
    {
        Source.Add(Old, null, "sys.mask=700").Generated = 1_000_000;
        const string measure =
            "import resource, subprocess, sys; code = subprocess.call(sys.argv[1:]); "
            + "print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss); sys.exit(code)";

        // Only the listing grows with the directory, so a thousand of the files are enough to copy.
        string[] sync = ["sync", await Source.PublishAsync(Old), New, "--all", "--map", Source.Map];
        string[] excludes = ["--exclude", "*[1-9]??.root", "--exclude", "*[1-9]?.root", "--exclude", "*[1-9].root"];
        var outcome = await Child.RunAsync(
            "python3",
            ["-c", measure, "dotnet", Child.PathOf("eos-cli.dll"), .. sync, .. excludes],
            Node.Client
        );

        var kibibytes = outcome.MustBe(Errno.None, "1001 created").Output.Trim().Split('\n')[^1];
        Assert.InRange(long.Parse(kibibytes, CultureInfo.InvariantCulture), 1, 1_000_000_000 / 1024);
        Assert.Contains(" mode=2700 ", await MustAsync("fileinfo", "-m", New));
    }

    [XRootDFact]
    public async Task Deleted_entries_fail_the_check_until_they_are_removed()
    {
        await ImportAndDeleteAsync();

        (await ImportAsync()).MustBe(Errno.None, "differs: entries only in the copy: 5");
        (await ImportAsync(Checking)).MustBe(Differs, "differs: entries only in the copy: 3");
        (await ImportAsync("--delete", "--max-delete", "4")).MustBe(Errno.Invalid, "5 entries exceed");
        (await ImportAsync("--delete", "--dry-run")).MustBe(Errno.None, $"remove {New}/d/e/f\n");
        (await ImportAsync("--delete", "--exclude", "/d/e/f")).MustBe(Errno.None, "2 removed");
        Assert.Equal(["d", "kept"], await ListAsync());
        (await ImportAsync("--delete")).MustBe(Errno.None, "3 removed");
        Assert.Equal(["kept"], await ListAsync());
        (await ImportAsync(Checking)).MustBe(Errno.None, "result: passed");
    }

    [XRootDTheory]
    [InlineData("new file", "users have written there")]
    [InlineData("new directory", "users have written there")]
    [InlineData("new link", "users have written there")]
    [InlineData("moved link", "users have written there")]
    [InlineData("changed deleted file", "users have written there")]
    [InlineData("changed kept file", "nothing was removed")]
    [InlineData("failed entry", "nothing was removed")]
    [InlineData("empty source", "its source is empty")]
    public async Task Nothing_is_removed_if_that_is_not_safe(string cause, string message)
    {
        await ImportAndDeleteAsync();
        if (cause == "empty source")
            Source.Remove($"{Old}/kept");
        if (cause == "failed entry")
            Source.Add($"{Old}/moved", "text").Vanishes = true;
        await (
            cause switch
            {
                "new file" => WriteAsync("/d/new", "text"),
                "new directory" => MustAsync("mkdir", $"{New}/d/new"),
                "new link" => MustAsync("ln", $"{New}/new", "kept"),
                "moved link" => MustAsync("mv", $"{New}/link", $"{New}/other"),
                "changed deleted file" => WriteAsync("/gone", "TEXT"),
                "changed kept file" => WriteAsync("/kept", "TEXT"),
                _ => Task.CompletedTask,
            }
        );

        var outcome = await ImportAsync("--delete");

        Assert.NotEqual(0, outcome.Code);
        Assert.Contains(message, outcome.Error);
        Assert.Contains(" 0 removed", outcome.Output);
        Assert.Equal(["f"], await ListAsync("/d/e"));
    }

    [XRootDFact]
    public async Task An_entry_that_the_source_only_fails_to_list_stays_and_is_checked()
    {
        Source.Add($"{Old}/kept", "text");
        var hidden = Source.Add($"{Old}/hidden", "text");
        (await ImportAsync()).MustBe(Errno.None, "");
        hidden.IsUnlisted = true;

        (await ImportAsync("--delete")).MustBe(Errno.TryAgain, "the source has it but did not list it");
        (await ImportAsync(Checking)).MustBe(Errno.None, "equal: contents: 2");
        await MustAsync("rm", $"{New}/hidden");
        (await ImportAsync()).MustBe(Errno.None, "");
        (await ImportAsync(Checking)).MustBe(Differs, "could not be checked: unlisted entries");
    }

    [XRootDFact]
    public async Task Another_server_with_the_same_path_removes_nothing()
    {
        await ImportAndDeleteAsync();
        await using var other = await CernEos.StartAsync();
        other.Add(Old, null);
        other.Add($"{Old}/kept", "text");

        var outcome = await Node.ProgramAsync(
            "sync",
            await other.PublishAsync(Old),
            New,
            "--all",
            "--map",
            other.Map,
            "--delete"
        );

        outcome.MustBe(Errno.NotPermitted, "was imported from 127.0.0.1:");
        Assert.Equal(["d", "gone", "kept", "link"], await ListAsync());
    }

    private async Task ImportAndDeleteAsync()
    {
        string[] files = ["kept", "gone", "d/e/f"];
        Source.Add($"{Old}/d", null);
        Source.Add($"{Old}/d/e", null);
        Source.Add($"{Old}/link", "").Target = "kept";
        Array.ForEach(files, name => Source.Add($"{Old}/{name}", "text"));
        (await ImportAsync()).MustBe(Errno.None, "7 created");
        Array.ForEach(["gone", "d", "link"], name => Source.Remove($"{Old}/{name}"));
    }
}
