using Eos.Fst;
using Eos.Gateway;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Transfers;

public sealed class SuspectReadTests
{
    [Theory]
    [InlineData(100)]
    [InlineData(1_500_000)]
    public async Task A_stripe_on_a_suspect_disk_is_read_only_if_the_others_do_not_suffice(int length)
    {
        using var files = new StripedFiles("raid6") { Timeout = Eventually.Timeout };
        var bytes = HttpFiles.Bytes(1, 1_500_000);
        var read = WithLastSuspect(await files.StoreAsync(bytes));
        var opens = 0;
        files.Gates[0].Admission = _ =>
        {
            Interlocked.Increment(ref opens);
            return null;
        };

        Assert.Equal(bytes[..length], (await files.ReadAsync(read, 5, 0, length)).Value);
        Assert.Equal(0, opens);

        files.Stop(1, 2);
        Assert.Equal(bytes[..length], (await files.ReadAsync(read, 5, 0, length)).Value);
    }

    [Fact]
    public async Task A_gateway_prefers_its_own_disk_unless_that_is_suspect()
    {
        using var files = new StripedFiles("raid6");
        var read = await files.StoreAsync([1]);
        var keys = new CapabilityKeys(new CapabilityKey(1, [.. new byte[32]]), null);
        var own = files.Gates[0];
        var here = new LocalContents(
            null!,
            null!,
            new(fs => fs == own.Id ? own : null, () => keys, SystemClock.Instance)
        );

        Assert.True(here.Serves(RedirectOf(read), isRead: true));
        Assert.False(here.Serves(RedirectOf(WithLastSuspect(read)), isRead: true));

        GatewayProtocol.Redirect RedirectOf(Capability to) =>
            new(default, "here", 1, to.Path, SignedCapability.Sign(to, keys.Current), to.File, to.Open, 1)
            {
                Locations = to.Locations,
            };
    }

    private static Capability WithLastSuspect(Capability read)
    {
        var last = read.Places[^1] with { IsSuspect = true, LikelyStripe = 0 };
        return read with { Places = [.. read.Places[..^1], last] };
    }
}
