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
    public void A_cached_entry_is_valid_from_the_next_renewal_until_its_directory_changes()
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
    public void A_cached_entry_is_revalidated_within_a_minute_because_credentials_expire()
    {
        var file = See(_nodes.Tick());
        Now += TimeSpan.FromSeconds(50);
        Renew();
        Assert.Null(LifeOf(file));
    }

    [Fact]
    public void A_change_between_the_lookup_and_the_grant_recalls_the_lease()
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
    public void A_new_lease_does_not_cover_entries_cached_under_a_recalled_one()
    {
        var old = SeeLeased();
        _book.NoteChange(Directory, Now);
        Renew();
        var other = See(_nodes.Tick(), "other", 2);
        Renew();
        Assert.Equal((null, Cache), (LifeOf(old), LifeOf(other)));
    }

    [Fact]
    public void Without_recent_updates_from_all_nodes_entries_expire_after_the_cache_time()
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
    public void A_recall_is_resent_if_the_response_that_carried_it_was_lost()
    {
        var file = SeeLeased();
        _book.NoteChange(Directory, Now);
        var renewal = _leases.NextRenewal(1, "");
        _book.Renew(renewal, 0, "", Now, Now);
        _leases.Accept(_book.Renew(renewal, 0, "", Now, Now), Now);
        Assert.Null(LifeOf(file));
    }

    [Fact]
    public void A_mount_that_has_timed_out_loses_its_leases()
    {
        var file = SeeLeased();
        Now += TimeSpan.FromSeconds(31);
        _book.ForgetSilent(Now);
        Renew();
        Assert.Null(LifeOf(file));
    }

    [Fact]
    public async Task A_change_by_the_mount_itself_invalidates_the_cached_entry_immediately()
    {
        var file = SeeLeased();
        var askedBefore = _nodes.Tick();
        await _leases.ChangingAsync(file, Task.CompletedTask);
        See(askedBefore);
        Assert.Null(LifeOf(file));
    }

    [Fact]
    public async Task A_cached_listing_is_invalidated_when_the_mount_changes_one_of_its_files()
    {
        var listed = _leases.Ask(_caller);
        var file = See(listed.AskedAt);
        Renew();
        Assert.Equal(Cache, _leases.LifeOf(_nodes.Top, listed, _caller));

        await _leases.ChangingAsync(file, Task.CompletedTask);
        Assert.Equal((null, null), (_leases.LifeOf(_nodes.Top, listed, _caller), _leases.YouthOf(listed, _caller)));
    }

    [Fact]
    public void Without_a_lease_a_response_ages_from_its_request_and_is_valid_only_for_its_caller()
    {
        var asked = _leases.Ask(_caller);
        Now += Cache / 4;
        Assert.Equal(Cache * 0.75, _leases.YouthOf(asked, _caller));
        Assert.Null(_leases.YouthOf(asked, new EosClient(null!, Claim.Nobody)));
        Now += Cache;
        Assert.Null(_leases.YouthOf(asked, _caller));
    }

    [Fact]
    public void The_number_of_mounts_with_leases_is_limited_per_user()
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
    public void No_lease_covers_a_file_with_hard_links_in_other_directories()
    {
        var file = SeeLeased();
        file.Stored = file.Stored with { IsSpread = true };
        Assert.Null(LifeOf(file));
    }

    [Fact]
    public void A_change_log_reports_that_it_has_dropped_changes()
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
