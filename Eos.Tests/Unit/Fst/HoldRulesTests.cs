using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Tests.Unit.Fst;

public class HoldRulesTests
{
    private static readonly TimeSpan Long = FilesystemCase.Settings.SettleTimeout;

    /// <summary>Creates an upload that waits on filesystem 1 for the decision of its head, filesystem 2.</summary>
    private static (FilesystemCase Case, Capability Capability) Held()
    {
        var c = FilesystemCase.Booted();
        var capability = FilesystemCase.Capability(5);
        capability = capability with { Places = [new ReplicaPlace(new FsId(2), "head", 1), .. capability.Places] };
        var transfer = c.Begin(capability);
        Assert.Equal(
            new Holding(transfer),
            c.Only<FilesystemEffect.Reply>(new Hold(transfer, FilesystemCase.Record(capability))).Message
        );
        return (c, capability);
    }

    private static FstProtocol.Owned Answer(FstProtocol.WhoOwns asked, FstProtocol.Ownership verdict) =>
        new(asked.Asked, asked.Directory, [verdict]);

    private static FstProtocol.WhoOwns Asked(FilesystemCase c)
    {
        c.Now += Long;
        return Assert.IsType<FstProtocol.WhoOwns>(c.Only<FilesystemEffect.ToDirectory>(new RetryTick()).Message);
    }

    [Fact]
    public void A_held_upload_is_kept_or_dropped_by_the_first_decision_of_the_head()
    {
        var (c, capability) = Held();
        Assert.Empty(c.Take(new RetryTick()));
        var keep = c.Only<FilesystemEffect.Keep>(new Settle(capability.File, capability.Open, Settlement.Keep));
        Assert.Empty(c.Take(new Settle(capability.File, capability.Open, Settlement.Drop)));
        c.Take(new Kept(keep.Transfer, null));
        Assert.Equal(1ul, c.State.Replicas);
        Assert.Empty(c.State.Transfers);

        (c, capability) = Held();
        Assert.Equal(
            new FilesystemEffect.Discard(capability.File, capability.Open),
            c.Only<FilesystemEffect.Discard>(new Settle(capability.File, capability.Open, Settlement.Drop))
        );
        Assert.Empty(c.Take(new Settle(capability.File, capability.Open, Settlement.Keep)));
        Assert.Empty(c.State.Transfers);
    }

    [Fact]
    public void The_head_commits_all_locations_and_only_the_head_abandons_the_open()
    {
        var c = FilesystemCase.Booted();
        var capability = FilesystemCase.Capability(5);
        capability = capability with { Places = [.. capability.Places, new ReplicaPlace(new FsId(2), "n2", 1)] };
        var commit = (FstProtocol.CommitFile)
            c.Only<FilesystemEffect.ToDirectory>(
                new Finish(c.Begin(capability), FilesystemCase.Record(capability))
            ).Message;
        Assert.Equal([new FsId(1), new FsId(2)], commit.Locations.ToArray());

        var behind = FilesystemCase.Capability(6);
        behind = behind with { Places = [new ReplicaPlace(new FsId(2), "n2", 1), .. behind.Places] };
        Assert.Empty(c.Take(new End(c.Begin(behind))));
    }

    [Fact]
    public void If_the_head_times_out_the_directory_decides_about_the_held_upload()
    {
        foreach (
            var (verdict, kept) in new[] { (FstProtocol.Ownership.Keep, true), (FstProtocol.Ownership.Drop, false) }
        )
        {
            var (c, _) = Held();
            var effect = Assert.Single(c.Take(Answer(Asked(c), verdict)));
            Assert.Equal(kept, effect is FilesystemEffect.Keep);
            Assert.Equal(!kept, effect is FilesystemEffect.Discard);
        }
    }

    [Fact]
    public void An_open_that_could_still_be_committed_is_abandoned_before_its_data_is_discarded()
    {
        var (c, capability) = Held();
        var asked = Asked(c);
        Assert.Empty(c.Take(new RetryTick()));
        var abandon = Assert.IsType<FstProtocol.AbandonOpen>(
            c.Only<FilesystemEffect.ToDirectory>(Answer(asked, FstProtocol.Ownership.Wait)).Message
        );
        Assert.Equal(capability.Open, abandon.Open);
        // A response to an earlier query is ignored.
        Assert.Empty(c.Take(Answer(asked, FstProtocol.Ownership.Drop)));
        Assert.IsType<FilesystemEffect.Discard>(Assert.Single(c.Take(new Located(NotKnown(c), null, IsKnown: true))));
    }

    [Fact]
    public void The_directory_is_queried_again_soon_after_the_open_is_abandoned()
    {
        var (c, _) = Held();
        c.Take(Answer(Asked(c), FstProtocol.Ownership.Wait));
        Assert.True(AsksAfter(c, seconds: 10));
    }

    [Theory]
    [InlineData("draindead", true)]
    [InlineData("drain", false)]
    [InlineData("rw", false)]
    public void Only_a_draindead_filesystem_stops_waiting_early_for_a_slow_head(string status, bool asks)
    {
        var (c, _) = Held();
        c.Take(new Configure(new(FsConfiguration.None.Values.Add(FsConfiguration.StatusKey, status))));
        Assert.False(AsksAfter(c, seconds: 9));
        Assert.Equal(asks, AsksAfter(c, seconds: 1));
    }

    private static bool AsksAfter(FilesystemCase c, int seconds)
    {
        c.Now += TimeSpan.FromSeconds(seconds);
        return c.Take(new RetryTick()) is [FilesystemEffect.ToDirectory { Message: FstProtocol.WhoOwns }];
    }

    /// <summary>The file was committed and moved so long ago that its first directory has no record of it.</summary>
    [Fact]
    public void A_held_upload_is_kept_if_its_file_has_moved_to_another_directory()
    {
        var (c, capability) = Held();
        var asked = Assert.IsType<FstProtocol.WhoOwns>(
            c.Only<FilesystemEffect.ToDirectory>(new Located(NotKnown(c), new DirectoryId(77), IsKnown: true)).Message
        );
        Assert.Equal((new DirectoryId(77), capability.File), (asked.Directory, asked.Replicas[0].File));
        var again = Asked(c); // No response, so the same directory is queried again.
        Assert.Equal(new DirectoryId(77), again.Directory);
        Assert.IsType<FilesystemEffect.Keep>(Assert.Single(c.Take(Answer(again, FstProtocol.Ownership.Keep))));
    }

    [Fact]
    public void An_upload_stays_held_if_the_index_does_not_respond_or_names_the_same_directory()
    {
        var (c, capability) = Held();
        Assert.Empty(c.Take(new Located(NotKnown(c), null, IsKnown: false)));
        Assert.Empty(c.Take(new Located(NotKnown(c), capability.Directory, IsKnown: true)));
        Assert.Empty(c.Take(new Located(default, null, IsKnown: true)));
        Assert.Equal(capability.Directory, Asked(c).Directory);
        Assert.Single(c.State.Transfers);
    }

    /// <summary>The head crashed after its commit, and a drain moved the replica before the hold ended.</summary>
    [Fact]
    public void A_hold_ends_if_the_replica_has_left_the_filesystem()
    {
        var (c, capability) = Held();
        Assert.Empty(c.Take(new Located(NotKnown(c), capability.Directory, IsKnown: true)));
        var keep = c.Only<FilesystemEffect.Keep>(new Located(NotKnown(c), capability.Directory, IsKnown: true));
        c.Take(new Kept(keep.Transfer, new Refusal(Errno.NoEntry, "deleted")));
        Assert.Empty(c.State.Transfers);
        Assert.Equal(0ul, c.State.Replicas);
    }

    /// <summary>Replies that the directory lacks the file, and returns the id of the resulting index query.</summary>
    private static OpId NotKnown(FilesystemCase c) =>
        c.Only<FilesystemEffect.Locate>(Answer(Asked(c), FstProtocol.Ownership.Unknown)).Asked;

    /// <summary>
    /// The first response was lost. The file may have moved so long ago that the directory has no record of it.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_head_looks_up_the_owning_directory_if_its_retried_commit_is_rejected(bool renamed)
    {
        var c = FilesystemCase.Booted();
        var capability = FilesystemCase.Capability(5);
        var transfer = c.Begin(capability);
        var commit = (FstProtocol.CommitFile)
            c.Only<FilesystemEffect.ToDirectory>(new Finish(transfer, FilesystemCase.Record(capability))).Message;
        c.Now += FilesystemCase.Settings.RetryInterval;
        Assert.Equal(commit, c.Only<FilesystemEffect.ToDirectory>(new RetryTick()).Message);
        var asked = Assert.IsType<FstProtocol.WhoOwns>(
            c.Only<FilesystemEffect.ToDirectory>(
                new FstProtocol.CommitRefused(commit.Op, Errno.Busy, "given up")
            ).Message
        );
        Assert.Empty(c.Take(new FstProtocol.CommitRefused(commit.Op, Errno.Busy, "given up")));
        var doubt = c.Only<FilesystemEffect.Locate>(Answer(asked, FstProtocol.Ownership.Unknown)).Asked;
        if (renamed)
        {
            var elsewhere = Assert.IsType<FstProtocol.WhoOwns>(
                c.Only<FilesystemEffect.ToDirectory>(new Located(doubt, new DirectoryId(77), IsKnown: true)).Message
            );
            Assert.Equal(
                transfer,
                Assert
                    .IsType<FilesystemEffect.Keep>(Assert.Single(c.Take(Answer(elsewhere, FstProtocol.Ownership.Keep))))
                    .Transfer
            );
            Assert.Equal(new Stored(transfer), c.Only<FilesystemEffect.Answer>(new Kept(transfer, null)).Message);
        }
        else
        {
            var effects = c.Take(new Located(doubt, null, IsKnown: true));
            Assert.Equal(new FilesystemEffect.Discard(capability.File, capability.Open), effects[0]);
            Assert.Equal(
                Errno.Busy,
                Assert.IsType<NotStored>(Assert.IsType<FilesystemEffect.Answer>(effects[1]).Message).Refusal.Why
            );
        }
        Assert.Empty(c.State.Transfers);
    }

    [Theory]
    [InlineData(FstProtocol.Ownership.Keep)]
    [InlineData(FstProtocol.Ownership.GivenUp)]
    public void A_copy_whose_retried_attach_is_rejected_fails_but_keeps_data_that_the_file_uses(
        FstProtocol.Ownership verdict
    )
    {
        var c = FilesystemCase.Booted();
        var capability = FilesystemCase.Capability(5, CapabilityOperation.Restore);
        var finish = new Finish(c.Begin(capability), FilesystemCase.Record(capability));
        var attach = (FstProtocol.AttachReplica)c.Only<FilesystemEffect.ToDirectory>(finish).Message;
        c.Now += FilesystemCase.Settings.RetryInterval;
        c.Take(new RetryTick());
        var refused = new FstProtocol.CommitRefused(attach.Op, Errno.Busy, "the file is being written");
        var asked = (FstProtocol.WhoOwns)c.Only<FilesystemEffect.ToDirectory>(refused).Message;
        Assert.True(asked.Replicas[0].IsUpdate);

        var effects = c.Take(Answer(asked, verdict));
        Assert.Equal(verdict == FstProtocol.Ownership.Keep, effects[0] is FilesystemEffect.Keep);
        Assert.IsType<NotStored>(Assert.IsType<FilesystemEffect.Answer>(effects[1]).Message);
    }

    [Fact]
    public void A_head_whose_retried_commit_is_rejected_asks_again_soon_after_ending_the_open()
    {
        var c = FilesystemCase.Booted();
        var capability = FilesystemCase.Capability(5);
        var finish = new Finish(c.Begin(capability), FilesystemCase.Record(capability));
        var commit = (FstProtocol.CommitFile)c.Only<FilesystemEffect.ToDirectory>(finish).Message;
        c.Now += FilesystemCase.Settings.RetryInterval;
        c.Take(new RetryTick());
        var refused = new FstProtocol.CommitRefused(commit.Op, Errno.Busy, "a snapshot was created");
        var asked = (FstProtocol.WhoOwns)c.Only<FilesystemEffect.ToDirectory>(refused).Message;
        c.Take(Answer(asked, FstProtocol.Ownership.Wait));

        c.Now += FilesystemCase.Settings.RetryInterval;
        Assert.IsType<FstProtocol.WhoOwns>(c.Only<FilesystemEffect.ToDirectory>(new RetryTick()).Message);
    }

    [Fact]
    public void A_held_upload_is_kept_and_queried_again_if_its_directory_is_unknown()
    {
        var (c, _) = Held();
        Assert.Empty(c.Take(Answer(Asked(c), FstProtocol.Ownership.Stranger)));
        Asked(c);
        Assert.Single(c.State.Transfers);
    }

    [Fact]
    public void Holding_an_unknown_transfer_discards_its_data_and_fails()
    {
        var c = FilesystemCase.Booted();
        var record = FilesystemCase.Record(FilesystemCase.Capability(5));
        var effects = c.Take(new Hold(new TransferId(77), record));
        Assert.Equal(new FilesystemEffect.Discard(record.File, record.Open), effects[0]);
        Assert.IsType<NotStored>(Assert.IsType<FilesystemEffect.Reply>(effects[1]).Message);
    }
}
