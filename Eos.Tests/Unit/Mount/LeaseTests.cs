using Eos.Client;
using Eos.Kernel;
using Eos.Mount;
using Eos.Mounts;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Mount;

/// <summary>Tests a mount's leases together with its node's lease table, message by message.</summary>
public sealed class LeaseTests : IClock
{
    private const ulong Directory = 7;

    private static readonly TimeSpan Cache = TimeSpan.FromSeconds(1);

    private readonly EosClient _caller = new(null!, Claim.Nobody);
    private readonly LeaseBook _book = new();
    private readonly NodeTable _nodes = new(new Status(default, "/eos", EntryOf(EntryKind.Directory, Directory)));
    private readonly Leases _leases;

    public LeaseTests()
    {
        _leases = new Leases(_nodes, Cache, this);
        Renew();
    }

    public Instant Now { get; private set; } = new(1);

    [Fact]
    public void What_was_seen_is_believed_from_the_next_renewal_until_its_directory_changes()
    {
        var file = See(_nodes.Tick());
        Assert.Null(LifeOf(file));

        Now += TimeSpan.FromSeconds(40);
        _book.NoteChange(Directory + 1, Now);
        Renew();
        Assert.Equal(Cache, LifeOf(file));
        Assert.Null(_leases.LifeOf(file, new EosClient(null!, Claim.Nobody)));

        _book.NoteChange(Directory, Now);
        Renew();
        Assert.Null(LifeOf(file));
    }

    [Fact]
    public void What_was_seen_is_asked_for_again_within_a_minute_because_credentials_end()
    {
        var file = See(_nodes.Tick());
        Now += TimeSpan.FromSeconds(50);
        Renew();
        Assert.Null(LifeOf(file));
    }

    [Fact]
    public void A_change_between_the_question_and_the_lease_recalls_it()
    {
        var askedAt = _nodes.Tick();
        _book.NoteChange(Directory, Now);
        Renew();
        var file = See(askedAt);
        Renew();
        Assert.Null(LifeOf(file));

        See(_nodes.Tick());
        Renew();
        Assert.NotNull(LifeOf(file));
    }

    [Fact]
    public void A_new_lease_does_not_cover_what_was_seen_under_a_recalled_one()
    {
        var old = SeeLeased();
        _book.NoteChange(Directory, Now);
        Renew();
        var other = See(_nodes.Tick(), "other", 2);
        Renew();
        Assert.Equal((null, Cache), (LifeOf(old), LifeOf(other)));
    }

    [Fact]
    public void Without_news_of_all_nodes_nothing_is_believed_longer_than_the_cache_says()
    {
        var file = SeeLeased();
        Now += Cache / 4;
        Assert.Equal(Cache * 0.75, LifeOf(file));
        Now += Cache;
        Assert.Null(LifeOf(file));
        Renew(lag: Cache);
        Assert.Null(LifeOf(file));
        Renew();
        Assert.Equal(Cache, LifeOf(file));
    }

    [Fact]
    public void A_recall_whose_answer_was_lost_is_told_again()
    {
        var file = SeeLeased();
        _book.NoteChange(Directory, Now);
        var renewal = _leases.NextRenewal(1, "");
        _book.Renew(renewal, 0, "", Now, Now);
        _leases.Accept(_book.Renew(renewal, 0, "", Now, Now), Now);
        Assert.Null(LifeOf(file));
    }

    [Fact]
    public void A_mount_that_was_forgotten_has_no_leases()
    {
        var file = SeeLeased();
        Now += TimeSpan.FromSeconds(31);
        _book.ForgetSilent(Now);
        Renew();
        Assert.Null(LifeOf(file));
    }

    [Fact]
    public async Task A_change_by_the_mount_itself_counts_at_once()
    {
        var file = SeeLeased();
        var askedBefore = _nodes.Tick();
        await _leases.ChangingAsync(file, Task.CompletedTask);
        See(askedBefore);
        Assert.Null(LifeOf(file));
    }

    [Fact]
    public async Task A_listing_ends_with_a_change_of_one_of_its_files_by_the_mount_itself()
    {
        var listed = _leases.Ask(_caller);
        var file = See(listed.AskedAt);
        Renew();
        Assert.Equal(Cache, _leases.LifeOf(_nodes.Top, listed, _caller));

        await _leases.ChangingAsync(file, Task.CompletedTask);
        Assert.Equal((null, null), (_leases.LifeOf(_nodes.Top, listed, _caller), _leases.YouthOf(listed, _caller)));
    }

    [Fact]
    public void Without_a_lease_an_answer_counts_from_its_question_and_for_its_caller()
    {
        var asked = _leases.Ask(_caller);
        Now += Cache / 4;
        Assert.Equal(Cache * 0.75, _leases.YouthOf(asked, _caller));
        Assert.Null(_leases.YouthOf(asked, new EosClient(null!, Claim.Nobody)));
        Now += Cache;
        Assert.Null(_leases.YouthOf(asked, _caller));
    }

    [Fact]
    public void One_user_does_not_take_the_room_of_all()
    {
        for (ulong mount = 0; mount < LeaseBook.MaxMountsPerUser; mount++)
            Assert.True(IsAdmitted(mount, uid: 5));
        Assert.False(IsAdmitted(ulong.MaxValue, uid: 5));
        Assert.True(IsAdmitted(ulong.MaxValue, uid: 6));

        Now += TimeSpan.FromSeconds(31);
        _book.ForgetSilent(Now);
        Assert.True(IsAdmitted(ulong.MaxValue, uid: 5));

        bool IsAdmitted(ulong mount, uint uid) =>
            _book.Renew(_leases.NextRenewal(mount, ""), uid, "", Now, Now).Epoch != 0;
    }

    [Fact]
    public void No_lease_covers_a_file_that_has_names_in_other_directories()
    {
        var file = SeeLeased();
        file.Stored = file.Stored with { IsSpread = true };
        Assert.Null(LifeOf(file));
    }

    [Fact]
    public void A_log_that_has_lost_changes_says_so()
    {
        var log = new ChangeLog();
        for (var i = 0; i <= ChangeLog.Room; i++)
            log.Add(new DirectoryId(Directory));
        Assert.Null(log.After(0).Directories);
        Assert.Equal(Directory, Assert.Single(log.After(1).Directories!.Value));
    }

    private static Entry EntryOf(EntryKind kind, ulong id) =>
        (Entry)Samples.Of(typeof(Entry), new Random(1)) with
        {
            Kind = kind,
            Id = id,
            Origin = default,
            OtherLinks = 0,
            IsSpread = false,
        };

    private TimeSpan? LifeOf(Node node) => _leases.LifeOf(node, _caller);

    private Node SeeLeased()
    {
        var file = See(_nodes.Tick());
        Renew();
        Assert.NotNull(LifeOf(file));
        return file;
    }

    private Node See(long askedAt, string name = "f", ulong id = 1)
    {
        var node = _nodes.Add(_nodes.Top, name, EntryOf(EntryKind.File, id), askedAt);
        _leases.Note(node, new Question(_caller, askedAt, Now));
        return node;
    }

    private void Renew(TimeSpan lag = default) =>
        _leases.Accept(_book.Renew(_leases.NextRenewal(1, ""), 0, "", Now, Now - lag), Now);
}
