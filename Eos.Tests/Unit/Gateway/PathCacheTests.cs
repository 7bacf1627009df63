using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.NamespaceInMemory;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests which lookups the gateway's path cache avoids, and that it hides no change beyond its TTL.</summary>
public class PathCacheTests
{
    private readonly NamespaceInMemory _eos = new();

    public PathCacheTests()
    {
        foreach (var name in new[] { "a", "b" })
        {
            _eos.Must(h => new MakeDirectory(h, $"/eos/dev/{name}", false, null));
            _eos.Put($"/eos/dev/{name}/f");
        }
        _eos.ClearPathCache();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_late_reply_does_not_bring_back_the_name_of_a_moved_directory(bool isLeased)
    {
        var cache = _eos.Gateway;
        var grant = isLeased ? new NameGrant(1, CacheTime) : null;
        var parent = (DirectoryRecord)Samples.Of(typeof(DirectoryRecord), new Random(1));
        var child = (ChildEntry)Samples.Of(typeof(ChildEntry), new Random(1));
        var now = _eos.Now;
        var ticket = cache.Leases.TakeTicket();
        cache.Remember(parent, now);
        cache.Remember(child, cache.Leases.Accept(parent.Id, child.Name, ticket, grant), now);
        Assert.NotNull(cache.Last(parent.Id, child.Name, now));

        cache.Recall(NameMoved.Recalling(parent.Id, ["other", child.Name]));
        Assert.Null(cache.Last(parent.Id, child.Name, now));
        cache.Remember(child, cache.Leases.Accept(parent.Id, child.Name, ticket, grant), now);
        Assert.Null(cache.Last(parent.Id, child.Name, now));

        cache.Remember(child, cache.Leases.Accept(parent.Id, child.Name, cache.Leases.TakeTicket(), grant), now);
        Assert.NotNull(cache.Last(parent.Id, child.Name, now));
    }

    [Fact]
    public void One_response_from_an_unchanged_directory_renews_all_its_cached_names()
    {
        _eos.Now += CacheTime;
        RoundTripsForStat("a/f");
        Assert.Equal(2, RoundTripsForStat("b/f"));

        _eos.Now += CacheTime;
        Assert.Equal(4, RoundTripsForStat("a/f"));
        Assert.Equal(1, RoundTripsForStat("b/f"));
    }

    /// <param name="isSettled">
    /// If false, the clock has not advanced since the last change, so ctime stays the same.
    /// </param>
    [Theory]
    [InlineData("c", true)]
    [InlineData("a/c", true)]
    [InlineData("c", false)]
    public void Without_leases_a_moved_directory_is_not_found_at_its_old_path_after_the_TTL(string to, bool isSettled)
    {
        _eos.Gateways.GrantLeases = false;
        if (isSettled)
            _eos.Now += CacheTime;
        RoundTripsForStat("b/f");
        _eos.AtAnotherGateway(() => _eos.Must(h => new Rename(h, "/eos/dev/b", "/eos/dev/" + to, false)));

        _eos.Now += CacheTime;
        RoundTripsForStat("a/f");
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => new Stat(h, "/eos/dev/b/f")));
    }

    [Fact]
    public void Shortly_before_the_TTL_ends_one_request_refreshes_the_entry_while_others_use_it()
    {
        var root = _eos.State(DirectoryId.Root);
        var cache = new PathCache(CacheTime, CacheTime, 16);
        cache.Remember(root.Self!, _eos.Now);
        cache.Remember(DirectoryId.Root, (ChildEntry)root.Entries.Find("eos")!, _eos.Now);

        double[] ages = [0.7, 0.8, 0.8, 0.9, 1];
        var found = ages.Select(age => cache.Find(DirectoryId.Root, "eos", _eos.Now + CacheTime * age) is not null);
        Assert.Equal([true, false, true, true, false], found.ToList());
    }

    [Fact]
    public void Ample_quota_lasts_a_second_and_only_for_the_same_query()
    {
        var cache = new PathCache(TimeSpan.FromMinutes(1), CacheTime, 16);
        var (node, owner, now) = (DirectoryId.Root, new Api.Owner(7, 7), _eos.Now);
        cache.Remember(_eos.State(node).Self!, now);

        cache.RememberAmpleQuota(node, owner, allowsUnlimited: true, now);

        Assert.True(cache.HasAmpleQuota(node, owner, allowsUnlimited: true, now + TimeSpan.FromSeconds(0.9)));
        Assert.False(cache.HasAmpleQuota(node, owner, allowsUnlimited: true, now + TimeSpan.FromSeconds(1)));
        Assert.False(cache.HasAmpleQuota(node, owner, allowsUnlimited: false, now));
        Assert.False(cache.HasAmpleQuota(node, new(8, 7), allowsUnlimited: true, now));
    }

    [Fact]
    public void Renaming_a_file_takes_three_round_trips_and_does_not_overwrite_the_target()
    {
        _eos.Put("/eos/dev/a/taken");
        RoundTripsForStat("a/f");
        var before = _eos.Rounds;
        _eos.Must(h => new Rename(h, "/eos/dev/a/f", "/eos/dev/a/g", false));
        Assert.Equal(3, _eos.Rounds - before);

        Assert.Equal(Errno.Exists, _eos.Refusal(h => new Rename(h, "/eos/dev/a/g", "/eos/dev/a/taken", false)));
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => new Rename(h, "/eos/dev/a/g", "/eos/dev/a/h/", false)));
        Assert.Equal(["g", "taken"], _eos.Ls("/eos/dev/a"));
    }

    private int RoundTripsForStat(string path)
    {
        var before = _eos.Rounds;
        Assert.IsType<Status>(_eos.Do(h => new Stat(h, "/eos/dev/" + path)));
        return _eos.Rounds - before;
    }
}
