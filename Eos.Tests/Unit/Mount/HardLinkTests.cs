using Eos.Api;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Mount;

/// <summary>Tests files with several hard links, as all protocols see them.</summary>
public sealed class HardLinkTests
{
    private const string D = "/eos/dev/d";
    private readonly NamespaceInMemory _eos = new();
    private readonly ulong _file;

    public HardLinkTests()
    {
        _eos.Must(h => new MakeDirectory(h, D, false, 0x1ff));
        _eos.Put($"{D}/a", size: 7);
        _file = EntryOf("a").Id;
        _eos.Must(h => new MakeHardLink(h, $"{D}/a", $"{D}/b"));
    }

    [Fact]
    public void All_links_list_and_open_the_same_file()
    {
        _eos.Must(h => new MakeHardLink(h, $"{D}/b", $"{D}/c"));
        _eos.Put($"{D}/c", size: 9, versions: 2);

        var listed = Assert.IsType<Listing>(_eos.Do(h => new List(h, D, "", true))).Entries;
        Assert.Equal([$".sys.h#.{new FileId(_file)}", "a", "b", "c"], listed.Select(entry => entry.Name));
        Assert.All(listed, entry =>
            Assert.Equal((EntryKind.File, 9ul, 2ul), (entry.Kind, entry.Size, entry.OtherLinks))
        );
        Assert.Equal(9ul, Assert.IsType<Redirect>(_eos.Do(h => new OpenRead(h, $"{D}/a"))).Size);
        AssertNamespaceConsistent();
    }

    [Fact]
    public void An_acl_that_is_set_through_one_link_is_that_of_the_file()
    {
        Set($"{D}/b", "sys.acl", "u:4321:r");

        var (_, _, attributes) = Assert.IsType<AttributeList>(_eos.Do(h => new ReadAttributes(h, $"{D}/a")));
        Assert.Equal("u:4321:r", attributes["sys.acl"]);
    }

    [Fact]
    public void The_cleanup_of_leftover_files_skips_a_hard_linked_file()
    {
        _eos.Now += TimeSpan.FromDays(3);
        var directory = Assert.IsType<DirectoryInformation>(_eos.Do(h => new Inform(h, D))).Directory.Id;
        var names = _eos.Ls(D);

        foreach (var name in names)
        {
            var item = new SourceItem(default, directory, null) { Name = name };
            var job = new LeftOverJob(item, _eos.Now, new JobStart(_eos.Head(), _eos.Facts, JobOptions.OfCommand));
            Assert.Null(Assert.IsType<JobResult>(_eos.Do(job.RunAsync)).Failure);
        }

        Assert.Equal(names, _eos.Ls(D));
    }

    [Theory]
    [InlineData("rm", false)]
    [InlineData("rm", true)]
    [InlineData("mv", false)]
    [InlineData("mv", true)]
    [InlineData("mv from above", true)]
    [InlineData("ln -sf", false)]
    public void The_last_link_becomes_the_file_however_the_other_link_is_removed(string how, bool hasBin)
    {
        if (hasBin)
            Set(D, RecycleBin.Key, "/eos/dev/proc/recycle/");
        var other = how == "mv" ? $"{D}/other" : "/eos/dev/other";
        _eos.Put(other);
        _eos.Must(h => new Rename(h, $"{D}/b", $"{D}/last", false));

        _eos.Must(h =>
            how switch
            {
                "rm" => new RemoveFile(h, $"{D}/a"),
                "ln -sf" => new MakeLink(h, $"{D}/a", other, true),
                _ => new Rename(h, other, $"{D}/a", true),
            }
        );

        var last = Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, $"{D}/last"))).File;
        Assert.Equal((_file, 7ul, 0), (last.Id.Value, last.Content.Size, last.Attributes.Count));
        Assert.Contains(last.Id, _eos.FilesOn(last.Content.Locations[0]));
        Assert.DoesNotContain(_eos.Ls(D), HiddenNames.IsShared);
        AssertNamespaceConsistent();
    }

    [Fact]
    public void Hard_links_are_moved_and_removed_with_their_directory()
    {
        var hidden = _eos.Ls(D).Single(HiddenNames.IsShared);
        Assert.Equal(Errno.Busy, _eos.Refusal(h => new Rename(h, $"{D}/{hidden}", "/eos/dev/a", false)));
        Assert.Equal(Errno.Busy, _eos.Refusal(h => new Rename(h, $"{D}/{hidden}", $"{D}/c", false)));

        _eos.Must(h => new Rename(h, D, "/eos/dev/e", false));
        Assert.Equal(_file, EntryOf("../e/b").Id);
        Assert.Equal(0ul, Assert.IsType<TreeDone>(_eos.Do(h => new RemoveTree(h, "/eos/dev/e"))).Faults);
        AssertNamespaceConsistent();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_hidden_name_cannot_be_removed_or_replaced(bool hasBin)
    {
        var hidden = $"{D}/{_eos.Ls(D).Single(HiddenNames.IsShared)}";
        if (hasBin)
            Set(D, RecycleBin.Key, "/eos/dev/proc/recycle/");
        _eos.Put($"{D}/near");
        _eos.Put("/eos/dev/far");

        Assert.Equal(Errno.Busy, _eos.Refusal(h => new RemoveFile(h, hidden)));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new Rename(h, $"{D}/near", hidden, true)));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new Rename(h, "/eos/dev/far", hidden, true)));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new MakeLink(h, hidden, "near", true)));

        Assert.Equal(_file, EntryOf("b").Id);
        AssertNamespaceConsistent();
    }

    [Fact]
    public void Removing_a_link_is_authorized_by_the_current_owner_and_ACL_of_the_file()
    {
        const uint ann = 1001,
            bob = 1002;
        _eos.Must(h => new ChangeMode(h, D, 0x3ff));
        _eos.Must(h => new ChangeOwner(h, $"{D}/a", $"{ann}", "", false));
        _eos.Must(h => new MakeHardLink(h, $"{D}/a", $"{D}/c"));
        _eos.Must(h => new MakeHardLink(h, $"{D}/a", $"{D}/d"));
        _eos.Must(h => new ChangeOwner(h, $"{D}/a", $"{bob}", "", false));

        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new RemoveFile(h, $"{D}/c"), ann));
        _eos.Must(h => new RemoveFile(h, $"{D}/c"), bob);

        _eos.Must(h => new ChangeMode(h, D, 0x1ff));
        Set($"{D}/a", "sys.acl", $"u:{ann}:!d");
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new RemoveFile(h, $"{D}/d"), ann));
        _eos.Must(h => new ChangeAttributes(h, $"{D}/a", NoOptions, "sys.acl", false));
        _eos.Must(h => new RemoveFile(h, $"{D}/d"), ann);
        AssertNamespaceConsistent();
    }

    [Fact]
    public void An_upload_to_a_link_that_becomes_the_last_one_meanwhile_is_rejected_as_stale()
    {
        var upload = Assert.IsType<Redirect>(_eos.Do(h => new OpenWrite(h, $"{D}/b", 5, true, null)));
        _eos.Must(h => new RemoveFile(h, $"{D}/a"));

        Assert.Equal(Errno.Stale, Assert.IsType<Eos.Fst.FstProtocol.CommitRefused>(_eos.Commit(upload, 5)).Why);
        Assert.Equal(["b"], _eos.Ls(D));
    }

    [Fact]
    public void A_hard_link_with_an_invalid_source_or_target_is_rejected()
    {
        _eos.Must(h => new MakeLink(h, $"{D}/symbolic", "a", false));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new MakeHardLink(h, $"{D}/symbolic", $"{D}/c")));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new MakeHardLink(h, D, $"{D}/c")));
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => new MakeHardLink(h, $"{D}/none", $"{D}/c")));
        Assert.Equal(Errno.Exists, _eos.Refusal(h => new MakeHardLink(h, $"{D}/a", $"{D}/b")));
        Assert.Equal(Errno.Exists, _eos.Refusal(h => new MakeHardLink(h, $"{D}/a", D)));
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => new MakeHardLink(h, $"{D}/a", $"{D}/none/c")));
    }

    [Fact]
    public void A_file_can_have_2000_links_and_keeps_its_data_until_the_last_one()
    {
        for (var names = 2; names < 2000; names++)
            _eos.Must(h => new MakeHardLink(h, $"{D}/a", $"{D}/{names}"));
        Assert.Equal(Errno.TooManyLinks, _eos.Refusal(h => new MakeHardLink(h, $"{D}/a", $"{D}/c")));
        Assert.Equal(1999ul, EntryOf("1999").OtherLinks);

        foreach (var name in Enumerable.Range(2, 1997).Select(number => $"{number}").Append("a").Append("b"))
            _eos.Must(h => new RemoveFile(h, $"{D}/{name}"));

        Assert.Equal(["1999"], _eos.Ls(D));
        Assert.Equal((_file, 0ul), (EntryOf("1999").Id, EntryOf("1999").OtherLinks));
    }

    private void Set(string path, string key, string value) =>
        _eos.Must(h => new ChangeAttributes(h, path, NoOptions.Add(key, value), "", false));

    private Entry EntryOf(string name) =>
        Assert.IsType<Status>(_eos.Do(h => new Look(h, $"{D}/{name}", MountProtocol.Rights.None))).Entry;

    private void AssertNamespaceConsistent()
    {
        _eos.Settle();
        Assert.IsType<TreeDone>(_eos.Do(h => new CheckNamespace(h)));

        // The filesystem of this test instance reports no replicas.
        var faults = _eos.Parts.SelectMany(part => part.Faults);
        Assert.All(faults, fault => Assert.Contains("has 0 replicas", fault.Text));
    }
}
