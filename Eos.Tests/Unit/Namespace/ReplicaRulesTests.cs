using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Tests.Unit;

public class ReplicaRulesTests
{
    private static readonly FsId One = new(1),
        Two = new(2),
        Three = new(3);
    private readonly DirectoryModel _directory = DirectoryModel.Begun();
    private ulong _number;

    public ReplicaRulesTests() => _directory.Put("f", 10);

    private FileRecord File(string name = "f") => Assert.IsType<FileEntry>(_directory.State.Entries.Find(name)).File;

    private FstProtocol.AttachReplica Attachment(FsId fs, FsId? replaces = null, string name = "f")
    {
        var file = File(name);
        return new FstProtocol.AttachReplica(
            DirectoryModel.Id,
            NextOp(),
            new FstProtocol.Held(file.Id, file.Open),
            fs,
            file.Content.Size,
            file.Content.Checksum,
            name,
            replaces
        );
    }

    private Errno Refused(FstProtocol.AttachReplica message) => _directory.Ask<FstProtocol.CommitRefused>(message).Why;

    private OpId NextOp() => new(DirectoryModel.Client, 5_000_000 + _number++);

    private void Deleted(FsId fs) =>
        _directory.Ask<FstProtocol.Noted>(new FstProtocol.ReplicaDropped(DirectoryModel.Id, NextOp(), fs, [File().Id]));

    private FstProtocol.Ownership AskBeforeOverwrite(FsId fs)
    {
        var question = new FstProtocol.WhoOwns(DirectoryModel.Id, NextOp(), fs, [new(File().Id, File().Open)]);
        return _directory.Ask<FstProtocol.Owned>(question with { IsBeforeOverwrite = true }).Verdicts.Single();
    }

    private void AssertReplayMatches()
    {
        var again = _directory.Journal.Aggregate(DirectoryState.Unborn, (s, e) => s.Apply(e));
        Assert.True(Samples.Same(_directory.State, again));
    }

    [Fact]
    public void A_new_replica_is_attached_to_its_file_once()
    {
        var message = Attachment(Two);
        _directory.Ask<FstProtocol.Committed>(message);
        _directory.Ask<FstProtocol.Committed>(message);
        Assert.Equal([One, Two], File().Content.Locations.ToArray());
        Assert.Equal(1, _directory.Journal.Count(e => e is ReplicaAttached));
        AssertReplayMatches();
    }

    [Fact]
    public void Only_one_of_two_moves_planned_from_the_same_locations_is_accepted()
    {
        var condition = new PlaceCondition([One], TimeSpan.Zero);
        var first = Attachment(Two, replaces: One) with { Condition = condition };
        _directory.Ask<FstProtocol.Committed>(first);

        Assert.Equal(Errno.TryAgain, Refused(Attachment(Three, replaces: One) with { Condition = condition }));
        _directory.Ask<FstProtocol.Committed>(first);
        Assert.Equal([Two], File().Content.Locations.ToArray());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_late_move_to_a_location_that_another_move_has_filled_drops_no_replica(bool isCoded)
    {
        _directory.Ask<FstProtocol.Committed>(Attachment(Two));
        var raid5 = LayoutId.CreateCoded(LayoutType.Raid5, 3, 1, ChecksumType.Adler32, 4);
        if (isCoded)
            _directory.Tell(new SetLayout(DirectoryModel.Id, _directory.Call(), "f", File().Id, raid5));
        var condition = new PlaceCondition([One, Two], TimeSpan.Zero);
        _directory.Ask<FstProtocol.Committed>(Attachment(Three, replaces: One) with { Condition = condition });

        var late = Attachment(Three, replaces: Two) with { Condition = condition };
        if (isCoded)
            Assert.Equal(Errno.TryAgain, Refused(late));
        else
            _directory.Ask<FstProtocol.Committed>(late);
        Assert.Equal([Two, Three], File().Content.Locations.ToArray());
    }

    [Fact]
    public void A_late_retry_does_not_attach_a_replica_that_has_since_been_deleted()
    {
        var there = Attachment(Two, replaces: One) with { Drops = 0 };
        _directory.Ask<FstProtocol.Committed>(there);
        Deleted(One);
        var back = Attachment(One, replaces: Two) with { Drops = 0 };
        var drops = _directory.Ask<FstProtocol.CommitUnknown>(back).Drops;
        _directory.Ask<FstProtocol.Committed>(back with { Drops = drops });
        Assert.Equal(Errno.Busy, Refused(there));
        Deleted(Two);

        _directory.Ask<FstProtocol.CommitUnknown>(there);
        Assert.Equal([One], File().Content.Locations.ToArray());
        AssertReplayMatches();
    }

    [Fact]
    public void A_late_attachment_does_not_restore_a_location_that_an_update_dropped()
    {
        _directory.Ask<FstProtocol.Committed>(Attachment(Two));
        _directory.Ask<FstProtocol.Committed>(Attachment(Three));
        var (id, content) = (File().Id, File().Content);
        var plan = new OpenPlan(id, content.Layout, content.Locations, null) { Updates = File().Open };
        var open = new OpenFile(DirectoryModel.Id, _directory.Call(), "f", Overwrite: true, plan);
        _directory.Ask<FileOpened>(open);
        var commit = new FstProtocol.CommitFile(
            DirectoryModel.Id,
            NextOp(),
            new OpenId(open.Call.Op),
            id,
            content.Size,
            content.Checksum,
            [One, Two],
            _directory.Now
        );
        _directory.Ask<FstProtocol.Committed>(commit with { IsUpdate = true });
        var late = Attachment(Three) with { Drops = 0 };
        Deleted(Three);

        _directory.Ask<FstProtocol.CommitUnknown>(late);
        Assert.Equal([One, Two], File().Content.Locations.ToArray());
    }

    [Fact]
    public void An_attachment_in_flight_is_not_accepted_once_its_replica_may_be_overwritten()
    {
        var inFlight = Attachment(Two, replaces: One) with { Drops = 0 };

        Assert.Equal(FstProtocol.Ownership.Unknown, AskBeforeOverwrite(Two));

        var drops = _directory.Ask<FstProtocol.CommitUnknown>(inFlight).Drops;
        Assert.Equal([One], File().Content.Locations.ToArray());
        Assert.Empty(_directory.State.UnlinkedOf(File().Id));
        _directory.Ask<FstProtocol.Committed>(Attachment(Two) with { Drops = drops });
        AssertReplayMatches();
    }

    [Fact]
    public void An_attached_replica_may_not_be_overwritten()
    {
        _directory.Ask<FstProtocol.Committed>(Attachment(Two));

        Assert.Equal(FstProtocol.Ownership.Keep, AskBeforeOverwrite(Two));

        Assert.Equal([One, Two], File().Content.Locations.ToArray());
    }

    [Fact]
    public void Background_work_yields_to_a_running_update_for_a_limited_time()
    {
        var file = File();
        var plan = new OpenPlan(file.Id, file.Content.Layout, file.Content.Locations, null) { Updates = file.Open };
        _directory.Ask<FileOpened>(new OpenFile(DirectoryModel.Id, _directory.Call(), "f", Overwrite: true, plan));
        var move = Attachment(Two, replaces: One) with
        {
            Condition = new PlaceCondition([One], TimeSpan.FromSeconds(30)),
        };

        Assert.Equal(Errno.Busy, Refused(move));
        _directory.Now += TimeSpan.FromSeconds(31);
        _directory.Ask<FstProtocol.Committed>(move);
    }

    [Fact]
    public void An_administrator_can_correct_the_size_and_checksum_of_a_file_from_a_replica()
    {
        var file = File();
        var correction = new FstProtocol.CorrectFile(
            DirectoryModel.Id,
            new OpId(DirectoryModel.Client, 5_900_000),
            new FstProtocol.Held(file.Id, file.Open),
            One,
            "f",
            12,
            new Checksum(ChecksumType.Adler32, "12345678")
        );
        _directory.Ask<FstProtocol.Committed>(correction);
        _directory.Ask<FstProtocol.Committed>(correction);
        Assert.Equal((12ul, "12345678", file.Open), (File().Content.Size, File().Content.Checksum.Hex, File().Open));
        Assert.Equal(12ul, _directory.State.Counts.Bytes);
        Assert.Equal(1, _directory.Journal.Count(e => e is ContentCorrected));
        Assert.Equal(Errno.NoEntry, _directory.Ask<FstProtocol.CommitRefused>(correction with { Fs = Two }).Why);
        Assert.Equal(
            Errno.NoEntry,
            _directory
                .Ask<FstProtocol.CommitRefused>(
                    correction with
                    {
                        Replica = correction.Replica with { File = new FileId(99_999) },
                    }
                )
                .Why
        );
        AssertReplayMatches();
    }

    [Fact]
    public void A_replaced_location_is_removed_atomically_and_its_replica_is_queued_for_deletion()
    {
        var decision = _directory.Tell(Attachment(Two, replaces: One));
        Assert.Equal([Two], File().Content.Locations.ToArray());
        Assert.Equal(One, Assert.IsType<Effect.DeleteReplicas>(Assert.Single(decision.Effects)).Order.Fs);
        Assert.Contains(new FileId(10), _directory.State.Unlinked[One]);
        AssertReplayMatches();
    }

    [Fact]
    public void A_replica_of_a_removed_or_changed_file_is_not_attached()
    {
        var message = Attachment(Two);
        Assert.Equal(Errno.Invalid, Refused(message with { Size = 99 }));
        _directory.Put("f", 11);
        Assert.Equal(Errno.NoEntry, Refused(message));
        var newer = Attachment(Two);
        _directory.Ask<Done>(new RemoveFile(DirectoryModel.Id, _directory.Call(), "f"));
        Assert.Equal(Errno.NoEntry, Refused(newer));
    }

    [Fact]
    public void A_replica_is_attached_to_a_file_that_was_renamed_meanwhile()
    {
        var message = Attachment(Two);
        _directory.Ask<Done>(new DirectoryProtocol.Rename(DirectoryModel.Id, _directory.Call(), "f", "g", false));
        _directory.Ask<FstProtocol.Committed>(message);
        Assert.Equal(2, File("g").Content.Locations.Length);
        AssertReplayMatches();
    }

    [Fact]
    public void A_dropped_location_accepts_no_new_replica_until_the_old_one_is_deleted()
    {
        _directory.Ask<FstProtocol.Committed>(Attachment(Two));
        _directory.Ask<Done>(new DropReplica(DirectoryModel.Id, _directory.Call(), "f", Two));
        var refused = _directory.Tell(Attachment(Two));
        Assert.Equal(Errno.Busy, Assert.IsType<FstProtocol.CommitRefused>(refused.Reply).Why);
        var order = Assert.IsType<Effect.DeleteReplicas>(Assert.Single(refused.Effects)).Order;
        Assert.Equal((Two, new FileId(10)), (order.Fs, order.Files.Single()));
        _directory.Ask<FstProtocol.Noted>(
            new FstProtocol.ReplicaDropped(
                DirectoryModel.Id,
                new OpId(DirectoryModel.Client, 9_000_000),
                Two,
                [new FileId(10)]
            )
        );
        _directory.Ask<FstProtocol.Committed>(Attachment(Two));
        AssertReplayMatches();
    }

    [Fact]
    public void A_drop_is_rejected_if_a_replica_that_it_relies_on_is_gone()
    {
        _directory.Ask<FstProtocol.Committed>(Attachment(Two));
        var verified = new VerifiedReplicas(File().Id, File().Open, File().Content.Generation, [Three]);
        var drop = new DropReplica(DirectoryModel.Id, _directory.Call(), "f", Two) { Keeping = verified };
        Assert.Equal(Errno.TryAgain, _directory.Ask<Refused>(drop).Why);
    }

    [Fact]
    public void Only_root_can_drop_a_replica_and_never_the_last_one()
    {
        _directory.Ask<FstProtocol.Committed>(Attachment(Two));
        Assert.Equal(
            Errno.NotPermitted,
            _directory.Ask<Refused>(new DropReplica(DirectoryModel.Id, _directory.Call(new Caller(7, 7)), "f", Two)).Why
        );
        Assert.Equal(
            Errno.NoEntry,
            _directory.Ask<Refused>(new DropReplica(DirectoryModel.Id, _directory.Call(), "f", Three)).Why
        );
        Assert.Equal(
            Errno.NoEntry,
            _directory.Ask<Refused>(new DropReplica(DirectoryModel.Id, _directory.Call(), "none", Two)).Why
        );
        var drop = new DropReplica(DirectoryModel.Id, _directory.Call(), "f", One);
        _directory.Ask<Done>(drop);
        _directory.Ask<Done>(drop);
        Assert.Equal([Two], File().Content.Locations.ToArray());
        Assert.Equal(
            Errno.Busy,
            _directory.Ask<Refused>(new DropReplica(DirectoryModel.Id, _directory.Call(), "f", Two)).Why
        );
        AssertReplayMatches();
    }

    [Fact]
    public void Removing_a_file_deletes_its_replicas_at_all_locations()
    {
        _directory.Ask<FstProtocol.Committed>(Attachment(Two));
        var decision = _directory.Tell(new RemoveFile(DirectoryModel.Id, _directory.Call(), "f"));
        Assert.Equal([One, Two], decision.Effects.Cast<Effect.DeleteReplicas>().Select(d => d.Order.Fs));
        Assert.Equal([One, Two], _directory.State.Unlinked.Keys);
    }

    [Fact]
    public void A_commit_that_lacks_a_planned_replica_is_rejected()
    {
        var plan = DirectoryModel.Plan(20) with { Locations = [One, Two] };
        var open = _directory
            .Ask<FileOpened>(new OpenFile(DirectoryModel.Id, _directory.Call(), "two", true, plan))
            .Open;
        var lacking = _directory.CommitOf(open) with { Locations = [One] };
        Assert.Equal(Errno.Invalid, _directory.Ask<FstProtocol.CommitRefused>(lacking).Why);
        _directory.Ask<FstProtocol.Committed>(_directory.CommitOf(open) with { Locations = [Two, One] });
    }
}
