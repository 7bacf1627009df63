using System.Net;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;

namespace Eos.Tests.Unit.Http;

/// <summary>Tests how small uploads reach the other locations.</summary>
public sealed class SmallReplicaTests : IAsyncLifetime
{
    private DataPorts _all = null!;

    private DataPort Head => _all.Ports[0];

    public async Task InitializeAsync() => _all = await DataPorts.StartAsync(3);

    public async Task DisposeAsync() => await _all.DisposeAsync();

    [Theory]
    [InlineData(0)]
    [InlineData(4096)]
    [InlineData(64 << 10)]
    [InlineData(1 << 20)] // announced by the client as small
    public async Task All_locations_receive_all_files_and_the_instruction_to_keep_them(int size)
    {
        var files = Enumerable.Range(1, 24).Select(number => Small((ulong)number)).ToList();
        var answers = await Task.WhenAll(files.Select(file => PutAsync(file, size)));

        Assert.All(answers, answer => Assert.Equal(HttpStatusCode.Created, answer.StatusCode));
        await Eventually.True(() => _all.Ports.Skip(1).All(port => port.Gate.Settled.Count == 24), "all are told");
        foreach (var (file, port) in files.SelectMany(_ => Enumerable.Range(0, 3), (file, port) => (file.File, port)))
            Assert.Equal(HttpFiles.Bytes((int)file.Value, size), await File.ReadAllBytesAsync(_all.PathOf(port, file)));
    }

    [Fact]
    public async Task The_order_to_keep_a_small_replica_travels_with_the_next_one()
    {
        var delay = new TaskCompletionSource();
        using var peers = new PeerPort(TimeSpan.FromSeconds(60)) { Keeps = new(() => delay.Task) };
        var (first, second, gate) = (Second(Small(1)), Second(Small(2)), _all.Ports[1].Gate);

        await StoreAsync(first);
        var keeping = peers.SettleAsync(first, Settlement.Keep, default);
        Assert.Empty(gate.Settled);
        await StoreAsync(second);
        Assert.Single(gate.Settled);
        delay.SetResult();
        await keeping;
        Assert.Single(gate.Settled);

        await peers.SettleAsync(second, Settlement.Keep, default);
        Assert.Equal(2, gate.Settled.Count);
        Assert.Empty(gate.Held);

        Task StoreAsync(ChainGrant to) =>
            peers.StoreAsync(to, 1, (body, end) => body.WriteAsync(new byte[1], end).AsTask(), default, default);

        static ChainGrant Second(Capability file) => new(file, DataPort.Signed(file), 1);
    }

    [Fact]
    public async Task An_order_to_keep_needs_the_capability_of_its_replica()
    {
        var good = DataPort.Signed(Small(1));
        string[] orders = ["", "1", $"x {good}", $"2 {good}", $"1 {good[..^2]}", $"1 {good}"];
        foreach (var (index, order) in orders.Index())
        {
            Assert.Empty(_all.Ports[1].Gate.Settled);
            var url = index == 0 ? $"/eos/dev/x?cap={good}" : DataPort.Url(Small(1 + (ulong)index));
            using var body = new ByteArrayContent([1]) { Headers = { { PeerPort.KeepHeader, order } } };
            using var answer = await _all.Ports[1].Client.PutAsync($"{url}&{FstProtocol.ChainQuery}=1", body);
            Assert.Equal(HttpStatusCode.Created, answer.StatusCode);
        }

        Assert.Single(_all.Ports[1].Gate.Settled);
    }

    [Fact]
    public async Task A_location_that_rejects_one_file_is_named_and_only_that_file_is_discarded()
    {
        _all.Ports[2].Gate.Admission = c => c.File.Value == 2 ? new EosException(Errno.NoSpace, "it is full") : null;
        var answers = await Task.WhenAll(PutAsync(Small(1), 10), PutAsync(Small(2), 10), PutAsync(Small(3), 10));

        Assert.Equal([201, 507, 201], answers.Select(answer => (int)answer.StatusCode));
        Assert.Equal(["3"], answers[1].Headers.GetValues(FstProtocol.FailedHeader));
        await Eventually.True(() => !_all.OnDisks.Any(path => path.Contains("/00000002")), "it has left nothing");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4097)]
    [InlineData(64 << 10)]
    [InlineData(300_000)] // announced by the client as small
    public async Task Whole_stripes_are_identical_to_streamed_stripes(int size)
    {
        var bytes = HttpFiles.Bytes(1, size);
        Capability[] files = [Coded(1), Coded(2) with { IsSmall = false }];
        foreach (var file in files)
            Assert.Equal(
                HttpStatusCode.Created,
                (await Head.Client.PutAsync(DataPort.Url(file), new ByteArrayContent(bytes))).StatusCode
            );

        await Eventually.True(() => _all.Ports.Skip(1).All(port => port.Gate.Settled.Count == 2), "all are told");
        foreach (var port in Enumerable.Range(0, 3))
        {
            Assert.Equal(
                await File.ReadAllBytesAsync(_all.PathOf(port, files[1].File)),
                await File.ReadAllBytesAsync(_all.PathOf(port, files[0].File))
            );
            Assert.Equal(port, _all.Ports[port].Gate.Disk.FindRecord(files[0].File)!.Stripe!.Value.Index);
        }
    }

    [Fact]
    public async Task A_small_upload_with_too_few_stripes_fails_and_leaves_no_data()
    {
        _all.Ports[2].Gate.Admission = _ => new EosException(Errno.NoSpace, "it is full");
        using var answer = await PutAsync(Coded(1), 10);

        Assert.Equal(507, (int)answer.StatusCode);
        Assert.Empty(Head.Gate.Committed);
        await Eventually.True(() => !_all.OnDisks.Any(), "it has left nothing");
    }

    private Capability Small(ulong file) => _all.Chain(file) with { IsSmall = true };

    private Capability Coded(ulong file)
    {
        var small = Small(file);
        var layout = LayoutId.CreateCoded(LayoutType.Raid5, 3, 1, ChecksumType.Adler32, 4);
        return small with { Content = small.Content with { Layout = layout } };
    }

    private Task<HttpResponseMessage> PutAsync(Capability file, int size) =>
        Head.Client.PutAsync(DataPort.Url(file), new ByteArrayContent(HttpFiles.Bytes((int)file.File.Value, size)));
}
