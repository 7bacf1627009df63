using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Namespace.QuotaProtocol;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Tests simultaneous uploads below a quota node that has 1000 bytes left for each of two users.</summary>
public sealed class QuotaReservationTests
{
    private const string Top = "/eos/dev/t";
    private const uint Ann = 1001,
        Bob = 1002;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly NamespaceInMemory _eos = new();
    private readonly QuotaReservations _reservations = new();
    private readonly OpSource _ops = OpSource.Fresh();
    private readonly DirectoryId _node;
    private Instant _now = Instant.Epoch;

    public QuotaReservationTests()
    {
        _eos.Must(h => new MakeDirectory(h, Top, false, Modes.Parse("777")));
        _node = new(Assert.IsType<Status>(_eos.Do(h => new Stat(h, Top))).Entry.Id);
        Assert.IsType<Report>(_eos.Do(h => new Administer(h, "space", "quota", ["default", "on"], NoOptions)));
        foreach (var uid in new[] { Ann, Bob })
        {
            var options = NoOptions.Add("u", $"{uid}").Add("v", "1000");
            Assert.IsType<Report>(_eos.Do(h => new Administer(h, "quota", "set", [Top], options)));
        }

        _eos.ClearPathCache();
    }

    [Fact]
    public void Simultaneous_uploads_share_the_remaining_quota()
    {
        var uploads = Enumerable.Range(0, 10).Select(_ => _ops.Next()).ToList();

        Assert.Equal(3, uploads.Count(upload => IsGranted(upload, 300)));
        Assert.Equal(3, uploads.Count(upload => IsGranted(upload, 300)));
        Assert.True(IsGranted(_ops.Next(), 900, Bob));
    }

    [Fact]
    public void An_upload_waits_for_an_abandoned_one_and_keeps_its_turn()
    {
        var waiting = _ops.Next();
        Assert.True(IsGranted(_ops.Next(), 600));

        _now += Interval * 4;
        Assert.False(IsGranted(waiting, 600));

        _now += Interval;
        Assert.False(IsGranted(_ops.Next(), 600));
        Assert.True(IsGranted(waiting, 600));
    }

    [Fact]
    public void An_upload_reserves_only_what_it_adds_to_the_replaced_data()
    {
        Assert.True(IsGranted(_ops.Next(), 600, replaced: new Usage(1, 500, 500, 0, 0)));
        Assert.True(IsGranted(_ops.Next(), 800));
    }

    [Fact]
    public void An_upload_of_unknown_size_is_checked_against_the_quota_that_is_left_at_its_end()
    {
        var stream = Assert.IsType<Redirect>(_eos.Do(h => new OpenWrite(h, $"{Top}/a", null, true, null), Ann));
        var size = Assert.NotNull(stream.QuotaLeft) * 2 / 3;
        Assert.IsType<Done>(CheckEnd());

        var other = Assert.IsType<Redirect>(_eos.Do(h => new OpenWrite(h, $"{Top}/b", size, true, null), Ann));
        _eos.Commit(other, size);

        Assert.Null(other.QuotaLeft);
        Assert.Equal(Errno.QuotaExceeded, Assert.IsType<Refused>(CheckEnd()).Why);

        IFinal CheckEnd() => _eos.Do(h => new OpenWrite(h, $"{Top}/a", null, true, null).AsQuotaCheck(size), Ann);
    }

    private bool IsGranted(OpId upload, ulong volume, uint uid = Ann, Usage replaced = default)
    {
        var state = _eos.State(_node);
        var query = new AskQuota(_node, _ops.Next(), new Owner(uid, uid), volume, 1, replaced)
        {
            Upload = upload,
            Depth = 3,
        };
        var said = _reservations.Reserve(state, query, QuotaRules.AskQuota(state, query), Interval, _now);
        Assert.Empty(said.Refusal);
        return !said.MustWait;
    }
}
