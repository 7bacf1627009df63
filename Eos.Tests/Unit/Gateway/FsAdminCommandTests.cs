using System.Collections.Immutable;
using Eos.Admin;
using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;
using Caller = Eos.Identity.Caller;
using IndexChange = Eos.Kv.SystemProtocol.IndexChange;
using IndexOp = Eos.Kv.SystemProtocol.IndexOp;
using VirtualIdentity = Eos.Identity.VirtualIdentity;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests commands that act on all files of a filesystem, and other space and node commands.</summary>
public sealed class FsAdminCommandTests
{
    private readonly NamespaceInMemory _eos = new();

    private IFinal Ask(string line, ulong from = 0, uint uid = 0)
    {
        var args = line.Split(' ');
        var options = args.Where(w => w.StartsWith("--", StringComparison.Ordinal))
            .ToImmutableSortedDictionary(o => o[2..], _ => "", StringComparer.Ordinal);
        return _eos.Do(
            h => new Administer(
                h,
                args[0],
                args[1],
                [.. args.Skip(2).Where(w => !w.StartsWith("--", StringComparison.Ordinal))],
                options,
                from
            ),
            uid
        );
    }

    private string Lines(string line) => string.Join('\n', Assert.IsType<Report>(Ask(line)).Lines);

    private Errno ErrnoOf(string line, uint uid = 0) => Assert.IsType<Refused>(Ask(line, 0, uid)).Why;

    private FileRecord File(string path) => Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, path))).File;

    [Theory]
    [InlineData(9, DrainStatus.Retired)]
    [InlineData(10, DrainStatus.Replaced)]
    public void A_replaced_filesystem_is_marked_as_such_only_from_format_10(int format, string mark)
    {
        var request = new Administer(_eos.Head(), "fs", "retire", ["1"], NoOptions.Add("replaced", ""));
        var root = VirtualIdentity.Nobody("localhost", "") with { Caller = Caller.Root };
        var facts = new AdminFacts(request, root, _eos.Instance.State, _eos.View, _eos.Now, _eos.Settings)
        {
            Format = format,
        };

        var change = Assert.IsType<AdminVerdict.Alter>(AdminTable.Decide(facts));
        _eos.Instance.Answer(new InstanceProtocol.Change(request.Head.Op, change.Revise), _eos.Now);

        Assert.Equal(mark, ConfiguredFilesystems.Find(_eos.Instance.State, new FsId(1))[DrainStatus.RetiresKey]);
    }

    [Fact]
    public void Fs_clone_queues_copies_of_the_files_that_the_target_lacks()
    {
        _eos.Put("/eos/dev/a");
        _eos.Put("/eos/dev/b");
        _eos.AddFilesystem(2);
        _eos.Must(h => new TagPlace(h, "/eos/dev/b", new FsId(2), PlaceTag.Add));
        Assert.Equal("error: /eos/dev/a: the master did not respond", Lines("fs clone 1 2"));
        List<StoredJob> queued = [];
        _eos.Nodes = message =>
        {
            queued.AddRange(((RunnerProtocol.ChangeJobs)message).Added);
            return [new RunnerProtocol.JobsChanged("master")];
        };
        Assert.Equal(
            "success: scheduled replication from source fs=1 => target fs=2 path=/eos/dev/a\n"
                + "info: 'eos service queue clone' lists the unfinished jobs",
            Lines("fs clone 1 2")
        );
        var job = Assert.Single(queued);
        Assert.Equal((File("/eos/dev/a").Id, "copy to filesystem 2 from 1", "2"), (job.File, job.Text, job.Slot));
        Lines("fs config 2 configstatus=ro");
        Assert.StartsWith(
            "error: /eos/dev/a: filesystem 2 is not writable",
            Lines("fs clone 1 2"),
            StringComparison.Ordinal
        );
        Assert.Equal(Errno.Invalid, ErrnoOf("fs clone 1 1"));
        Assert.Equal(Errno.NoEntry, ErrnoOf("fs clone 1 9"));
        Assert.Equal(Errno.NotPermitted, ErrnoOf("fs clone 1 2", 7));
    }

    [Fact]
    public void Fs_dropfiles_keeps_the_last_replica_unless_forced()
    {
        _eos.Put("/eos/dev/a");
        _eos.Put("/eos/dev/b");
        _eos.AddFilesystem(2);
        _eos.Must(h => new TagPlace(h, "/eos/dev/b", new FsId(2), PlaceTag.Add));
        var lines = Lines("fs dropfiles 1");
        Assert.Contains("success: dropped stripe on fs=1 path=/eos/dev/b", lines, StringComparison.Ordinal);
        Assert.Contains("error: /eos/dev/a: filesystem 1 has the last replica", lines, StringComparison.Ordinal);
        Assert.Equal(new FsId(2), Assert.Single(File("/eos/dev/b").Content.Locations));
        Assert.Equal("success: dropped stripe on fs=1 path=/eos/dev/a", Lines("fs dropfiles 1 --f"));
        Assert.Empty(File("/eos/dev/a").Content.Locations);
        Assert.Equal("", Lines("fs dumpmd 1"));
    }

    [Fact]
    public void Fs_dropghosts_removes_only_index_rows_that_have_no_file()
    {
        _eos.Put("/eos/dev/a");
        var directory = new DirectoryId(3);
        var a = File("/eos/dev/a").Id;
        foreach (var ghost in new ulong[] { 77, 78 })
            _eos.DamageRows(
                directory,
                new IndexOp(
                    NamespaceIndex.Replicas,
                    NamespaceIndex.Key(new FsId(1), new FileId(ghost)),
                    IndexChange.Set,
                    NamespaceIndex.Key(directory),
                    0
                )
            );
        Assert.Equal($"success: dropped ghost entry fxid={new FileId(78)} from fs=1", Lines("fs dropghosts 1 4e"));
        Assert.Equal($"success: dropped ghost entry fxid={new FileId(77)} from fs=1", Lines("fs dropghosts 1"));
        Assert.Equal("", Lines("fs dropghosts 1"));
        _eos.Tell(
            new DirectoryProtocol.DropGhosts(
                directory,
                new DirectoryProtocol.Call(_eos.Facts.NewOp(), 0, Caller.Root),
                new FsId(1),
                [a]
            )
        );
        Assert.Equal("path=/eos/dev/a", Lines("fs dumpmd 1 --path"));
        Assert.Equal(Errno.Invalid, ErrnoOf("fs dropghosts 1 zz"));
    }

    [Theory]
    [InlineData("fs dumpmd 1 --path", "drained", "")]
    [InlineData("fs dumpmd 1 --path", "removed", "")]
    [InlineData("fs dumpmd 1 --path", "/eos/dev/b", "path=/eos/dev/b")]
    [InlineData("fs dumpmd 1 --path", "/eos/dev/d/b", "path=/eos/dev/d/b")]
    [InlineData("fs dropghosts 1", "drained", "")]
    [InlineData("fs dropghosts 1", "/eos/dev/d/b", "")]
    public void A_file_that_moves_after_its_row_was_read_is_not_a_ghost(string command, string fate, string expected)
    {
        _eos.Put("/eos/dev/a");
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, null));
        _eos.AddFilesystem(2);
        _eos.Must(h => new TagPlace(h, "/eos/dev/a", new FsId(2), PlaceTag.Add));
        IRequest change = fate switch
        {
            "drained" => new TagPlace(_eos.HeadOfAnother(), "/eos/dev/a", new FsId(1), PlaceTag.Remove),
            "removed" => new RemoveFile(_eos.HeadOfAnother(), "/eos/dev/a"),
            _ => new Rename(_eos.HeadOfAnother(), "/eos/dev/a", fate, false),
        };
        var hasChanged = false;
        _eos.BeforeMessage = message =>
        {
            if (hasChanged || message is not DirectoryProtocol.Lookup { Name: "a" })
                return;
            hasChanged = true;
            Assert.IsType<Done>(_eos.Do(change));
        };

        Assert.Equal(expected, Lines(command));
        Assert.True(hasChanged);
    }

    [Fact]
    public void A_file_being_moved_to_the_recycle_bin_is_not_dropped_as_a_ghost()
    {
        _eos.Must(h => new ChangeAttributes(
            h,
            "/eos/dev",
            NoOptions.Add(RecycleBin.Key, "/eos/dev/proc/recycle"),
            "",
            false
        ));
        _eos.Put("/eos/dev/a");
        var id = File("/eos/dev/a").Id;
        _eos.LosesCommands = true;
        _eos.Must(h => new RemoveFile(h, "/eos/dev/a"));

        Assert.StartsWith($"info: kept fxid={id} on fs=1", Lines("fs dropghosts 1"));
        Assert.Contains(id, _eos.FilesOn(new FsId(1)));
    }

    [Fact]
    public void The_risk_report_fails_if_the_pending_deletions_cannot_be_counted()
    {
        _eos.UnreadableIndex = NamespaceIndex.Unlinked;

        Assert.Equal(Errno.TryAgain, Assert.IsType<Refused>(Ask("fs risk 1")).Why);
    }

    [Fact]
    public void A_long_report_continues_after_the_last_file_even_if_earlier_files_were_removed()
    {
        for (var i = 0; i < 350; i++)
            _eos.Put($"/eos/dev/f{i}");
        var first = Assert.IsType<Report>(Ask("fs dumpmd 1 --fid"));
        Assert.Equal(300, first.Lines.Length);
        _eos.Must(h => new RemoveFile(h, "/eos/dev/f0"));
        Assert.Equal(50, Assert.IsType<Report>(Ask("fs dumpmd 1 --fid", first.Next)).Lines.Length);
    }

    [Fact]
    public void Fs_boot_sweeps_the_disk_with_syncdisk_and_checks_listed_replicas_with_syncmgm()
    {
        _eos.Put("/eos/dev/a");
        Lines("fs boot 1");
        Lines("fs boot * --syncdisk");
        Assert.Equal([false, true], _eos.Ordered.OfType<FstProtocol.OrderBoot>().Select(o => o.Sweeps));
        Assert.Equal("success: boot message sent to node1:8001:/disk", Lines("fs boot 1 --syncmgm"));
        var look = Assert.IsType<ReplicaOrder>(_eos.Ordered[^1]);
        Assert.Equal((new FsId(1), OrderKind.Look, true), (look.Fs, look.Kind, look.IsRepair));
        Assert.Equal(Errno.Invalid, ErrnoOf("fs boot 1 --syncmgm --syncdisk"));
    }

    [Fact]
    public void Space_reset_clears_the_caches_on_all_nodes()
    {
        var told = new List<object>();
        _eos.Nodes = message =>
        {
            told.Add(message);
            return [new UpkeepProtocol.Done("a"), new UpkeepProtocol.Done("b")];
        };
        Assert.Equal(2, Lines("space reset default").Split('\n').Length);
        Assert.Equal([new UpkeepProtocol.Forget(default), new UpkeepProtocol.ReadUsers()], told);
        Assert.EndsWith("on 2 node(s)", Lines("space reset default --mapping"), StringComparison.Ordinal);
        Assert.Equal(3, told.Count);
        Assert.Equal(Errno.NotSupported, ErrnoOf("space reset default --drain"));
        Assert.Equal(Errno.NoEntry, ErrnoOf("space reset nothing"));
        Assert.Equal(Errno.NotPermitted, ErrnoOf("space reset default", 7));
    }

    [Fact]
    public void A_space_shows_its_defaults_and_applies_its_settings_to_filesystems_that_join()
    {
        Assert.Contains(
            "drainperiod                      := 86400",
            Lines("space status default"),
            StringComparison.Ordinal
        );
        Lines("space define other");
        Lines("space config other space.drainperiod=7");
        Assert.Contains("drainperiod                      := 7", Lines("space status other"), StringComparison.Ordinal);
        Lines("fs mv 1 other");
        Assert.Equal(
            ("7", "604800"),
            (
                _eos.View.Filesystems[new FsId(1)].Configured["drainperiod"],
                _eos.View.Filesystems[new FsId(1)].Configured["scaninterval"]
            )
        );
        Lines("space config other space.drainperiod=8");
        Assert.Equal("7", _eos.View.Filesystems[new FsId(1)].Configured["drainperiod"]);
    }

    [Fact]
    public void Node_proxy_groups_and_txgw_can_be_set_and_shown()
    {
        Lines("node proxygroupadd b node1:8001");
        Lines("node proxygroupadd a /eos/node1:8001/fst");
        Assert.Contains(
            "proxygroups                      := a,b",
            Lines("node status node1:8001"),
            StringComparison.Ordinal
        );
        Lines("node proxygrouprm a node1:8001");
        Assert.Equal(Errno.NoEntry, ErrnoOf("node proxygrouprm a node1:8001"));
        Lines("node proxygroupclear node1:8001");
        Assert.DoesNotContain("proxygroups", Lines("node status node1:8001"), StringComparison.Ordinal);
        Lines("node txgw node1:8001 on");
        Assert.Contains(
            "txgw                             := on",
            Lines("node status node1:8001"),
            StringComparison.Ordinal
        );
        Assert.Equal(Errno.Invalid, ErrnoOf("node txgw node1:8001 perhaps"));
        Assert.Equal(Errno.NoEntry, ErrnoOf("node txgw node9:1 on"));
    }
}
