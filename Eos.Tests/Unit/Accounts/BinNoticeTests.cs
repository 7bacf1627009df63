using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Tests what a bin says about early purges. Dora's quota and allowance are 100 bytes each.</summary>
public sealed class BinNoticeTests
{
    private const string Home = $"{Homes}/dora",
        Lab = LabInMemory.Lab;

    private const uint Dora = Gid + 1;

    private static readonly TimeSpan Day = TimeSpan.FromDays(1),
        Notice = TimeSpan.FromHours(25);

    private readonly LabInMemory _lab = new();
    private readonly BinsInMemory _bins;

    public BinNoticeTests()
    {
        _lab.Run(Root, "user add dora --quota=100");
        _lab.Run(Root, "recycle config --allowance=100%");
        _bins = new(_lab.Eos);
    }

    [Fact]
    public async Task Scratch_files_go_after_a_notice_and_leave_an_older_note()
    {
        Discard($"{Home}/note", 2);
        _bins.RunAfter(30 * Day);
        foreach (var name in (string[])["a", "b", "c"])
            Discard($"{Home}/{name}", 50);

        var early = Assert.Single(_lab.Run(Dora, "recycle ls").Records, one => one["restore-path"] == $"{Home}/a");
        Assert.InRange(long.Parse(early["expiry-time"]!) - _lab.Eos.Now.Seconds, 86_000, 90_000);
        Assert.Matches(
            @"UTC \(early\) +50 B +dora +fxid:\w+ +/eos/dev/home/dora/a\n",
            await _lab.CliAsync(Dora, "recycle ls -H")
        );
        Assert.Contains("warning: a bin is over its allowance", await _lab.CliAsync(Dora, "recycle ls"));
        Assert.Contains("2 entries with 100 B will be purged early", await _lab.CliAsync(Dora, "recycle -H"));

        _bins.RunAfter(Notice);
        Assert.Equal([$"{Home}/c", $"{Home}/note"], _lab.Listed(Dora));
        Assert.Matches("dora/a\n.*dora/b\n", await _lab.CliAsync(Dora, "recycle purged"));
        Assert.Contains("2 entries with 100 B; see 'eos recycle purged'", await _lab.CliAsync(Dora, "quota left"));
        Assert.Empty(_lab.Run(Cem, "recycle purged --home=dora").Records);

        _bins.RunAfter(31 * Day);
        Assert.Empty(_lab.Run(Dora, "recycle purged").Records);
    }

    [Fact]
    public void A_withdrawn_notice_does_not_count_for_a_later_purge()
    {
        Discard($"{Home}/a", 60);
        Discard($"{Home}/b", 60);
        _lab.Run(Root, "recycle config --allowance=200%");
        _bins.RunAfter(2 * Day);
        Assert.All(_lab.Run(Dora, "recycle ls").Records, one => Assert.Equal("0", one["early"]));

        _lab.Run(Root, "recycle config --allowance=100%");
        _bins.RunAfter(TimeSpan.FromSeconds(1));
        Assert.Equal(2, _lab.Listed(Dora).Length);
        _bins.RunAfter(Notice);
        Assert.Equal([$"{Home}/b"], _lab.Listed(Dora));
    }

    [Fact]
    public void A_member_does_not_learn_what_was_purged_from_a_private_folder()
    {
        _lab.Run(Root, $"quota set --g=99 --v=100 --p={Lab}");
        _lab.Mkdir(Ann, $"{Lab}/closed", "700");
        Discard($"{Lab}/closed/secret", 60, Ann);
        Discard($"{Lab}/open", 60, Ann);
        _bins.RunAfter(Notice);

        Assert.Equal($"{Lab}/closed/secret", Assert.Single(_lab.Run(Ann, "recycle purged").Records)["restore-path"]);
        Assert.Empty(_lab.Run(Bob, "recycle purged").Records);
    }

    [Fact]
    public async Task A_purge_of_the_entries_of_others_is_not_a_success()
    {
        Discard($"{Lab}/of-ann", 1, Ann);

        Assert.Contains("nothing was purged", await _lab.CliAsync(Bob, "recycle purge --team lab", Errno.NotPermitted));
        Assert.Contains("select those with --team", await _lab.CliAsync(Ann, "recycle purge"));
        Discard($"{Lab}/of-bob", 1, Bob);
        Assert.Contains("entries kept: 1", await _lab.CliAsync(Bob, "recycle purge --team lab"));
        Assert.Equal([$"{Lab}/of-ann"], _lab.Listed(Ann));
    }

    [Fact]
    public void No_entry_goes_before_a_date_that_was_listed_for_a_day_and_the_bin_ends_within_its_allowance() =>
        Seeds.ForAll(12, random =>
        {
            var test = new BinNoticeTests();
            var listed = new Dictionary<string, (long Due, long Since)>();
            for (var step = 0; step < 40; step++)
            {
                test.Change(random, step, listed);
                test._bins.RunAfter(TimeSpan.FromMinutes(random.Next(1, 700)));
                test.Compare(listed);
            }

            test._lab.Run(Root, "recycle config --allowance=100%");
            test._bins.RunAfter(Day);
            test._bins.RunAfter(Notice);
            Assert.InRange(test._lab.Run(Dora, "recycle ls").Records.Sum(one => long.Parse(one["size"]!)), 0, 100);
        });

    private void Change(Random random, int step, Dictionary<string, (long Due, long Since)> listed)
    {
        var entries = _lab.Run(Dora, "recycle ls").Records;
        switch (random.Next(6))
        {
            case 0 when entries.Length > 0:
                var entry = entries[random.Next(entries.Length)];
                _lab.Run(Dora, $"recycle purge --key={entry["restore-key"]}");
                listed.Remove(entry["restore-path"]!);
                break;
            case 1:
                _lab.Run(Root, $"recycle config --allowance={random.Next(50, 300)}%");
                break;
            default:
                _lab.Eos.Put($"{Home}/f{step}", size: (ulong)(1 << random.Next(7)));
                _lab.Remove(Root, $"{Home}/f{step}");
                listed[$"{Home}/f{step}"] = (long.MaxValue, long.MaxValue);
                break;
        }
    }

    /// <summary>Checks the entries that have gone, and records the dates of the others.</summary>
    private void Compare(Dictionary<string, (long Due, long Since)> listed)
    {
        var now = _lab.Eos.Now.Seconds;
        var entries = _lab.Run(Dora, "recycle ls").Records.ToDictionary(one => one["restore-path"]!);
        var purged = _lab.Run(Dora, "recycle purged").Records.Select(one => one["restore-path"]).ToList();
        foreach (var (path, (due, since)) in listed.ToList())
        {
            if (entries.TryGetValue(path, out var entry))
            {
                listed[path] = (
                    long.Parse(entry["expiry-time"]!),
                    entry["early"] == "1" ? Math.Min(since, now) : long.MaxValue
                );
                continue;
            }

            Assert.True(due <= now && since <= now - 86_400, $"{path} went at {now}; due {due}, listed since {since}");
            Assert.Contains(path, purged);
            listed.Remove(path);
        }
    }

    private void Discard(string path, ulong size, uint uid = Dora)
    {
        _lab.Eos.Put(path, uid, size: size);
        _lab.Remove(uid, path);
        _bins.RunAfter(TimeSpan.FromSeconds(2));
    }
}
