using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests how the namespace handles in-place updates of files.</summary>
public class UpdateOperationTests
{
    private const string Path = "/eos/dev/f";
    private readonly NamespaceInMemory _eos = new();

    [Fact]
    public void An_update_changes_size_and_generation_but_keeps_id_owner_mode_and_locations()
    {
        _eos.Put(Path, 7, size: 5);
        var before = Info();
        var open = Open(7);
        Assert.Equal((before.Open, before.Content.Size), (Info().Open, Info().Content.Size));
        Assert.IsType<FstProtocol.Committed>(_eos.Commit(open, 9));
        var after = Info();
        Assert.Equal((before.Id, before.Owner, before.Mode), (after.Id, after.Owner, after.Mode));
        Assert.Equal((9ul, 1u), (after.Content.Size, after.Content.Generation));
        Assert.Equal(before.Content.Locations.ToArray(), after.Content.Locations.ToArray());
        Assert.Equal(before.Times.Born, after.Times.Born);
        Assert.Empty(_eos.State(Parent()).Unlinked);
        Assert.Empty(_eos.Ordered);
        Assert.Equal(9ul, Assert.IsType<Redirect>(_eos.Do(h => new OpenRead(h, Path))).Size);
    }

    [Fact]
    public void The_later_of_two_updates_wins_and_an_update_of_a_replaced_file_is_rejected()
    {
        _eos.Put(Path);
        var first = Open();
        var second = Open();
        Assert.Equal(Errno.Busy, Assert.IsType<FstProtocol.CommitRefused>(_eos.Commit(first, 4)).Why);
        Assert.IsType<FstProtocol.Committed>(_eos.Commit(second, 5));

        var third = Open();
        _eos.Put("/eos/dev/g");
        _eos.Must(h => new Rename(h, "/eos/dev/g", Path, true));
        Assert.IsType<FstProtocol.CommitRefused>(_eos.Commit(third, 6));
        Assert.Equal(3ul, Info().Content.Size);
    }

    /// <summary>A node failed before the first response arrived, and its replica was recreated elsewhere.</summary>
    [Fact]
    public void A_retried_open_fails_with_Busy_if_a_replica_was_added_but_a_new_open_can_commit()
    {
        _eos.Put(Path);
        _eos.AddFilesystem(2);
        var request = new OpenUpdate(_eos.HeadOfAnother(), Path);
        Assert.IsType<Redirect>(_eos.Do(_ => request));

        var file = Info();
        var (size, sum) = (file.Content.Size, file.Content.Checksum);
        var held = new FstProtocol.Held(file.Id, file.Open);
        var attach = new FstProtocol.AttachReplica(Parent(), _eos.Head().Op, held, new FsId(2), size, sum, "f", null);
        Assert.IsType<FstProtocol.Committed>(_eos.Tell(attach));

        Assert.Equal(Errno.Busy, Assert.IsType<Refused>(_eos.Do(_ => request)).Why);
        Assert.IsType<FstProtocol.Committed>(_eos.Commit(Open(), 9));
    }

    [Fact]
    public void An_open_that_races_with_a_repair_returns_Unknown_and_succeeds_on_retry()
    {
        _eos.Put(Path);
        _eos.AddFilesystem(2);
        var request = new OpenUpdate(_eos.HeadOfAnother(), Path);
        _eos.SentMessages.Clear();
        using var steps = _eos.Walk(request).GetEnumerator();
        while (!_eos.SentMessages.Exists(told => told is Eos.Namespace.DirectoryProtocol.Lookup { Name: "f" }))
            steps.MoveNext();

        var file = Info();
        var (size, sum) = (file.Content.Size, file.Content.Checksum);
        var attach = new FstProtocol.AttachReplica(
            Parent(),
            _eos.Head().Op,
            new(file.Id, file.Open),
            new FsId(2),
            size,
            sum,
            "f",
            null
        );
        Assert.IsType<FstProtocol.Committed>(_eos.Tell(attach));
        while (steps.Current is null)
            steps.MoveNext();

        Assert.IsType<Unknown>(steps.Current);
        Assert.Equal(2, Assert.IsType<Redirect>(_eos.Do(request)).Locations.Length);
    }

    [Fact]
    public void A_service_cannot_remove_a_file_that_is_being_updated_or_changed_since_it_was_checked()
    {
        _eos.Put(Path);
        var judged = Info().Open;
        var open = Open();
        Assert.Equal(Errno.Busy, Assert.IsType<Refused>(Remove(judged)).Why);
        _eos.Commit(open, 4);
        Assert.Equal(Errno.Busy, Assert.IsType<Refused>(Remove(judged)).Why);
        Assert.IsType<Done>(Remove(Info().Open));

        IFinal Remove(OpenId unwritten) =>
            _eos.Do(
                new RemoveFileOperation(new RemoveFile(_eos.Head(), Path), RecycleBin.Keeper, _eos.Facts)
                {
                    Unwritten = unwritten,
                }.RunAsync
            );
    }

    [Fact]
    public void An_update_of_a_removed_file_is_abandoned_while_its_replicas_await_deletion()
    {
        _eos.Put(Path);
        var held = new FstProtocol.Held(Info().Id, new OpenId(_eos.Head().Op)) { IsUpdate = true };
        var directory = Parent();
        _eos.Must(h => new RemoveFile(h, Path));

        var answer = _eos.Tell(new FstProtocol.WhoOwns(directory, _eos.Head().Op, new FsId(1), [held]));
        Assert.Equal(FstProtocol.Ownership.GivenUp, Assert.Single(Assert.IsType<FstProtocol.Owned>(answer).Verdicts));
    }

    [Fact]
    public void Adopting_the_version_found_on_disk_does_not_unlink_any_replica()
    {
        _eos.Put(Path);
        var file = Info();
        var found = file with { Open = new OpenId(_eos.Head().Op) };
        var call = new Eos.Namespace.DirectoryProtocol.Call(_eos.HeadOfAnother().Op, 0, Eos.Identity.Caller.Root);

        _eos.Tell(new Eos.Namespace.TakeVersion(Parent(), call, "f", file.Open, found));
        Assert.Equal(found.Open, Info().Open);
        Assert.Empty(_eos.State(Parent()).Unlinked);
    }

    [Fact]
    public void A_sync_commits_the_update_and_continues_with_a_new_open()
    {
        _eos.Put(Path);
        var open = Open();
        var next = new OpenId(new OpId(Guid.NewGuid(), 1));
        Assert.IsType<FstProtocol.Committed>(_eos.Commit(open, 4, next));
        Assert.IsType<FstProtocol.Committed>(_eos.Commit(open, 4, next)); // A retry of the same commit.
        Assert.Equal(4ul, Info().Content.Size);
        var continued = _eos.State(Parent()).Opens[next];
        Assert.Equal((open.Open, open.File), (continued.Plan.Updates, continued.File));
    }

    [Fact]
    public void The_directory_reports_whether_an_update_is_pending_committed_or_abandoned()
    {
        _eos.Put(Path);
        var open = Open();
        var update = new FstProtocol.Held(open.File, open.Open) { IsUpdate = true };
        Assert.Equal(FstProtocol.Ownership.Wait, QueryOwnership(update));
        _eos.Commit(open, 4);
        Assert.Equal(FstProtocol.Ownership.Keep, QueryOwnership(update));

        var next = Open();
        _eos.Commit(next, 5);
        Assert.Equal(FstProtocol.Ownership.GivenUp, QueryOwnership(update));
        Assert.Equal(FstProtocol.Ownership.Keep, QueryOwnership(new FstProtocol.Held(next.File, next.Open)));
    }

    [Fact]
    public void An_update_waits_for_a_replica_that_has_just_become_unreachable()
    {
        _eos.AddFilesystem(2);
        _eos.Must(h => new ChangeAttributes(
            h,
            "/eos/dev",
            ImmutableSortedDictionary<string, string>.Empty.Add("sys.forced.layout", "replica"),
            "",
            false
        ));
        _eos.Put(Path);
        Assert.Equal(2, Open().Locations.Length);
        _eos.Refusing.Add(new FsId(2));
        Assert.IsType<Unknown>(_eos.Do(h => new OpenUpdate(h, Path)));
    }

    [Fact]
    public void An_update_skips_an_offline_replica_unlinks_it_and_marks_the_file_incomplete()
    {
        PutReplicas(3, filesystems: 3);
        StopThird();

        Assert.IsType<FstProtocol.Committed>(_eos.Commit(Open(), 9));
        Assert.Equal([1u, 2u], Info().Content.Locations.Select(fs => fs.Value).Order());
        Assert.True(Info().Content.IsIncomplete);
        Assert.Equal([Info().Id], _eos.State(Parent()).Unlinked[new FsId(3)]);
    }

    [Fact]
    public void Updating_a_missing_file_a_directory_or_a_protected_file_fails()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, null));
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => new OpenUpdate(h, Path)));
        Assert.Equal(Errno.IsADirectory, _eos.Refusal(h => new OpenUpdate(h, "/eos/dev/d")));
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/mine", false, 0x1c0), 7);
        _eos.Put("/eos/dev/mine/f", 7);
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new OpenUpdate(h, "/eos/dev/mine/f"), 8));
    }

    [Theory]
    [InlineData("/eos/dev/b/f")]
    [InlineData("/eos/dev/link")]
    public void An_object_whose_bucket_policy_denies_reading_is_opened_write_only(string path)
    {
        const string policy = """
            {"Statement":{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::b/*"}}
            """;
        var bucket = new BucketInMemory();
        bucket.Eos.Put("/eos/dev/b/f", BucketInMemory.Owner);
        bucket.Eos.Must(h => new MakeLink(h, "/eos/dev/link", "/eos/dev/b/f", false));
        bucket.Configure(BucketPolicy.Key, policy);

        var opened = Assert.IsType<Redirect>(bucket.Eos.Do(h => new OpenUpdate(h, path), BucketInMemory.Owner));
        Assert.True(SignedCapability.Peek(opened.Capability)!.IsWriteOnly);
    }

    [Theory]
    [InlineData(0x1db, true)] // 0733
    [InlineData(0x1ff, false)]
    public void Opening_for_update_does_not_grant_read_access_to_a_write_only_user(uint mode, bool isWriteOnly)
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/box", false, mode));
        _eos.Put("/eos/dev/box/f");

        var opened = Assert.IsType<Redirect>(_eos.Do(h => new OpenUpdate(h, "/eos/dev/box/f"), 8));
        Assert.Equal(isWriteOnly, SignedCapability.Peek(opened.Capability)!.IsWriteOnly);
    }

    private void PutReplicas(int count, uint filesystems, string excluded = "9")
    {
        for (var fs = 2u; fs <= filesystems; fs++)
            _eos.AddFilesystem(fs);
        var options = NoOptions
            .SetItem("eos.layout.type", "replica")
            .SetItem("eos.layout.nstripes", $"{count}")
            .SetItem("eos.excludefsid", excluded);
        var open = Assert.IsType<Redirect>(_eos.Do(h => new OpenWrite(h, Path, 3, true, null) { Options = options }));
        Assert.IsType<FstProtocol.Committed>(_eos.Commit(open, 3));
    }

    private void StopThird()
    {
        _eos.Now += TimeSpan.FromHours(1);
        _eos.AddFilesystem(1);
        _eos.AddFilesystem(2);
    }

    private FileRecord Info() => Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, Path))).File;

    private Redirect Open(uint uid = 0) => Assert.IsType<Redirect>(_eos.Do(h => new OpenUpdate(h, Path), uid));

    private DirectoryId Parent() => Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, Path))).Parent;

    private FstProtocol.Ownership QueryOwnership(FstProtocol.Held held)
    {
        var question = new FstProtocol.WhoOwns(Parent(), default, new FsId(1), [held]);
        return Assert.Single(Assert.IsType<FstProtocol.Owned>(_eos.Tell(question)).Verdicts);
    }
}
