using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Fst.FstProtocol;

namespace Eos.Tests.Unit.Fst;

public class SweepRulesTests
{
    private static readonly FsId Fs = new(1);
    private static readonly Guid Session = new(1, 2, 3, new byte[8]);
    private static readonly SweepSettings Settings = FilesystemCase.Settings.Sweep;
    private static readonly Dictionary<FileId, DirectoryId> Nowhere = [];
    private static readonly HashSet<FileId> NoFiles = [];
    private SweepState _state = SweepState.Empty;
    private Instant _now = new(1_000_000_000_000);

    [Fact]
    public void The_sweep_of_an_empty_mount_finishes_immediately()
    {
        Assert.IsType<SweepEffect.ReadFolder>(Assert.Single(Go((_state, []))));
        var effects = Go(SweepRules.OnFolder(_state, null, NoFiles, Settings));
        Assert.Equal(
            new FilesystemProtocol.SweepCounts(0, 0, 0, 0, 0, 0),
            Assert.IsType<SweepEffect.Tell>(effects[0]).Message.Counts
        );
        Assert.IsType<SweepEffect.Stop>(effects[1]);
    }

    [Fact]
    public void Partial_uploads_are_discarded_at_once_and_other_files_are_queried_per_directory()
    {
        var effects = Found(
            kept: [Record(1, 7), Record(2, 7), Record(3, 8)],
            complete: [Record(4, 7), Record(5, 7)],
            partial: [new Held(new FileId(6), default)],
            strange: ["x"]
        );
        Assert.Single(effects.OfType<SweepEffect.Discard>());
        Assert.Single(effects.OfType<SweepEffect.SetAside>());
        var asked = effects.OfType<SweepEffect.Ask>().Select(e => e.Question).ToArray();
        Assert.Equal(Settings.QuestionsInFlight, asked.Length);
        Assert.All(asked, question => Assert.InRange(question.Replicas.Length, 1, Settings.Batch));
        Assert.Equal(2, asked.Select(question => question.Asked).Distinct().Count());
        Assert.Empty(effects.OfType<SweepEffect.ReadFolder>());
    }

    [Fact]
    public void Two_uncommitted_uploads_of_a_file_are_each_checked_by_open_id()
    {
        var older = Record(1, 7) with { Open = new OpenId(new OpId(Session, 99)) };
        var effects = Found(kept: [], complete: [Record(1, 7), older], partial: [], strange: []);

        var asked = effects.OfType<SweepEffect.Ask>().SelectMany(ask => ask.Question.Replicas);
        Assert.Equal([true, true], asked.Select(held => held.IsUpdate));
    }

    [Fact]
    public void While_deletion_is_paused_unwanted_copies_are_kept_and_queried_again_later()
    {
        var question = Found(kept: [Record(2, 7)], complete: [Record(1, 7)])
            .OfType<SweepEffect.Ask>()
            .Single()
            .Question;
        var answer = new Owned(question.Asked, question.Directory, [Ownership.Unknown, Ownership.Drop])
        {
            IsDeletionPaused = true,
        };

        var effects = Go(SweepRules.OnOwned(_state, answer, Fs, Session, Nowhere));

        Assert.DoesNotContain(effects, effect => effect is SweepEffect.Delete or SweepEffect.Discard);
        Assert.Equal([new FileId(1), new FileId(2)], _state.Later.Select(suspect => suspect.File));
    }

    [Theory]
    [InlineData(Ownership.Unknown)]
    [InlineData(Ownership.Stranger)]
    public void After_a_restore_an_unknown_complete_upload_is_kept_for_salvage(Ownership verdict)
    {
        var question = Found(kept: [], complete: [Record(1, 7)]).OfType<SweepEffect.Ask>().Single().Question;
        var answer = new Owned(question.Asked, question.Directory, [verdict])
        {
            IsDeletionPaused = true,
            IsAfterRestore = true,
        };

        var effects = Go(SweepRules.OnOwned(_state, answer, Fs, Session, Nowhere));

        Assert.Equal(question.Replicas.ToArray(), Assert.Single(effects.OfType<SweepEffect.Keep>()).Opens.ToArray());
        Assert.Empty(_state.Later);
        Assert.Equal(1ul, _state.Counts.Unclaimed);
    }

    [Fact]
    public void Owned_uploads_are_kept_and_unowned_data_is_deleted_through_a_drop_order()
    {
        var question = Found(kept: [Record(2, 7)], complete: [Record(1, 7), Record(3, 7)])
            .OfType<SweepEffect.Ask>()
            .Single()
            .Question;
        Assert.Equal([new FileId(1), new FileId(3), new FileId(2)], question.Replicas.Select(replica => replica.File));
        var effects = Go(
            SweepRules.OnOwned(
                _state,
                new Owned(question.Asked, question.Directory, [Ownership.Keep, Ownership.Drop, Ownership.Drop]),
                Fs,
                Session,
                Nowhere
            )
        );
        Assert.Equal([new FileId(1)], effects.OfType<SweepEffect.Keep>().Single().Opens.Select(held => held.File));
        var order = effects.OfType<SweepEffect.Delete>().Single().Found.Order;
        Assert.Equal((new DirectoryId(7), Fs), (order.Directory, order.Fs));
        Assert.Equal([new FileId(3), new FileId(2)], order.Files.ToArray());
        Assert.Equal(new FilesystemProtocol.SweepCounts(0, 1, 2, 0, 0, 0) { Unsummed = 1 }, _state.Counts);
    }

    [Theory]
    [InlineData(Ownership.GivenUp)]
    [InlineData(Ownership.Drop)]
    [InlineData(Ownership.Unknown)]
    public void An_uncommitted_update_is_discarded_and_its_file_is_kept(Ownership verdict)
    {
        var record = Record(1, 7) with { Update = new ReplicaUpdate(default, 0, []) };
        var question = Found(complete: [record]).OfType<SweepEffect.Ask>().Single().Question;
        Assert.True(Assert.Single(question.Replicas).IsUpdate);
        var effects = Go(
            SweepRules.OnOwned(_state, new Owned(question.Asked, question.Directory, [verdict]), Fs, Session, Nowhere)
        );
        Assert.Equal(record.Open, Assert.Single(effects.OfType<SweepEffect.Discard>().Single().Opens).Open);
        Assert.Empty(effects.OfType<SweepEffect.Delete>());
        Assert.Equal(1ul, _state.Counts.Partial);
    }

    [Fact]
    public void Data_unknown_to_its_directory_is_kept_unless_it_is_an_abandoned_upload()
    {
        var question = Found(kept: [Record(2, 7)], complete: [Record(1, 7), Record(4, 7)])
            .OfType<SweepEffect.Ask>()
            .Single()
            .Question;
        Assert.Equal([new FileId(1), new FileId(4), new FileId(2)], question.Replicas.Select(replica => replica.File));
        var effects = Go(
            SweepRules.OnOwned(
                _state,
                new Owned(
                    question.Asked,
                    question.Directory,
                    [Ownership.Unknown, Ownership.Stranger, Ownership.Unknown]
                ),
                Fs,
                Session,
                Nowhere
            )
        );
        Assert.Equal([new FileId(1)], effects.OfType<SweepEffect.Delete>().Single().Found.Order.Files.ToArray());
        Assert.Empty(effects.OfType<SweepEffect.Keep>());
        Assert.Equal(new FilesystemProtocol.SweepCounts(1, 0, 1, 0, 0, 2) { Unsummed = 1 }, _state.Counts);
    }

    [Fact]
    public void A_moved_file_is_queried_at_its_new_directory()
    {
        var question = Found(kept: [Record(2, 7)], complete: [Record(1, 7), Record(3, 7)])
            .OfType<SweepEffect.Ask>()
            .Single()
            .Question;
        var answer = new Owned(
            question.Asked,
            question.Directory,
            [Ownership.Unknown, Ownership.Unknown, Ownership.Unknown]
        );
        Assert.Equal([new FileId(1), new FileId(3), new FileId(2)], SweepRules.Unsure(_state, answer).ToArray());
        var now = new Dictionary<FileId, DirectoryId> { [new FileId(1)] = new(9), [new FileId(2)] = new(9) };
        var effects = Go(SweepRules.OnOwned(_state, answer, Fs, Session, now));
        Assert.Equal([new FileId(3)], effects.OfType<SweepEffect.Delete>().Single().Found.Order.Files.ToArray());
        var asked = effects.OfType<SweepEffect.Ask>().Select(e => e.Question).ToArray();
        Assert.All(asked, q => Assert.Equal(new DirectoryId(9), q.Directory));
        Assert.Equal([new FileId(1), new FileId(2)], asked.SelectMany(q => q.Replicas).Select(r => r.File).Order());
        var again = Assert.Single(asked);
        var kept = Go(
            SweepRules.OnOwned(
                _state,
                new Owned(again.Asked, again.Directory, [Ownership.Keep, Ownership.Keep]),
                Fs,
                Session,
                Nowhere
            )
        );
        Assert.Equal([new FileId(1)], kept.OfType<SweepEffect.Keep>().Single().Opens.Select(held => held.File));
    }

    [Fact]
    public void A_file_that_the_index_lists_in_a_directory_that_does_not_have_it_is_kept()
    {
        var question = Found(complete: [Record(1, 7)]).OfType<SweepEffect.Ask>().Single().Question;
        var here = new Dictionary<FileId, DirectoryId> { [new FileId(1)] = question.Directory };
        var again = Assert.Single(Unknown(question).OfType<SweepEffect.Ask>()).Question;
        Assert.True(Assert.Single(again.Replicas).IsUpdate);
        Assert.DoesNotContain(Unknown(again), e => e is SweepEffect.Delete or SweepEffect.Discard or SweepEffect.Ask);
        Assert.Equal(1ul, _state.Counts.Unclaimed);

        IEnumerable<SweepEffect> Unknown(WhoOwns asked) =>
            Go(
                SweepRules.OnOwned(
                    _state,
                    new Owned(asked.Asked, asked.Directory, [Ownership.Unknown]),
                    Fs,
                    Session,
                    here
                )
            );
    }

    [Fact]
    public void A_leftover_copy_beside_a_committed_replica_is_checked_by_open_id()
    {
        Go((_state, []));
        var newer = Record(1, 7) with { Open = new OpenId(new OpId(Session, 99)) };
        var folder = new FoundFolder([newer], [Record(1, 7)], [], []);
        var effects = Go(SweepRules.OnFolder(_state, folder, new HashSet<FileId> { newer.File }, Settings));
        Assert.True(Assert.Single(effects.OfType<SweepEffect.Ask>().Single().Question.Replicas).IsUpdate);
    }

    [Fact]
    public void Only_replicas_that_the_index_does_not_list_on_this_filesystem_are_queried()
    {
        Go((_state, []));
        var folder = new FoundFolder([Record(1, 7), Record(2, 7), Record(3, 8)], [Record(4, 7)], [], []);
        var effects = Go(SweepRules.OnFolder(_state, folder, new HashSet<FileId> { new(1), new(3), new(4) }, Settings));
        var question = Assert.Single(effects.OfType<SweepEffect.Ask>()).Question;
        // An uncommitted upload is always queried.
        Assert.Equal([new FileId(4), new FileId(2)], question.Replicas.Select(replica => replica.File));
        Assert.Equal(3ul, _state.Counts.Replicas);
    }

    [Fact]
    public void An_owned_replica_is_kept_without_further_action()
    {
        var question = Found(kept: [Record(2, 7)]).OfType<SweepEffect.Ask>().Single().Question;
        Assert.Empty(
            Go(
                SweepRules.OnOwned(
                    _state,
                    new Owned(question.Asked, question.Directory, [Ownership.Keep]),
                    Fs,
                    Session,
                    Nowhere
                )
            )
        );
        Assert.Equal(1ul, _state.Counts.Replicas);
    }

    [Fact]
    public void An_open_that_may_still_be_committed_is_abandoned_and_queried_again_after_the_sweep()
    {
        var question = Found(complete: [Record(1, 7)]).OfType<SweepEffect.Ask>().Single().Question;
        var abandoned = Go(
                SweepRules.OnOwned(
                    _state,
                    new Owned(question.Asked, question.Directory, [Ownership.Wait]),
                    Fs,
                    Session,
                    Nowhere
                )
            )
            .OfType<SweepEffect.Abandon>()
            .Single()
            .Open;
        Assert.Equal(
            (question.Directory, question.Replicas[0].Open, new FileId(1)),
            (abandoned.Directory, abandoned.Open, abandoned.File)
        );
        var end = Go(SweepRules.OnFolder(_state, null, NoFiles, Settings));
        Assert.IsType<SweepEffect.Tell>(Assert.Single(end));
        _now += TimeSpan.FromSeconds(5);
        var again = Go(SweepRules.OnTick(_state, Fs, _now, Settings)).OfType<SweepEffect.Ask>().Single().Question;
        Assert.NotEqual(question.Asked, again.Asked);
        var last = Go(
            SweepRules.OnOwned(_state, new Owned(again.Asked, again.Directory, [Ownership.Drop]), Fs, Session, Nowhere)
        );
        Assert.Single(last.OfType<SweepEffect.Delete>());
        Assert.Single(last.OfType<SweepEffect.Stop>());
        Assert.Empty(last.OfType<SweepEffect.Tell>());
    }

    [Fact]
    public void An_unanswered_query_is_retried_and_nothing_is_deleted()
    {
        var question = Found(complete: [Record(1, 7)]).OfType<SweepEffect.Ask>().Single().Question;
        Assert.Empty(Go(SweepRules.OnTick(_state, Fs, _now, Settings)).OfType<SweepEffect.Ask>());
        _now += TimeSpan.FromSeconds(5);
        var repeated = Go(SweepRules.OnTick(_state, Fs, _now, Settings)).OfType<SweepEffect.Ask>().Single().Question;
        Assert.Equal(question.Asked, repeated.Asked);
        Assert.Empty(
            Go(SweepRules.OnOwned(_state, new Owned(question.Asked, question.Directory, []), Fs, Session, Nowhere))
                .Where(e => e is SweepEffect.Delete)
        );
        Assert.Empty(
            Go(
                    SweepRules.OnOwned(
                        _state,
                        new Owned(new OpId(Session, 999), question.Directory, [Ownership.Drop]),
                        Fs,
                        Session,
                        Nowhere
                    )
                )
                .Where(e => e is SweepEffect.Delete)
        );
    }

    private ImmutableArray<SweepEffect> Found(
        ReplicaRecord[]? kept = null,
        ReplicaRecord[]? complete = null,
        Held[]? partial = null,
        string[]? strange = null
    )
    {
        Go((_state, []));
        return Go(
            SweepRules.OnFolder(
                _state,
                new FoundFolder(kept ?? [], complete ?? [], partial ?? [], strange ?? []),
                NoFiles,
                Settings
            )
        );
    }

    private ImmutableArray<SweepEffect> Go((SweepState State, ImmutableArray<SweepEffect> Effects) step)
    {
        (_state, var more) = SweepRules.GoOn(step.State, Fs, Session, _now, Settings);
        return step.Effects.AddRange(more);
    }

    private static ReplicaRecord Record(ulong file, ulong directory) =>
        FilesystemCase.Record(FilesystemCase.Capability(file)) with
        {
            Directory = new DirectoryId(directory),
        };
}
