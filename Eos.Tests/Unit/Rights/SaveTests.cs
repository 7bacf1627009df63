using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests the ways in which editors save Ann's file <c>doc</c>, and what only looks like a save.</summary>
/// <remarks>The directory restarts from a snapshot before every step.</remarks>
public sealed class SaveTests
{
    private const string Top = $"{Homes}/ann/top",
        Doc = $"{Top}/doc";

    private readonly LabInMemory _lab = new();

    public SaveTests()
    {
        _lab.Mkdir(Ann, Top);
        _lab.Mkdir(Ann, $"{Top}/sub");
        _lab.Put(Ann, Doc);
    }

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

    private NamespaceInMemory Eos => _lab.Eos;

    private DirectoryId TopId => new(Assert.IsType<Status>(Eos.Do(h => new Stat(h, Top))).Entry.Id);

    [Theory]
    [InlineData("put new; mv new doc")]
    [InlineData("create new 600; chmod new 644; mv new doc")]
    [InlineData("create new 600; mv new doc; chmod doc 644")]
    [InlineData("mv doc old; create doc 644; put doc; rm old")]
    [InlineData("mv doc old; put doc")]
    [InlineData("put new; mv doc old; mv new doc")]
    public void A_share_survives_the_saves_of_every_writer_and_leaves_the_backup(string steps)
    {
        _lab.Run(Ann, $"share add {Top} --with=bob --write");
        _lab.Run(Ann, $"share add {Doc} --with=cem");

        foreach (var writer in new[] { Ann, Bob, Ann, Bob })
        {
            Play(writer, steps);

            Assert.True(_lab.Reads(Cem, Doc));
            Assert.False(_lab.Reads(Cem, $"{Top}/old"));
            if (writer == Bob)
                BucketInMemory.MakeVersioned(Eos, Top);
        }
    }

    [Theory]
    [InlineData("put doc.sb-1/new; mv doc.sb-1/new doc", "old")]
    [InlineData("put doc.sb-1/new; wait; mv doc old; mv doc.sb-1/new doc", "old")]
    [InlineData("put doc.sb-1/new; mv doc doc.sb-1/old; mv doc.sb-1/new doc", "doc.sb-1/old")]
    [InlineData("put .TemporaryItems/a/new; mv .TemporaryItems/a/new doc", "old")]
    public void A_share_survives_a_save_through_a_temporary_folder(string steps, string backup)
    {
        Play(Ann, "mkdir doc.sb-1; mkdir .TemporaryItems; mkdir .TemporaryItems/a");
        _lab.Run(Ann, $"share add {Top} --with=bob --write");
        _lab.Run(Ann, $"share add {Doc} --with=cem");

        foreach (var (writer, hasNoModes) in new[] { (Ann, true), (Bob, true), (Ann, false) })
        {
            Play(writer, steps, hasNoModes);

            Assert.True(_lab.Reads(Cem, Doc));
            Assert.False(_lab.Reads(Cem, $"{Top}/{backup}"));
        }
    }

    [Theory]
    [InlineData(Bob, "444")]
    [InlineData(Ann, "644")]
    public void A_save_through_a_folder_passes_a_share_on_only_to_a_file_of_a_writer(uint creator, string mode)
    {
        Play(Ann, "mkdir doc.sb-1");
        _lab.Run(Ann, $"share add {Top} --with=bob --write");
        _lab.Run(Ann, $"share add {Doc} --with=cem");
        _lab.Chmod(Doc, mode);

        Play(creator, "put doc.sb-1/new");
        Play(Bob, "mv doc.sb-1/new doc");

        Assert.False(_lab.Reads(Cem, Doc));
    }

    [Theory]
    [InlineData("mkdir new; put new/f; mv pack old; mv new pack; rm-r old")]
    [InlineData("mkdir new; put new/f; rm-r pack; wait; mv new pack")]
    [InlineData("mkdir new; put new/f; rm pack/f; rmdir pack; mv new pack")]
    [InlineData("mkdir new; put new/f; rm pack/f; mv new pack")]
    [InlineData("mkdir sub/new; put sub/new/f; mv pack sub/old; mv sub/new pack; rm-r sub/old")]
    [InlineData("mkdir pack.sb-1; put pack.sb-1/f; mv pack old; mv pack.sb-1 pack; rm-r old")]
    [InlineData("mv pack old; mkdir pack; put pack/f; rm-r old")]
    public void A_document_that_is_a_directory_stays_as_private_or_open_as_it_is(string steps)
    {
        Play(Ann, "mkdir pack; put pack/f");
        _lab.Run(Ann, $"share add {Top} --with=cem");

        foreach (var verb in new[] { "open", "close", "open" })
        {
            _lab.Run(Ann, $"share {verb} {Top}/pack");

            Play(Ann, steps, hasNoModes: true);

            Assert.Equal((true, verb == "open"), (_lab.Reads(Ann, $"{Top}/pack/f"), _lab.Reads(Cem, $"{Top}/pack/f")));
        }
    }

    [Theory]
    [InlineData("doc")]
    [InlineData("sub")]
    public void The_temporary_folder_of_a_private_document_is_private(string document)
    {
        _lab.Run(Ann, $"share add {Top} --with=cem");
        _lab.Chmod($"{Top}/{document}", "700");

        Play(Ann, $"mkdir {document}.sb-1; put {document}.sb-1/f; mkdir x.sb-1; put x.sb-1/f", hasNoModes: true);

        Assert.False(_lab.Reads(Cem, $"{Top}/{document}.sb-1/f"));
        Assert.True(_lab.Reads(Cem, $"{Top}/x.sb-1/f"));
    }

    [Fact]
    public void A_protocol_with_modes_can_give_the_name_of_a_private_directory_to_an_open_one()
    {
        _lab.Run(Ann, $"share add {Top} --with=cem");
        _lab.Chmod($"{Top}/sub", "700");

        Play(Ann, "mkdir new; put new/f; mv sub old; mv new sub");

        Assert.True(_lab.Reads(Cem, $"{Top}/sub/f"));
    }

    [Theory]
    [InlineData("mkdir a.sb-1; create a.sb-1/new 600; mv a.sb-1/new doc")]
    [InlineData("mkdir a.sb-1; put a.sb-1/new; mv doc sub/old; mv a.sb-1/new doc")]
    [InlineData("mkdir a.sb-1; put a.sb-1/new; mv doc old; wait; mv a.sb-1/new doc")]
    [InlineData("mkdir a.sb-1; put a.sb-1/new; rm doc; mv a.sb-1/new doc")]
    [InlineData("create new 600; mv new doc")]
    [InlineData("create new 600; mv new doc; wait; chmod doc 644")]
    [InlineData("put new; wait; mv new doc")]
    [InlineData("put sub/new; mv sub/new doc")]
    [InlineData("put sub/new; mv sub/new new; mv new doc")]
    [InlineData("mv doc old; wait; put doc")]
    [InlineData("mv doc old; rm old; put doc")]
    [InlineData("mv doc sub/old; put doc")]
    [InlineData("rm doc; put doc")]
    public void A_share_passes_to_no_other_file(string steps)
    {
        _lab.Run(Ann, $"share add {Doc} --with=cem");

        Play(Ann, steps);

        Assert.False(_lab.Reads(Cem, Doc));
    }

    [Theory]
    [InlineData(Bob, "444")]
    [InlineData(Ann, "644")]
    public void Only_a_writer_passes_a_share_on_and_only_to_his_own_file(uint creator, string mode)
    {
        _lab.Run(Ann, $"share add {Top} --with=bob --write");
        _lab.Run(Ann, $"share add {Doc} --with=cem");
        _lab.Chmod(Doc, mode);

        Play(creator, "put new");
        Play(Bob, "mv new doc");

        Assert.False(_lab.Reads(Cem, Doc));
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
        Assert.True(_lab.Reads(Cem, Doc));
        if (isRemoved)
            _lab.Run(Ann, $"share rm {Doc}");
        _lab.Run(Ann, $"share add {Doc} --with={(isRemoved ? "cem" : "bob")}");
        Assert.True(_lab.Reads(Cem, Doc));

        Play(Ann, "put new; mv new doc");

        Assert.Equal(isRemoved, _lab.Reads(Cem, Doc));
    }

    [Fact]
    public void A_share_of_the_backup_is_separate_from_that_of_the_document()
    {
        _lab.Run(Ann, $"share add {Doc} --with=cem");
        Play(Ann, "mv doc old; put doc");

        _lab.Run(Ann, $"share add {Top}/old --with=bob");

        Assert.False(_lab.Reads(Bob, Doc));
        Assert.False(_lab.Reads(Cem, $"{Top}/old"));
    }

    [Theory]
    [MemberData(nameof(WebDavSaves))]
    public void Privacy_survives_a_save_only_by_a_protocol_without_modes(string steps)
    {
        _lab.Run(Ann, $"share add {Top} --with=cem");
        _lab.Chmod(Doc, "600");

        Play(Ann, steps, hasNoModes: true);
        Assert.Equal((true, false), (_lab.Reads(Ann, Doc), _lab.Reads(Cem, Doc)));

        Play(Ann, steps);
        Assert.True(_lab.Reads(Cem, Doc));
    }

    [Theory]
    [MemberData(nameof(WebDavSaves))]
    public void A_private_file_in_a_versioned_bucket_stays_private_and_keeps_its_ACL(string steps)
    {
        _lab.Chmod($"{Homes}/ann", "755");
        _lab.Chmod(Top, "755");
        BucketInMemory.MakeVersioned(Eos, Top);
        var acl = NoOptions.Add(PosixAcl.AccessKey, $"u::rw-,u:{Bob}:r--,g::---,m::r--,o::---");
        Eos.Must(h => new ChangeAttributes(h, Doc, acl, "", false), Ann);

        Play(Ann, steps, hasNoModes: true);

        Assert.Equal((true, false), (_lab.Reads(Bob, Doc), _lab.Reads(Cem, Doc)));
    }

    [Theory]
    [MemberData(nameof(WebDavSaves))]
    public void A_file_with_hard_links_stays_as_private_or_open_as_it_is(string steps)
    {
        _lab.Run(Ann, $"share add {Top} --with=cem");
        foreach (var mode in new[] { "600", "644" })
        foreach (var links in new[] { "put doc; ln doc x", "put doc; ln doc sub/x", "put sub/x; ln sub/x doc" })
        {
            Play(Ann, $"put x; put sub/x; rm x; rm sub/x; rm doc; {links}; chmod doc {mode}");

            Play(Ann, steps, hasNoModes: true);

            Assert.True(_lab.Reads(Cem, Doc) == (mode == "644"), $"{links}, {mode}");
        }
    }

    [Theory]
    [InlineData(0, 40)]
    [InlineData(0, SaveSteps.MaxNamesPerUser + 9)]
    [InlineData(SaveSteps.MaxNamesPerUser + 9, 0)]
    public void Privacy_survives_any_number_of_other_removals(int before, int between)
    {
        _lab.Run(Ann, $"share add {Top} --with=bob --write");
        _lab.Run(Ann, $"share add {Top} --with=cem");
        _lab.Chmod(Doc, "600");

        Repeat(before, "create f# 600; rm f#");
        Play(Ann, "rm doc", hasNoModes: true);
        Repeat(between, "create f# 600; rm f#");
        Play(Ann, "put doc", hasNoModes: true);
        Play(Bob, "put f1", hasNoModes: true);

        Assert.False(_lab.Reads(Cem, Doc));
        Assert.True(_lab.Reads(Cem, $"{Top}/f1"));
        Assert.InRange(Eos.State(TopId).Saves.Vacated.Length, 1, SaveSteps.MaxNamesPerUser + 1);

        Eos.Now += TimeSpan.FromMinutes(11);
        Eos.AddFilesystem(1);
        Play(Ann, "put f2", hasNoModes: true);
        Assert.True(_lab.Reads(Cem, $"{Top}/f2"));
        Assert.Empty(Eos.State(TopId).Saves.Vacated);
    }

    [Theory]
    [InlineData("mv new doc", false)]
    [InlineData("put own; mv own doc", true)]
    public void A_file_that_was_moved_in_takes_no_share_however_many_follow_it(string steps, bool isShared)
    {
        _lab.Run(Ann, $"share add {Doc} --with=cem");
        Play(Ann, "put sub/new; mv sub/new new");
        Repeat(SaveSteps.MaxArrivals + 9, "create sub/f 644; mv sub/f f#");

        Play(Ann, steps);

        Assert.Equal(isShared, _lab.Reads(Cem, Doc));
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

    private void Play(uint uid, string steps, bool hasNoModes = false)
    {
        foreach (var step in steps.Split("; ").Select(one => one.Split(' ')))
        {
            if (step is ["wait"])
            {
                Eos.Now += TimeSpan.FromSeconds(31);
                Eos.AddFilesystem(1);
                continue;
            }

            var snapshot = Manifests.Named("dir.snapshot")!;
            Eos.Damage(TopId, state => (DirectoryState)snapshot.Decode(snapshot.Encode(state)));
            Eos.Now += TimeSpan.FromMilliseconds(1);

            var head = Eos.Head(uid);
            var claim = head.Claim with { HasNoModes = hasNoModes };
            var answer = Eos.Do(RequestFor(head with { Claim = claim }, step));
            if (answer is Redirect upload)
                Assert.IsType<FstProtocol.Committed>(Eos.Commit(upload, 3));
            else
                Assert.False(answer is Refused or Unknown, $"{step[0]}: {answer}");
        }
    }

    private static IRequest RequestFor(Head head, string[] step)
    {
        var path = $"{Top}/{step[1]}";
        return step[0] switch
        {
            "put" => new OpenWrite(head, path, 3, true, null),
            "create" => new TouchFile(head, path, true, false) { NewMode = Convert.ToUInt32(step[2], 8) },
            "chmod" => new ChangeMode(head, path, Convert.ToUInt32(step[2], 8)),
            "mv" => new Rename(head, path, $"{Top}/{step[2]}", true) { IsExact = true },
            "mkdir" => new MakeDirectory(head, path, false, null),
            "rmdir" => new RemoveDirectory(head, path),
            "rm-r" => new RemoveTree(head, path),
            "ln" => new MountProtocol.MakeHardLink(head, path, $"{Top}/{step[2]}"),
            _ => new RemoveFile(head, path),
        };
    }
}
