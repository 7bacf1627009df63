using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Mount;
using Eos.Tests.Support;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Http;

/// <summary>Sends the updates of a mount's series to real data ports.</summary>
public sealed class FollowUpTests : IAsyncLifetime
{
    private DataPorts _all = null!;

    private DataPort Head => _all.Ports[0];

    public async Task InitializeAsync() => _all = await DataPorts.StartAsync(2);

    public async Task DisposeAsync() => await _all.DisposeAsync();

    [Fact]
    public async Task A_follow_up_takes_its_time_and_holes_from_the_request_and_reaches_every_replica()
    {
        var first = await OpenAsync(isInSeries: true);
        var next = FollowUp.RedirectAfter(first, (await PatchAsync(first, 3, "a", new(true, "")))!);

        var last = await PatchAsync(next, 0, "O", new(false, "1000-3000") { Modified = new Instant(77) });

        Assert.Null(last);
        Assert.Equal(4ul, next.Size);
        var commit = Head.Gate.Commits.Last();
        Assert.Equal(
            (next.Open, new Instant(77), "1000-3000"),
            (commit.Record.Open, commit.Record.Modified, commit.Unwritten)
        );
        Assert.Null(commit.Next);
        foreach (var port in _all.Ports)
        {
            using var stored = port.Gate.Disk.Open(next.File, next.Open);
            Assert.Equal("Olda"u8.ToArray(), UpdatedReplica.ReadAll(stored));
        }
    }

    [Fact]
    public async Task A_client_gets_no_follow_up_unless_its_capability_allows_one()
    {
        Assert.Null(await PatchAsync(await OpenAsync(isInSeries: false), 3, "a", new(true, "1000-3000")));

        Assert.Equal((null, null), (Head.Gate.Commits.Last().Next, Head.Gate.Commits.Last().Unwritten));
    }

    [Fact]
    public async Task A_follow_up_does_not_bring_back_a_replica_that_was_removed()
    {
        var first = await OpenAsync(isInSeries: true);
        var next = FollowUp.RedirectAfter(first, (await PatchAsync(first, 3, "a", new(true, "")))!);
        Head.Gate.Disk.Delete([first.File]);

        var fault = await Assert.ThrowsAsync<TransferFault>(() => PatchAsync(next, 4, "b", new(true, "")));

        Assert.Equal(Errno.Busy, fault.Why);
        Assert.Empty(Head.Gate.Bad);
    }

    private async Task<string?> PatchAsync(Redirect open, long at, string text, SeriesRequest series)
    {
        using var body = new MemoryStream();
        await UpdateFrames.WriteAsync(body, at, System.Text.Encoding.ASCII.GetBytes(text), default);
        body.Position = 0;
        using var transfer = new Eos.Client.Transfer(_all);
        return (await transfer.PatchAsync(open, body, (ulong)body.Length, series, default)).Handle;
    }

    private async Task<Redirect> OpenAsync(bool isInSeries)
    {
        var upload = await _all.StoreAsync(5, "old"u8.ToArray());
        var update = upload with
        {
            Operation = CapabilityOperation.Write,
            Open = Head.ToWrite(5).Open,
            Updates = upload.Open,
            Generation = 1,
            Modified = new Instant(1),
            IsInSeries = isInSeries,
        };
        return new(default, "127.0.0.1", Head.Port, update.Path, DataPort.Signed(update), update.File, update.Open, 3)
        {
            Locations = update.Locations,
        };
    }
}
