using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Damages finished imports from CERN's EOS, each in one way, and expects the check to name it.</summary>
public sealed class SyncFromEosCheckTests(OneNode one) : EosImportTest(one), IClassFixture<OneNode>
{
    /// <summary>The kinds, each with commands in which <c>@</c> stands for the copy.</summary>
    private static readonly (string Kind, string Commands)[] Damages =
    [
        ("missing entries", "rm @/f"),
        ("missing entries", "rm @/hard"),
        ("missing entries", "rm -r @/closed"),
        ("entries only in the copy", "touch @/new"),
        ("entries only in the copy", "mkdir @/closed/new"),
        ("types", "rm @/f; mkdir @/f"),
        ("sizes", "rm @/hard; touch @/hard"),
        ("contents", "cp @/other @/f"),
        ("modification times", "touch @/f"),
        ("modification times", "mkdir @/closed/new; rmdir @/closed/new"),
        ("link targets", "rm @/link; ln @/link other"),
        ("owners", "chown 2002:3000 @/hard"),
        ("modes", "chmod 744 @/f"),
        ("attributes", "attr set user.color=blue @/f"),
        ("attributes", "attr set user.new=1 @/closed"),
        ("access", "chmod 755 @/closed"),
        ("access", "chmod 775 @"),
        ("access", "attr set sys.acl=u:2002:rx,u:2003:rx @/closed"),
        ("access", "attr rm sys.acl @/other"),
        ("access", "attr set sys.acl=u:2003:rw @/f"),
        ("lost access", "attr rm sys.acl @/closed"),
        ("access of owners", "chmod 500 @/closed"),
        ("access of owners", "attr set sys.acl=u:2001:!r @/f"),
    ];

    [XRootDFact]
    public async Task The_check_names_each_damage_of_a_finished_copy()
    {
        foreach (var (index, _) in Damages.Index())
            Fill($"{Old}/{index}");
        (await ImportAsync()).MustBe(Errno.None, "");
        (await ImportAsync([.. Checking, "--accept", "attributes-that-act"])).MustBe(Errno.None, "result: passed\n");

        var unnoticed = new List<string>();
        foreach (var (index, (kind, commands)) in Damages.Index())
        {
            foreach (var command in commands.Replace("@", $"{New}/{index}").Split("; "))
                await MustAsync(command.Split(' '));
            var outcome = await ImportBelowAsync($"/{index}", [.. Checking, "--accept", "attributes-that-act"]);
            if (outcome.Code == 0 || !outcome.Output.Contains($"differs: {kind}: ", StringComparison.Ordinal))
                unnoticed.Add($"{commands}: {outcome}");
        }

        Assert.True(unnoticed.Count == 0, string.Join('\n', unnoticed));
    }

    [XRootDFact]
    public async Task The_check_finds_contents_that_differ_at_the_same_size_and_time()
    {
        Source.Add($"{Old}/f", "text");
        (await ImportAsync()).MustBe(Errno.None, "");
        Source.Add($"{Old}/f", "TEXT");

        (await ImportAsync("--dry-run", "--exit-code")).MustBe(Errno.None, "not checked: contents");
        (await ImportAsync(Checking)).MustBe(Differs, "differs: contents: 1");
        (await ImportAsync("--checksum")).MustBe(Errno.None, "1 replaced");
        (await ImportAsync(Checking)).MustBe(Errno.None, "result: passed");
    }

    [XRootDFact]
    public async Task An_owner_who_is_locked_out_above_the_copy_fails_the_check()
    {
        Source.Add($"{Old}/home", null).Uid = 1001;
        await MustAsync("mkdir", New);
        (await ImportBelowAsync("/home", [])).MustBe(Errno.None, "");
        await MustAsync("chmod", "700", New);

        (await ImportBelowAsync("/home", Checking)).MustBe(Differs, "differs: access of owners: 1");
    }

    [XRootDFact]
    public async Task A_share_and_a_disabled_owner_fail_the_check()
    {
        await MustAsync("user", "add", "ann");
        await MustAsync("user", "add", "bob");
        await File.WriteAllTextAsync(Source.Map, "user 1000 ann\ngroup 100 3000\n");
        Source.Add($"{Old}/f", "text");
        Source.Entries[Old].Mode = Modes.Parse("750");
        (await ImportAsync()).MustBe(Errno.None, "");

        await MustAsync("share", "add", $"{New}/f", "--with", "bob");
        (await ImportAsync(Checking)).MustBe(Differs, "differs: access: 1");
        await MustAsync("user", "disable", "ann");
        (await ImportAsync(Checking)).MustBe(Differs, "differs: access of owners: ");
    }

    [XRootDFact]
    public async Task A_copy_is_not_checked_with_itself_as_the_source()
    {
        (await ImportAsync()).MustBe(Errno.None, "");

        var outcome = await Node.ProgramAsync([
            "sync",
            $"root://{Node.Status.Values["root"]}/{New}",
            New,
            "--all",
            .. Checking,
        ]);

        outcome.MustBe(Errno.Invalid, "the source and the target overlap");
    }

    [XRootDFact]
    public async Task An_owner_over_her_quota_fails_the_check_until_the_printed_command_has_run()
    {
        Source.Add($"{Old}/f", new string('x', 5000));
        (await ImportAsync()).MustBe(Errno.None, "");
        await MustAsync("quota", "set", "-u", "2001", "-v", "1000", "-p", New);
        await MustAsync("attr", "set", "sys.quota.enforce=1", New);

        var outcome = (await ImportAsync(Checking)).MustBe(Differs, "differs: quotas of owners: 1");

        await MustAsync(outcome.Output.Split('\n').Single(line => line.Contains("eos quota set")).Split(' ')[1..]);
        (await ImportAsync(Checking)).MustBe(Errno.None, "equal: quotas of owners: 1");
    }

    private void Fill(string top)
    {
        Source.Add(top, null);
        Source.Add($"{top}/f", "text", "user.color=red");
        Source.Add($"{top}/other", "TEXT", "sys.acl=u:1001:!r");
        Source.Add($"{top}/link", "").Target = "f";
        Source.AddHardLink($"{top}/hard", Source.Add($"{top}/...eos.ino...80", "unnamed"));
        Source.Add($"{top}/closed", null, "sys.mask=700", "sys.acl=u:1001:rx");
        Source.Add($"{top}/closed/f", "text");
    }
}
