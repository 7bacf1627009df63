using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests the ways in which editors save Ann's file <c>doc</c>, and what only looks like a save.</summary>
public sealed class SaveTests : SaveScenario
{
    public static TheoryData<string> WebDavSaves =>
        [
            "put new; mv new doc",
            "put new; wait; mv new doc",
            "put sub/new; mv sub/new doc",
            "put sub/new; mv doc sub/old; mv sub/new doc",
            "put new; mv doc old; wait; mv new doc; rm old",
            "put new; rm doc; mv new doc",
            "mv doc old; put doc; rm old",
            "rm doc; wait; put doc",
        ];

    [Theory]
    [InlineData("put new; mv new doc")]
    [InlineData("create new 600; chmod new 644; mv new doc")]
    [InlineData("create new 600; mv new doc; chmod doc 644")]
    [InlineData("mv doc doc~; create doc 644; put doc; rm doc~")]
    [InlineData("mv doc doc~; put doc")]
    [InlineData("put new; mv doc doc~; mv new doc")]
    [InlineData("put new; mv doc A9A97EC7.tmp; mv new doc; rm A9A97EC7.tmp")]
    [InlineData("put new; mv doc ~WRL0001.tmp; mv new doc; rm ~WRL0001.tmp")]
    public void A_share_survives_the_saves_of_every_writer_and_leaves_the_backup(string steps)
    {
        World.Run(Ann, $"share add {Top} --with=bob --write");
        World.Run(Ann, $"share add {Doc} --with=cem");

        foreach (var writer in new[] { Ann, Bob, Ann, Bob })
        {
            Play(writer, steps);

            Assert.True(World.Reads(Cem, Doc));
            Assert.False(World.Reads(Cem, $"{Top}/doc~"));
            if (writer == Bob)
                BucketInMemory.MakeVersioned(Eos, Top);
        }
    }

    [Theory]
    [InlineData("put doc.sb-1/new; mv doc.sb-1/new doc", "old")]
    [InlineData("put doc.sb-1/new; wait; mv doc doc~; mv doc.sb-1/new doc", "doc~")]
    [InlineData("put doc.sb-1/new; mv doc doc.sb-1/old; mv doc.sb-1/new doc", "doc.sb-1/old")]
    [InlineData("put .TemporaryItems/a/new; mv .TemporaryItems/a/new doc", "old")]
    public void A_share_survives_a_save_through_a_temporary_folder(string steps, string backup)
    {
        Play(Ann, "mkdir doc.sb-1; mkdir .TemporaryItems; mkdir .TemporaryItems/a");
        World.Run(Ann, $"share add {Top} --with=bob --write");
        World.Run(Ann, $"share add {Doc} --with=cem");

        foreach (var (writer, hasNoModes) in new[] { (Ann, true), (Bob, true), (Ann, false) })
        {
            Play(writer, steps, hasNoModes);

            Assert.True(World.Reads(Cem, Doc));
            Assert.False(World.Reads(Cem, $"{Top}/{backup}"));
        }
    }

    [Theory]
    [InlineData(Bob, "444")]
    [InlineData(Ann, "644")]
    public void A_save_through_a_folder_passes_a_share_on_only_to_a_file_of_a_writer(uint creator, string mode)
    {
        Play(Ann, "mkdir doc.sb-1");
        World.Run(Ann, $"share add {Top} --with=bob --write");
        World.Run(Ann, $"share add {Doc} --with=cem");
        World.Chmod(Doc, mode);

        Play(creator, "put doc.sb-1/new");
        Play(Bob, "mv doc.sb-1/new doc");

        Assert.False(World.Reads(Cem, Doc));
    }

    [Theory]
    [InlineData("mkdir a.sb-1; create a.sb-1/new 600; mv a.sb-1/new doc")]
    [InlineData("mkdir a.sb-1; put a.sb-1/new; mv doc sub/old; mv a.sb-1/new doc")]
    [InlineData("mkdir a.sb-1; put a.sb-1/new; mv doc doc~; wait; mv a.sb-1/new doc")]
    [InlineData("mkdir a.sb-1; put a.sb-1/new; mv doc old; mv a.sb-1/new doc")]
    [InlineData("mkdir a.sb-1; put a.sb-1/new; rm doc; mv a.sb-1/new doc")]
    [InlineData("create new 600; mv new doc")]
    [InlineData("create new 600; mv new doc; wait; chmod doc 644")]
    [InlineData("put sub/new; mv sub/new doc")]
    [InlineData("put sub/new; mv sub/new new; mv new doc")]
    [InlineData("put new; wait; mv new doc")]
    [InlineData("mv doc old; put doc; rm old")]
    [InlineData("mv doc doc~; wait; put doc")]
    [InlineData("mv doc doc~; rm doc~; put doc")]
    [InlineData("mv doc sub/old; put doc")]
    [InlineData("rm doc; put doc")]
    public void A_share_passes_to_no_other_file(string steps)
    {
        World.Run(Ann, $"share add {Doc} --with=cem");

        Play(Ann, steps);

        Assert.False(World.Reads(Cem, Doc));
    }

    [Theory]
    [InlineData("mv doc old; put doc", "old")]
    [InlineData("mv doc doc.bak; create doc 644; chmod doc 664", "doc.bak")]
    [InlineData("put new; mv doc doc.tmp; mv new doc", "doc.tmp")]
    public void A_share_stays_with_a_file_that_a_person_renames(string steps, string renamed)
    {
        World.Run(Ann, $"share add {Doc} --with=cem");

        Play(Ann, steps);

        Assert.Equal((true, false), (World.Reads(Cem, $"{Top}/{renamed}"), World.Reads(Cem, Doc)));
    }

    [Theory]
    [InlineData("mv doc doc~; put doc")]
    [InlineData("mv doc doc~; create doc 644")]
    [InlineData("put new; mv doc doc~; mv new doc")]
    public void A_share_stays_with_a_file_that_a_command_renames(string steps)
    {
        World.Run(Ann, $"share add {Doc} --with=cem");

        Play(Ann, steps, isCommand: true);

        Assert.Equal((true, false), (World.Reads(Cem, $"{Top}/doc~"), World.Reads(Cem, Doc)));
    }

    [Theory]
    [InlineData(Bob, "444")]
    [InlineData(Ann, "644")]
    public void Only_a_writer_passes_a_share_on_and_only_to_his_own_file(uint creator, string mode)
    {
        World.Run(Ann, $"share add {Top} --with=bob --write");
        World.Run(Ann, $"share add {Doc} --with=cem");
        World.Chmod(Doc, mode);

        Play(creator, "put new");
        Play(Bob, "mv new doc");

        Assert.False(World.Reads(Cem, Doc));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_share_from_before_the_upgrade_survives_only_if_it_is_made_again(bool isRemoved)
    {
        // Format 6 used the file's own id as its share id.
        var id = Assert.IsType<FileInformation>(Eos.Do(h => new Inform(h, Doc))).File.Id.Value;
        var call = new DirectoryProtocol.Call(Eos.Head().Op, 0, Caller.Root);
        var attributes = NoOptions.Add(AttributeKeys.ShareId, $"{id}");
        Eos.Tell(new DirectoryProtocol.SetAttributes(TopId, call, "doc", attributes, [], OnlyNew: true));
        var share = new Share("old", Ann, new(IsFile: true, id), ShareKind.User, Cem, IsWritable: false, Expires: 0);
        Eos.Instance.Set(ShareTable.Section, share.Id, share.Write());
        Assert.True(World.Reads(Cem, Doc));
        if (isRemoved)
            World.Run(Ann, $"share rm {Doc}");
        World.Run(Ann, $"share add {Doc} --with={(isRemoved ? "cem" : "bob")}");
        Assert.True(World.Reads(Cem, Doc));

        Play(Ann, "put new; mv new doc");

        Assert.Equal(isRemoved, World.Reads(Cem, Doc));
    }

    [Fact]
    public void A_share_of_the_backup_is_separate_from_that_of_the_document()
    {
        World.Run(Ann, $"share add {Doc} --with=cem");
        Play(Ann, "mv doc doc~; put doc");

        World.Run(Ann, $"share add {Top}/doc~ --with=bob");

        Assert.False(World.Reads(Bob, Doc));
        Assert.False(World.Reads(Cem, $"{Top}/doc~"));
    }

    [Theory]
    [MemberData(nameof(WebDavSaves))]
    public void Privacy_survives_a_save_only_by_a_protocol_without_modes(string steps)
    {
        World.Run(Ann, $"share add {Top} --with=cem");
        World.Chmod(Doc, "600");

        Play(Ann, steps, hasNoModes: true);
        Assert.Equal((true, false), (World.Reads(Ann, Doc), World.Reads(Cem, Doc)));

        Play(Ann, steps);
        Assert.True(World.Reads(Cem, Doc));
    }

    [Theory]
    [MemberData(nameof(WebDavSaves))]
    public void A_private_file_in_a_versioned_bucket_stays_private_and_keeps_its_ACL(string steps)
    {
        World.Chmod($"{Homes}/ann", "755");
        World.Chmod(Top, "755");
        BucketInMemory.MakeVersioned(Eos, Top);
        var acl = NoOptions.Add(PosixAcl.AccessKey, $"u::rw-,u:{Bob}:r--,g::---,m::r--,o::---");
        Eos.Must(h => new ChangeAttributes(h, Doc, acl, "", false), Ann);

        Play(Ann, steps, hasNoModes: true);

        Assert.Equal((true, false), (World.Reads(Bob, Doc), World.Reads(Cem, Doc)));
    }

    [Theory]
    [MemberData(nameof(WebDavSaves))]
    public void A_file_with_hard_links_stays_as_private_or_open_as_it_is(string steps)
    {
        World.Run(Ann, $"share add {Top} --with=cem");
        foreach (var mode in new[] { "600", "644" })
        foreach (var links in new[] { "put doc; ln doc x", "put doc; ln doc sub/x", "put sub/x; ln sub/x doc" })
        {
            Play(Ann, $"put x; put sub/x; rm x; rm sub/x; rm doc; {links}; chmod doc {mode}");

            Play(Ann, steps, hasNoModes: true);

            Assert.True(World.Reads(Cem, Doc) == (mode == "644"), $"{links}, {mode}");
        }
    }

    [Theory]
    [InlineData(0, 40)]
    [InlineData(0, SaveSteps.MaxNamesPerUser + 9)]
    [InlineData(SaveSteps.MaxNamesPerUser + 9, 0)]
    public void Privacy_survives_any_number_of_other_removals(int before, int between)
    {
        World.Run(Ann, $"share add {Top} --with=bob --write");
        World.Run(Ann, $"share add {Top} --with=cem");
        World.Chmod(Doc, "600");

        Repeat(before, "create f# 600; rm f#");
        Play(Ann, "rm doc", hasNoModes: true);
        Repeat(between, "create f# 600; rm f#");
        Play(Ann, "put doc", hasNoModes: true);
        Play(Bob, "put f1", hasNoModes: true);

        Assert.False(World.Reads(Cem, Doc));
        Assert.True(World.Reads(Cem, $"{Top}/f1"));
        Assert.InRange(Eos.State(TopId).Saves.Vacated.Length, 1, SaveSteps.MaxNamesPerUser + 1);

        Eos.Now += TimeSpan.FromMinutes(11);
        Eos.AddFilesystem(1);
        Play(Ann, "put f2", hasNoModes: true);
        Assert.True(World.Reads(Cem, $"{Top}/f2"));
        Assert.Empty(Eos.State(TopId).Saves.Vacated);
    }

    [Theory]
    [InlineData("mv new doc", false)]
    [InlineData("put own; mv own doc", true)]
    public void A_file_that_was_moved_in_takes_no_share_however_many_follow_it(string steps, bool isShared)
    {
        World.Run(Ann, $"share add {Doc} --with=cem");
        Play(Ann, "put sub/new; mv sub/new new");
        Repeat(SaveSteps.MaxArrivals + 9, "create sub/f 644; mv sub/f f#");

        Play(Ann, steps);

        Assert.Equal(isShared, World.Reads(Cem, Doc));
    }

    [Fact]
    public void A_directory_lists_the_files_that_were_moved_in()
    {
        Play(Ann, "put sub/new; mv sub/new new");

        Assert.Single(Eos.State(TopId).Saves.Arrivals);
    }

    private void Repeat(int times, string steps)
    {
        for (var i = 0; i < times; i++)
            Play(Ann, steps.Replace("#", $"{i}"), hasNoModes: true);
    }
}
