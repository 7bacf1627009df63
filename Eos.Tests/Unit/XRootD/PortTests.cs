using Eos.Host.XRootD;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.XRootD;

/// <summary>Tests port selection and connection limits of the <c>root://</c> listeners.</summary>
public sealed class PortTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_configured_port_that_is_in_use_causes_an_error_that_names_the_setting()
    {
        await using var first = await DataPort.StartAsync(_folder.Of("first"));
        var refused = await Assert.ThrowsAsync<EosException>(() =>
            DataPort.StartAsync(_folder.Of("second"), root: DataPort.Root with { FstPort = first.RootPort })
        );
        Assert.Equal(Errno.Busy, refused.Why);
        Assert.Contains(
            $"port {first.RootPort} is in use by another process (eos.root.fst-port)",
            refused.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_client_that_does_not_read_is_disconnected_and_frees_its_connection_slot()
    {
        const int open = 3010,
            read = 3013;
        var shortTimeout = DataPort.Settings with { ClientTimeout = TimeSpan.FromSeconds(4) };
        await using var port = await DataPort.StartAsync(
            _folder.Path,
            shortTimeout,
            root: DataPort.Root with
            {
                MaxConnections = 1,
            }
        );
        var stored = await port.StoreAsync(1, new byte[4 << 20]);
        using var stalled = await RootClient.OpenedAsync(port.RootPort);
        await Assert.ThrowsAnyAsync<IOException>(() => RootClient.OpenedAsync(port.RootPort));

        await stalled.AskAsync(open, "0000 0450", DataPort.Url(stored));
        for (var i = 0; i < 40; i++)
            await stalled.SendAsync(RootClient.Request(read, "00000000 0000000000000000 00400000"));
        using var next = await Eventually.Is(() => RootClient.OpenedAsync(port.RootPort), _ => true, "there is room");
        Assert.Empty(port.Gate.Running);
    }

    [Fact]
    public async Task Nodes_with_default_port_settings_can_run_on_the_same_host()
    {
        var defaults = RootSettings.From(new Settings(Settings.Reference, "eos.root"));
        await using var first = await DataPort.StartAsync(_folder.Of("first"), root: defaults);
        await using var second = await DataPort.StartAsync(_folder.Of("second"), root: defaults);
        Assert.NotEqual(first.RootPort, second.RootPort);
        (await RootClient.OpenedAsync(first.RootPort)).Dispose();
        (await RootClient.OpenedAsync(second.RootPort)).Dispose();
    }
}
