using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Tests transfers that outlast the client idle timeouts and the lifetime of their capability.</summary>
public sealed class LongTransferTests : IDisposable
{
    private const int Open = 3010,
        Write = 3019,
        Close = 3003;
    private const string ForNew = "01a4 0468";
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_writer_can_pause_for_longer_than_all_timeouts()
    {
        var second = TimeSpan.FromSeconds(1);
        var shortTimeout = DataPort.Settings with { ClientTimeout = second, PeerTimeout = second, MinRate = 240 };
        var root = DataPort.Root with { IdleTimeout = 7 * second }; // The min rate is enforced after 5 s.
        await using var head = await DataPort.StartAsync(_folder.Of("head"), root: root);
        await using var behind = await DataPort.StartAsync(_folder.Of("behind"), shortTimeout, id: 2);
        using var writer = await RootClient.OpenedAsync(head.RootPort);
        Assert.Equal(
            RootAnswer.Ok,
            (await writer.AskAsync(Open, ForNew, DataPort.Url(head.ToWrite(5, behind)))).Status
        );
        await writer.AskAsync(Write, "00000000", "first");

        using var idle = await RootClient.OpenedAsync(head.RootPort);
        Assert.True(await idle.IsClosedAsync());

        await writer.AskAsync(Write, "00000000 0000000000000005", "later");
        Assert.Equal(RootAnswer.Ok, (await writer.AskAsync(Close, "00000000")).Status);
        Assert.Equal(10ul, head.Gate.Committed.Single().Size);
    }

    [Fact]
    public async Task Peers_serve_a_reader_whose_capability_expired_after_the_open()
    {
        using var files = new StripedFiles("raid6");
        var bytes = HttpFiles.Bytes(1, 1_000_000);
        var stored = await files.StoreAsync(bytes);
        var expired = stored with { Grant = stored.Grant with { Expires = Instant.Epoch } };
        var admitted = new Admission(new ChainGrant(expired, DataPort.Signed(expired), 5), files.Gates[0]);

        await using var file = (await files.ServerOf(files.Gates[0]).OpenReadAsync(admitted, false, default)).Value!;
        var part = new byte[100];
        Assert.Equal(100, (await file.ReadAsync(part, 900_000, default)).Value);
        Assert.Equal(bytes[900_000..900_100], part);
    }
}
