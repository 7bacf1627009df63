using Eos.Tests.Support;

namespace Eos.Tests.Unit.XRootD;

/// <summary>Tests writes whose data arrives on a second, bound connection, as go-hep sends them.</summary>
public sealed class BoundConnectionTests : IDisposable
{
    private const int Close = 3003,
        Open = 3010,
        Write = 3019,
        Bind = 3024;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Write_data_can_arrive_on_the_bound_connection_before_or_after_the_request()
    {
        await using var port = await DataPort.StartAsync(_folder.Path);
        using var first = await RootClient.OpenedAsync(port.RootPort);
        using var second = await BindAsync(port, first);
        var written = port.ToWrite(1);
        var bytes = HttpFiles.Bytes(1, 600_000);
        await first.AskAsync(Open, "01a4 0468", DataPort.Url(written));

        await second.SendAsync(bytes[..100]);
        await first.SendAsync(RootClient.Request(Write, $"00000000 {0:x16} 01", length: 100));
        Assert.Equal(RootAnswer.Ok, (await second.ReadAsync()).Status);
        await first.SendAsync(RootClient.Request(Write, $"00000000 {100:x16} 01", length: bytes.Length - 100));
        await second.SendAsync(bytes[100..]);
        Assert.Equal(RootAnswer.Ok, (await second.ReadAsync()).Status);

        Assert.Equal(RootAnswer.Ok, (await first.AskAsync(Close, "00000000")).Status);
        Assert.Equal(bytes, await port.Client.GetByteArrayAsync(DataPort.Url(port.ToRead(written))));
    }

    private static async Task<RootClient> BindAsync(DataPort port, RootClient first)
    {
        var second = await RootClient.ConnectAsync(port.RootPort);
        await second.SendAsync(Convert.FromHexString("00000000000000000000000000000004000007dc"));
        await second.ReadAsync();
        Assert.Equal([1], (await second.AskAsync(Bind, Convert.ToHexString(first.Id))).Body);
        return second;
    }
}
