using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Tests which failures make the next attempt of an update go on without a filesystem.</summary>
public sealed class UpdateFaultsTests
{
    private static readonly FsId Sick = new(1);
    private static readonly Instant Start = Instant.Epoch;
    private static readonly Instant Later = Start + UpdateFaults.MaxOutage;

    private readonly UpdateFaults _faults = new();

    [Theory]
    [InlineData(Errno.InputOutput)]
    [InlineData(Errno.NoSpace)]
    [InlineData(Errno.ReadOnly)]
    [InlineData(Errno.NoDevice)]
    public void A_disk_is_avoided_after_its_first_error(Errno why)
    {
        Assert.True(_faults.Add(Sick, why, Start));
        Assert.Equal(Sick, Assert.Single(_faults.Avoided));

        // A gateway that ignores the list must not cause endless retries.
        Assert.False(_faults.Add(Sick, why, Start));
    }

    [Theory]
    [InlineData(Errno.Busy)]
    [InlineData(Errno.Stale)]
    [InlineData(Errno.QuotaExceeded)]
    [InlineData(Errno.FileTooLarge)]
    [InlineData(Errno.AccessDenied)]
    [InlineData(Errno.NoEntry)]
    public void Conflicts_and_limits_never_cost_a_copy(Errno why)
    {
        Assert.False(_faults.Add(Sick, why, Start));
        Assert.False(_faults.Add(Sick, why, Later));
        Assert.Empty(_faults.Avoided);
    }

    [Theory]
    [InlineData(Errno.Communication)]
    [InlineData(Errno.TimedOut)]
    [InlineData(Errno.TryAgain)]
    public void A_server_is_avoided_only_if_its_outage_lasts(Errno why)
    {
        Assert.False(_faults.Add(Sick, why, Start));
        Assert.False(_faults.Add(Sick, why, Start));
        Assert.False(_faults.Add(new FsId(2), why, Later));

        Assert.True(_faults.Add(Sick, why, Later));
        Assert.Equal(Sick, Assert.Single(_faults.Avoided));
    }

    [Fact]
    public async Task A_frozen_server_fails_the_update_and_is_avoided_at_once()
    {
        using var files = new StripedFiles("replica");
        var file = await files.StoreAsync([1, 2, 3]);
        file = file with { Places = [file.Places[0], file.Places[1]] };
        files.Peers.Silent.Add(file.Places[1].Fs);
        files.Peers.Patience = TimeSpan.FromMilliseconds(50);
        await using var update = await files.OpenUpdateAsync(file);
        Assert.Null(await update.WriteAsync(3, new(new byte[1]), default));

        var refusal = (await update.CloseAsync(default)).Refusal!;

        Assert.Equal(file.Places[1].Fs, refusal.Failed);
        Assert.True(_faults.Add(file.Places[1].Fs, refusal.Why, Start));
    }

    [Fact]
    public void A_disk_that_none_can_replace_is_tried_again_and_its_next_error_says_so()
    {
        var refusal = OpenUpdate.WithoutTakeover(new(Errno.TryAgain, "/f: too few disks")).ToException();
        _faults.Add(Sick, Errno.NoSpace, Start);
        Assert.False(_faults.StopAvoidingAfter(new EosException(Errno.Busy, "replacements are being created")));
        Assert.Equal("", _faults.Explanation);

        Assert.True(_faults.StopAvoidingAfter(refusal));

        Assert.Empty(_faults.Avoided);
        Assert.False(_faults.StopAvoidingAfter(refusal));
        Assert.False(_faults.Add(Sick, Errno.NoSpace, Start));
        Assert.Contains(OpenUpdate.NoTakeover, _faults.Explanation);
    }
}
