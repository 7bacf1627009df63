using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

public sealed class BinPurgeTests
{
    private const string Home = $"{Homes}/ann";

    private static readonly string Bin = $"/eos/dev/proc/recycle/uid:{Ann}";

    private readonly LabInMemory _lab = new();

    private NamespaceInMemory Memory => _lab.Eos;

    [Theory]
    [InlineData("recycle ls --all")]
    [InlineData("recycle purge --all")]
    [InlineData("recycle clean")]
    public void A_refused_page_fails_the_command(string command)
    {
        Delete(1);
        Memory.Now += TimeSpan.FromDays(200);
        var folder = new DirectoryId(
            Assert.IsType<Status>(Memory.Do(head => new Stat(head, $"{Bin}/2023/11/14/0"))).Entry.Id
        );
        Memory.Refuses = message => message is DirectoryProtocol.ReadPage && message.Directory == folder;

        Assert.Equal(Errno.TryAgain, _lab.Fails(Root, command));
    }

    [Fact]
    public void The_restore_of_a_directory_stops_at_a_refused_page_and_can_be_repeated()
    {
        _lab.Mkdir(Ann, $"{Home}/d");
        _lab.Put(Ann, $"{Home}/d/f");
        var key = _lab.RemoveAsOnMount(Ann, $"{Home}/d");
        Memory.Refuses = message => message is DirectoryProtocol.ReadPage;
        Assert.Equal(Errno.TryAgain, _lab.Fails(Ann, $"recycle restore {key}"));

        Memory.Refuses = _ => false;
        _lab.Run(Ann, $"recycle restore {key}");
        Assert.Equal(["f"], Memory.Ls($"{Home}/d"));
    }

    [Fact]
    public void A_purge_removes_many_files_in_each_round_trip()
    {
        Delete(1000);
        var before = Memory.Rounds;

        Assert.Contains(" 1000 individual files", _lab.Run(Root, "recycle purge --all").Lines[0]);

        Assert.InRange(Memory.Rounds - before, 1, 100);
    }

    [Theory]
    [InlineData(30)]
    [InlineData(300)]
    public void The_purge_of_one_entry_reads_no_other(int count)
    {
        var key = Delete(count);
        var before = Memory.EntriesRead;

        _lab.Run(Ann, $"recycle purge --key={key}");

        Assert.InRange(Memory.EntriesRead - before, 0, 20);
        Assert.Equal(count - 1, CountEntries());
    }

    [Theory]
    [InlineData(30)]
    [InlineData(300)]
    public void The_cleaner_reads_no_entry_of_a_day_that_has_not_expired(int count)
    {
        Delete(count);
        Memory.Now += TimeSpan.FromDays(2);
        var before = Memory.EntriesRead;

        _lab.Run(Root, "recycle clean");

        Assert.InRange(Memory.EntriesRead - before, 0, 20);
        Assert.Equal(count, CountEntries());
    }

    [Fact]
    public void The_cleaner_removes_the_empty_directories_of_past_days_months_and_years()
    {
        _lab.Run(Ann, $"recycle restore {Delete(1)}");
        _lab.Run(Root, "recycle clean");
        Assert.Equal(["14"], Memory.Ls($"{Bin}/2023/11"));

        Memory.Now += TimeSpan.FromDays(1);
        Memory.AddFilesystem(1);
        Delete(1);
        _lab.Run(Root, "recycle clean");
        Assert.Equal(["15"], Memory.Ls($"{Bin}/2023/11"));

        Memory.Now += TimeSpan.FromDays(200);
        _lab.Run(Root, "recycle clean");
        Assert.Empty(Memory.Ls(Bin));
    }

    [Fact]
    public void A_purge_does_not_follow_a_tree_that_is_restored_meanwhile()
    {
        _lab.Mkdir(Ann, $"{Home}/d");
        _lab.Put(Ann, $"{Home}/d/f");
        var key = _lab.Remove(Ann, $"{Home}/d");
        var tree = new DirectoryId(RecycleKey.Parse(key)!.Value.Id);
        Memory.BeforeMessage = message =>
        {
            if (message is not DirectoryProtocol.ReadPage || message.Directory != tree)
                return;
            Memory.BeforeMessage = _ => { };
            Assert.IsType<Report>(Memory.Do(Request(Memory.HeadOfAnother(Ann), $"recycle restore {key}")));
        };

        _lab.Run(Ann, "recycle purge");

        Assert.Equal(["f"], Memory.Ls($"{Home}/d"));
    }

    private int CountEntries() => Memory.Ls($"{Bin}/2023/11/14/0").Count();

    /// <returns>The key of the last file.</returns>
    private string Delete(int count)
    {
        var key = "";
        for (var number = 0; number < count; number++)
        {
            _lab.Put(Ann, $"{Home}/f{number}");
            key = _lab.Remove(Ann, $"{Home}/f{number}");
        }

        return key;
    }
}
