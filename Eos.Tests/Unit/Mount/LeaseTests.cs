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
    private readonly MountLeaseTable _book = new();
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
        var file = CacheFile(_nodes.Tick());
        Assert.Null(RemainingTtl(file));

        Now += TimeSpan.FromSeconds(40);
        _book.NoteChange(Directory + 1, Now);
        Renew();
        Assert.Equal(Cache, RemainingTtl(file));
        Assert.Null(_leases.TtlOf(file, new EosClient(null!, Claim.Nobody)));

        _book.NoteChange(Directory, Now);
        Renew();
        Assert.Null(RemainingTtl(file));
    }

    [Fact]
    public void A_cached_entry_is_revalidated_within_a_minute_because_credentials_expire()
    {
        var file = CacheFile(_nodes.Tick());
        Now += TimeSpan.FromSeconds(50);
        Renew();
        Assert.Null(RemainingTtl(file));
    }

    [Fact]
    public void A_change_between_the_lookup_and_the_grant_recalls_the_lease()
    {
        var askedAt = _nodes.Tick();
        _book.NoteChange(Directory, Now);
        Renew();
        var file = CacheFile(askedAt);
        Renew();
        Assert.Null(RemainingTtl(file));

        CacheFile(_nodes.Tick());
        Renew();
        Assert.NotNull(RemainingTtl(file));
    }

    [Fact]
    public void A_new_lease_does_not_cover_entries_cached_under_a_recalled_one()
    {
        var old = CacheLeasedFile();
        _book.NoteChange(Directory, Now);
        Renew();
        var other = CacheFile(_nodes.Tick(), "other", 2);
        Renew();
        Assert.Equal((null, Cache), (RemainingTtl(old), RemainingTtl(other)));
    }

    [Fact]
    public void Without_recent_updates_from_all_nodes_entries_expire_after_the_cache_time()
    {
        var file = CacheLeasedFile();
        Now += Cache / 4;
        Assert.Equal(Cache * 0.75, RemainingTtl(file));
        Now += Cache;
        Assert.Null(RemainingTtl(file));
        Renew(lag: Cache);
        Assert.Null(RemainingTtl(file));
        Renew();
        Assert.Equal(Cache, RemainingTtl(file));
    }

    [Fact]
    public void A_recall_is_resent_if_the_response_that_carried_it_was_lost()
    {
        var file = CacheLeasedFile();
        _book.NoteChange(Directory, Now);
        var renewal = _leases.NextRenewal(1, "");
        _book.Renew(renewal, 0, "", Now, Now);
        _leases.Accept(_book.Renew(renewal, 0, "", Now, Now), Now);
        Assert.Null(RemainingTtl(file));
    }

    [Fact]
    public void A_mount_that_has_timed_out_loses_its_leases()
    {
        var file = CacheLeasedFile();
        Now += TimeSpan.FromSeconds(31);
        _book.RemoveIdleMounts(Now);
        Renew();
        Assert.Null(RemainingTtl(file));
    }

    [Fact]
    public async Task A_change_by_the_mount_itself_invalidates_the_cached_entry_immediately()
    {
        var file = CacheLeasedFile();
        var askedBefore = _nodes.Tick();
        await _leases.TrackChangeAsync(file, Task.CompletedTask);
        CacheFile(askedBefore);
        Assert.Null(RemainingTtl(file));
    }

    [Fact]
    public async Task A_cached_listing_is_invalidated_when_the_mount_changes_one_of_its_files()
    {
        var listed = _leases.Stamp(_caller);
        var file = CacheFile(listed.Tick);
        Renew();
        Assert.Equal(Cache, _leases.TtlOf(_nodes.Root, listed, _caller));

        await _leases.TrackChangeAsync(file, Task.CompletedTask);
        Assert.Equal(
            (null, null),
            (_leases.TtlOf(_nodes.Root, listed, _caller), _leases.UnleasedTtlOf(listed, _caller))
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_cached_listing_or_entry_ends_with_a_recall_of_the_configuration(bool isListing)
    {
        _leases.HasOpenState = true;
        var asked = _leases.Stamp(_caller);
        if (isListing)
            _leases.AcquirePath(_nodes.Root, asked, isUrgent: false);
        else
            CacheFile(asked.Tick);
        Renew();
        Assert.Equal(Cache, _leases.TtlOf(_nodes.Root, asked, _caller));

        _book.NoteChange(Api.LeaseProtocol.Configuration, Now);
        Renew();

        Assert.Null(_leases.TtlOf(_nodes.Root, asked, _caller));
    }

    [Fact]
    public void Without_a_lease_a_response_ages_from_its_request_and_is_valid_only_for_its_caller()
    {
        var asked = _leases.Stamp(_caller);
        Now += Cache / 4;
        Assert.Equal(Cache * 0.75, _leases.UnleasedTtlOf(asked, _caller));
        Assert.Null(_leases.UnleasedTtlOf(asked, new EosClient(null!, Claim.Nobody)));
        Now += Cache;
        Assert.Null(_leases.UnleasedTtlOf(asked, _caller));
    }

    [Fact]
    public void The_number_of_mounts_with_leases_is_limited_per_user()
    {
        for (ulong mount = 0; mount < MountLeaseTable.MaxMountsPerUser; mount++)
            Assert.True(IsAdmitted(mount, uid: 5));
        Assert.False(IsAdmitted(ulong.MaxValue, uid: 5));
        Assert.True(IsAdmitted(ulong.MaxValue, uid: 6));

        Now += TimeSpan.FromSeconds(31);
        _book.RemoveIdleMounts(Now);
        Assert.True(IsAdmitted(ulong.MaxValue, uid: 5));

        bool IsAdmitted(ulong mount, uint uid) =>
            _book.Renew(_leases.NextRenewal(mount, ""), uid, "", Now, Now).Epoch != 0;
    }

    [Fact]
    public void No_lease_covers_a_hard_link_whose_home_an_older_node_does_not_report()
    {
        var file = CacheLeasedFile();
        file.Stored = file.Stored with { IsSpread = true };
        Assert.Null(RemainingTtl(file));
    }

    [Fact]
    public void A_cached_hard_link_is_valid_until_its_home_changes()
    {
        var asked = _leases.Stamp(_caller);
        var entry = EntryOf(EntryKind.File, 1) with { IsSpread = true, Home = Directory + 1 };
        var file = _nodes.Add(_nodes.Root, "f", entry, asked.Tick);
        _leases.RecordLookup(file, asked);
        Renew();
        Assert.Equal(Cache, RemainingTtl(file));

        _book.NoteChange(entry.Home, Now);
        Renew();
        Assert.Null(RemainingTtl(file));
    }

    [Theory]
    [InlineData(1u, false)]
    [InlineData(2u, false)]
    [InlineData(3u, true)]
    public void A_cached_entry_ends_only_with_the_rights_of_its_role_or_of_the_user_who_mounted(uint uid, bool isKept)
    {
        (_leases.HasOpenState, _leases.Rights) = (true, [Api.RightsLeases.Everybody, Api.RightsLeases.OfUser(1)]);
        var role = new EosClient(null!, Claim.Nobody with { RoleUid = 2, RoleGid = 2 });
        var asked = _leases.Stamp(role);
        _leases.Acquire(_nodes.Root, asked);
        Renew();

        _book.NoteChange(Api.LeaseProtocol.Configuration, Now);
        _book.NoteChange(Api.RightsLeases.OfUser(uid), Now);
        Renew();

        Assert.Equal(isKept, _leases.TtlOf(_nodes.Root, asked, role) is not null);
    }

    [Fact]
    public void A_change_log_reports_that_it_has_dropped_changes()
    {
        var log = new ChangeLog();
        for (var i = 0; i <= ChangeLog.Capacity; i++)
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
            Home = 0,
        };

    private TimeSpan? RemainingTtl(Node node) => _leases.TtlOf(node, _caller);

    private Node CacheLeasedFile()
    {
        var file = CacheFile(_nodes.Tick());
        Renew();
        Assert.NotNull(RemainingTtl(file));
        return file;
    }

    private Node CacheFile(long askedAt, string name = "f", ulong id = 1)
    {
        var node = _nodes.Add(_nodes.Root, name, EntryOf(EntryKind.File, id), askedAt);
        _leases.RecordLookup(node, new RequestStamp(_caller, askedAt, Now));
        return node;
    }

    private void Renew(TimeSpan lag = default) =>
        _leases.Accept(_book.Renew(_leases.NextRenewal(1, ""), 0, "", Now, Now - lag), Now);
}
