using Eos.Tests.Support;

namespace Eos.Tests.Unit.XRootD;

/// <remarks>This part tests uploads that are interrupted by the client or by a server.</remarks>
public sealed partial class DataTests
{
    [Fact]
    public async Task A_reconnecting_client_resumes_its_upload()
    {
        var bytes = HttpFiles.Bytes(6, 300_000);
        var written = _port.ToWrite(6);
        await OpenAsync(ForNew, written);
        await WritePagesAsync(0, bytes[..100_000]);
        await WritePagesAsync(100_000, bytes[100_000..200_000]);

        using var again = await RootClient.OpenedAsync(_port.RootPort);
        Assert.Equal(RootAnswer.Ok, (await again.AskAsync(EndSession, Convert.ToHexString(_client.Id))).Status);
        Assert.True(await _client.IsClosedAsync());
        Assert.Equal(4, (await again.AskAsync(Open, Again, PathOf(written))).Body.Length);
        // Resend the second chunk, as if its response was lost.
        Assert.Equal(
            RootAnswer.StatusOf,
            (await again.AskAsync(PageWrite, At(0, 100_000), Packed(100_000, bytes[100_000..]))).Status
        );
        Assert.Equal(RootAnswer.Ok, (await again.AskAsync(Close, "00000000")).Status);
        Assert.Equal(bytes, await _port.Client.GetByteArrayAsync(DataPort.Url(_port.ToRead(written))));
    }

    /// <summary>A client reports success if its connection breaks after the last write but before the close.</summary>
    [Fact]
    public async Task A_file_of_announced_size_is_committed_before_its_last_write_is_acknowledged()
    {
        var written = _port.ToWrite(15);
        await _client.AskAsync(Open, ForNew, PathOf(written) + "&oss.asize=10");
        Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Write, At(0, 5), "bytes")).Status);
        Assert.Empty(_port.Gate.Committed);
        Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Write, At(0, 0), "some ")).Status);
        Assert.Single(_port.Gate.Committed);

        // Reconnect and resend, as if the response was lost.
        using var again = await RootClient.OpenedAsync(_port.RootPort);
        await again.AskAsync(EndSession, Convert.ToHexString(_client.Id));
        await again.AskAsync(Open, Again, PathOf(written) + "&oss.asize=10");
        Assert.Equal(RootAnswer.Ok, (await again.AskAsync(Write, At(0, 0), "some ")).Status);
        Assert.Equal(
            "received more than the announced 10 bytes",
            (await again.AskAsync(Write, At(0, 10), "x")).Message
        );
        Assert.Equal(RootAnswer.Ok, (await again.AskAsync(Close, "00000000")).Status);
        Assert.Single(_port.Gate.Committed);
        Assert.Equal("some bytes", await _port.Client.GetStringAsync(DataPort.Url(_port.ToRead(written))));
    }

    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    public async Task A_write_beyond_a_committed_upload_is_not_acknowledged(int offset)
    {
        await _client.AskAsync(Open, ForNew, PathOf(_port.ToWrite(15)) + "&oss.asize=5");
        Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Write, At(0, 0), "bytes")).Status);
        Assert.Equal(
            "received more than the announced 5 bytes",
            (await _client.AskAsync(Write, At(0, offset), "more")).Message
        );
    }

    [Fact]
    public async Task After_a_rejected_rewrite_an_upload_fails_its_sync_and_its_close()
    {
        await OpenAsync(ForNew, _port.ToWrite(15));
        Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Write, At(0, 0), "bytes")).Status);
        Assert.Equal(RootAnswer.Error, (await _client.AskAsync(Write, At(0, 1), "x")).Status);
        Assert.Equal(RootAnswer.Error, (await _client.AskAsync(Sync, "00000000")).Status);
        Assert.Equal(RootAnswer.Error, (await _client.AskAsync(Close, "00000000")).Status);
        Assert.Empty(_port.Gate.Committed);
    }

    [Fact]
    public async Task An_upload_that_received_none_of_its_announced_bytes_is_not_stored_as_empty()
    {
        await _client.AskAsync(Open, Again, PathOf(_port.ToWrite(16)) + "&oss.asize=10");
        Assert.Equal(
            "none of the 10 announced bytes were received",
            (await _client.AskAsync(Close, "00000000")).Message
        );
        Assert.Empty(_port.Gate.Committed);
    }

    [Fact]
    public async Task An_upload_with_a_rejected_write_is_not_stored()
    {
        await OpenAsync(ForNew, _port.ToWrite(18, max: 5));
        Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Write, At(0, 0), "some ")).Status);
        Assert.Equal(RootAnswer.Error, (await _client.AskAsync(Write, At(0, 5), "bytes")).Status);
        Assert.Equal("the file exceeds the max size of 5 bytes", (await _client.AskAsync(Close, "00000000")).Message);
        Assert.Empty(_port.Gate.Committed);
    }

    /// <summary>XRootD clients abort the copy on any error, so the server sends a redirect instead.</summary>
    [Fact]
    public async Task A_client_is_redirected_to_restart_its_upload_when_a_downstream_server_is_lost()
    {
        await using var behind = await DataPort.StartAsync(_folder.Of("behind"), id: 2);
        var path = PathOf(_port.ToWrite(19, behind)) + "&oss.asize=5&mgm.at=10.0.0.1:1094&mgm.for=8&mgm.refused=7";
        await _client.AskAsync(Open, ForNew, path);
        behind.Gate.Running.Clear();
        var sent = await _client.AskAsync(Write, At(0, 0), "bytes");
        Assert.Equal((RootAnswer.Redirect, 1094), (sent.Status, sent.Number));
        Assert.Equal(
            "10.0.0.1?mgm.at=10.0.0.1:1094&mgm.file=19&mgm.for=8&mgm.refused=7,2&oss.asize=5&tried=10.0.0.1",
            sent.Message
        );
        Assert.Equal(RootAnswer.Error, (await _client.AskAsync(Close, "00000000")).Status);
        Assert.Empty(_port.Gate.Committed);
    }

    [Fact]
    public async Task A_client_that_reopens_an_upload_that_cannot_resume_is_redirected_to_restart_it()
    {
        const string keys = "&mgm.at=10.0.0.1:1094&mgm.for=8";
        var written = _port.ToWrite(20);
        await _client.AskAsync(Open, ForNew, PathOf(written) + keys);
        Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Close, "00000000")).Status);
        var sent = await _client.AskAsync(Open, Again, PathOf(written) + keys);
        Assert.Equal((RootAnswer.Redirect, 1094), (sent.Status, sent.Number));
        Assert.Contains("mgm.file=20&", sent.Message, StringComparison.Ordinal);
        Assert.Equal(3005, (await _client.AskAsync(Open, ForNew, PathOf(written) + keys)).Number);
    }

    [Fact]
    public async Task An_upload_is_discarded_if_its_client_does_not_reconnect_in_time()
    {
        await using var port = await DataPort.StartAsync(
            _folder.Of("impatient"),
            root: DataPort.Root with
            {
                ResumeTimeout = TimeSpan.Zero,
            }
        );
        using (var client = await RootClient.OpenedAsync(port.RootPort))
        {
            await client.AskAsync(Open, ForNew, PathOf(port.ToWrite(7)));
            await client.AskAsync(Write, "00000000", "half");
        }
        await port.Gate.Idle.Task.WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Empty(port.Gate.Committed);
    }
}
