using System.Collections.Immutable;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Tests.Unit;

public class DirectoryRulesTests
{
    private readonly DirectoryModel _dir = DirectoryModel.Begun();

    [Fact]
    public void A_commit_is_applied_once_and_a_retry_gets_the_same_reply()
    {
        var open = _dir.Open("f", 1);
        var commit = _dir.CommitOf(open);
        _dir.Ask<FstProtocol.Committed>(commit);
        Assert.Empty(_dir.Tell(commit).Events);
        Assert.Equal(commit.Op, _dir.Ask<FstProtocol.Committed>(commit).Op);
        _dir.Ask<Done>(new RemoveFile(DirectoryModel.Id, _dir.Call(), "f"));
        _dir.Ask<FstProtocol.Committed>(commit); // The commit did succeed, although the file has since been removed.
    }

    [Fact]
    public void Renewing_an_open_extends_its_expiry_without_persisting_every_renewal()
    {
        var open = _dir.Open("f", 1);
        Assert.Empty(_dir.Tell(new RenewOpen(DirectoryModel.Id, _dir.Call(), open.Id)).Events);
        for (var i = 0; i < 4; i++)
        {
            _dir.Now += DirectoryModel.Settings.OpenExpiry * 0.6;
            _dir.Ask<Done>(new RenewOpen(DirectoryModel.Id, _dir.Call(), open.Id));
        }

        _dir.Ask<FstProtocol.Committed>(_dir.CommitOf(open));
        Assert.Equal(Errno.Busy, _dir.Ask<Refused>(new RenewOpen(DirectoryModel.Id, _dir.Call(), open.Id)).Why);
    }

    [Fact]
    public void An_upload_blocks_removing_its_directory_only_while_its_data_server_renews_it()
    {
        var open = _dir.Open("f", 1);
        var stored = 0;
        for (var i = 0; i < 60; i++)
        {
            _dir.Now += TimeSpan.FromSeconds(10);
            stored += _dir.Tell(new RenewOpen(DirectoryModel.Id, _dir.Call(), open.Id)).Events.Length;
            Assert.Equal(Errno.Busy, _dir.Ask<Refused>(new Seal(DirectoryModel.Id, _dir.Call())).Why);
        }
        Assert.Equal(60, stored);
        _dir.Now += TimeSpan.FromSeconds(31);
        Assert.Equal(Errno.Busy, _dir.Ask<Refused>(new Seal(DirectoryModel.Id, _dir.Call())).Why);
        _dir.Now += TimeSpan.FromSeconds(1);
        _dir.Ask<Done>(new Seal(DirectoryModel.Id, _dir.Call()));
        Assert.Equal(Errno.NoEntry, _dir.Ask<FstProtocol.CommitRefused>(_dir.CommitOf(open)).Why);
    }

    [Fact]
    public void An_open_that_is_not_concurrent_ends_the_earlier_open_of_its_name()
    {
        var first = _dir.Open("f", 1);
        var second = _dir.Open("f", 2);
        Assert.Equal(Errno.Busy, _dir.Ask<FstProtocol.CommitRefused>(_dir.CommitOf(first)).Why);
        _dir.Ask<FstProtocol.Committed>(_dir.CommitOf(second));
    }

    [Fact]
    public void An_expired_open_cannot_be_committed_and_is_removed_automatically()
    {
        var open = _dir.Open("f", 1);
        _dir.Now += TimeSpan.FromHours(25);
        Assert.Equal(Errno.Busy, _dir.Ask<FstProtocol.CommitRefused>(_dir.CommitOf(open)).Why);
        _dir.Tell(new Tick());
        Assert.Empty(_dir.State.Opens);
    }

    [Fact]
    public void An_upload_without_overwrite_fails_if_another_file_took_its_name_meanwhile()
    {
        var fresh = _dir.Open("f", 1, overwrite: false);
        _dir.Tell(new Rename(DirectoryModel.Id, _dir.Call(), "g", "f", false));
        _dir.Put("g", 2);
        _dir.Ask<Done>(new Rename(DirectoryModel.Id, _dir.Call(), "g", "f", false));
        Assert.Equal(Errno.Exists, _dir.Ask<FstProtocol.CommitRefused>(_dir.CommitOf(fresh)).Why);
    }

    [Fact]
    public void An_upload_that_replaces_a_specific_file_does_not_replace_another()
    {
        _dir.Put("f", 1);
        Assert.Equal(Errno.Stale, _dir.Ask<Refused>(Opening(2)).Why);
        var open = _dir.Ask<FileOpened>(Opening(1)).Open;
        _dir.Put("g", 5);
        _dir.Ask<Done>(new Rename(DirectoryModel.Id, _dir.Call(), "g", "f", true));
        Assert.Equal(Errno.Stale, _dir.Ask<FstProtocol.CommitRefused>(_dir.CommitOf(open)).Why);
        Assert.Equal(new FileId(5), ((FileEntry)_dir.State.Entries.Find("f")!).File.Id);

        OpenFile Opening(ulong replaced) =>
            new(
                DirectoryModel.Id,
                _dir.Call(),
                "f",
                true,
                DirectoryModel.Plan(9) with
                {
                    Replaces = new FileId(replaced),
                }
            );
    }

    [Fact]
    public void Removing_a_specific_file_does_not_remove_another_with_the_same_name()
    {
        _dir.Put("f", 1);
        Assert.Equal(Errno.Stale, _dir.Ask<Refused>(Removing(2)).Why);
        _dir.Ask<Done>(Removing(1));

        RemoveFile Removing(ulong file) => new(DirectoryModel.Id, _dir.Call(), "f") { Only = new FileId(file) };
    }

    [Fact]
    public void Replica_deletions_are_retried_until_the_filesystem_confirms_them()
    {
        _dir.Put("f", 1);
        var removed = _dir.Tell(new RemoveFile(DirectoryModel.Id, _dir.Call(), "f"));
        Assert.Single(removed.Effects.OfType<Effect.DeleteReplicas>());
        Assert.Single(DeletionRules.Repeat(_dir.State, 10));
        _dir.Ask<FstProtocol.Noted>(
            new FstProtocol.ReplicaDropped(DirectoryModel.Id, new OpId(default, 1), new FsId(1), [new FileId(1)])
        );
        Assert.Empty(DeletionRules.Repeat(_dir.State, 10));
    }

    [Fact]
    public void A_sweep_gets_a_keep_wait_drop_or_unknown_verdict_for_each_replica()
    {
        _dir.Put("kept", 1);
        var open = _dir.Open("open", 2);
        var known = ((FileEntry)_dir.State.Entries.Find("kept")!).File;
        _dir.Put("removed", 3);
        _dir.Tell(new RemoveFile(DirectoryModel.Id, _dir.Call(), "removed"));
        Assert.Equal(
            [
                FstProtocol.Ownership.Keep,
                FstProtocol.Ownership.Wait,
                FstProtocol.Ownership.Drop,
                FstProtocol.Ownership.Unknown,
            ],
            OwnershipOf(
                _dir,
                new(known.Id, known.Open),
                new(open.File, open.Id),
                new(new FileId(3), default),
                new(new FileId(9), default)
            )
        );
        _dir.Now += DirectoryModel.Settings.OpenExpiry;
        // A node with a different clock might still accept the commit.
        Assert.Equal([FstProtocol.Ownership.Wait], OwnershipOf(_dir, new FstProtocol.Held(open.File, open.Id)));
        _dir.Tell(new Tick());
        Assert.Equal([FstProtocol.Ownership.Unknown], OwnershipOf(_dir, new FstProtocol.Held(open.File, open.Id)));
    }

    /// <summary>
    /// The destination has been unresponsive for so long that the source's record of departed files has expired.
    /// </summary>
    [Fact]
    public void Replicas_of_a_file_being_handed_over_are_kept_however_long_it_takes()
    {
        var commit = _dir.CommitOf(_dir.Open("goes", 1));
        _dir.Ask<FstProtocol.Committed>(commit);
        _dir.Put("next", 2);
        var file = ((FileEntry)_dir.State.Entries.Find("goes")!).File;
        HandOver("goes");
        _dir.Now += Outcomes.Keep + TimeSpan.FromSeconds(1);
        HandOver("next");
        Assert.Equal([FstProtocol.Ownership.Keep], OwnershipOf(_dir, new FstProtocol.Held(file.Id, file.Open)));
        _dir.Ask<FstProtocol.Committed>(commit); // A retried commit still reports success.
    }

    private void HandOver(string name)
    {
        var file = ((FileEntry)_dir.State.Entries.Find(name)!).File.Id;
        _dir.Ask<Done>(
            new HandOverFile(
                DirectoryModel.Id,
                _dir.Call(),
                name,
                file,
                new Destination(new DirectoryId(99), name, null),
                ImmutableSortedDictionary<string, string>.Empty
            )
        );
    }

    [Fact]
    public void A_directory_that_was_never_created_allows_no_replica_to_be_deleted()
    {
        Assert.Equal(
            [FstProtocol.Ownership.Stranger],
            OwnershipOf(new DirectoryModel(), new FstProtocol.Held(new FileId(1), default))
        );
        Assert.Equal(
            [FstProtocol.Ownership.Unknown],
            OwnershipOf(DirectoryModel.Begun(), new FstProtocol.Held(new FileId(1), default))
        );
    }

    private static FstProtocol.Ownership[] OwnershipOf(DirectoryModel directory, params FstProtocol.Held[] replicas) =>
        [
            .. directory
                .Ask<FstProtocol.Owned>(
                    new FstProtocol.WhoOwns(DirectoryModel.Id, new OpId(default, 1), new FsId(1), [.. replicas])
                )
                .Verdicts,
        ];

    [Fact]
    public void A_late_duplicate_of_an_answered_operation_changes_nothing()
    {
        var early = new MakeChild(
            DirectoryModel.Id,
            new Call(new OpId(DirectoryModel.Client, 500), 500, Caller.Root),
            "a",
            new DirectoryId(50),
            null
        );
        _dir.Ask<ChildMade>(early);
        _dir.Ask<ChildMade>(
            early with
            {
                Call = new Call(new OpId(DirectoryModel.Client, 501), 501, Caller.Root),
                Name = "b",
            }
        );
        Assert.Equal(Errno.Stale, _dir.Ask<Refused>(early).Why);
    }

    [Fact]
    public void A_client_that_never_acknowledges_replies_is_throttled()
    {
        for (var i = 0; i < Outcomes.MaxPerClient; i++)
            _dir.Ask<ChildMade>(new MakeChild(DirectoryModel.Id, _dir.Call(), $"d{i}", new DirectoryId(100), null));
        Assert.Equal(
            Errno.TryAgain,
            _dir.Ask<Refused>(new MakeChild(DirectoryModel.Id, _dir.Call(), "x", new DirectoryId(100), null)).Why
        );
    }

    [Fact]
    public void In_a_sticky_directory_only_the_owner_can_remove_a_file()
    {
        var sticky = DirectoryModel.Begun(mode: 0x7ff);
        sticky.Ask<FstProtocol.Committed>(sticky.CommitOf(sticky.Open("f", 1, caller: new Caller(7, 7))));
        Assert.Equal(
            Errno.NotPermitted,
            sticky.Ask<Refused>(new RemoveFile(DirectoryModel.Id, sticky.Call(new Caller(8, 8)), "f")).Why
        );
        sticky.Ask<Done>(new RemoveFile(DirectoryModel.Id, sticky.Call(new Caller(7, 7)), "f"));
    }

    [Fact]
    public void The_shard_of_a_directory_is_stable_and_shards_are_evenly_used()
    {
        Assert.Equal(
            new[] { 193, 206, 72, 32 },
            new ulong[] { 1, 2, 1000, ulong.MaxValue }.Select(d => DirectorySharding.ShardOf(new DirectoryId(d), 256))
        );
        var spread = Enumerable
            .Range(0, 25600)
            .GroupBy(d => DirectorySharding.ShardOf(new DirectoryId((ulong)d), 256))
            .Select(g => g.Count())
            .ToList();
        Assert.Equal(256, spread.Count);
        Assert.InRange(spread.Max(), 100, 160);
    }
}
