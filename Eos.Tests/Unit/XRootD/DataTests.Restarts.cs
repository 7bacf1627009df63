using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.XRootD;

/// <remarks>This part tests writers that reconnect after a server restart.</remarks>
public sealed partial class DataTests
{
    [Theory]
    [InlineData("&oss.asize=900000")]
    [InlineData("")]
    public async Task An_upload_resumes_after_restarts_and_all_replicas_are_complete(string announced)
    {
        await using var behind = await DataPort.StartAsync(_folder.Of("behind"), id: 2);
        var bytes = HttpFiles.Bytes(30, 900_000);
        var written = _port.ToWrite(30, behind);
        await _client.AskAsync(Open, ForNew, PathOf(written) + announced);
        await WritePagesAsync(0, bytes[..300_000]);
        await WritePagesAsync(300_000, bytes[300_000..600_000]);
        for (var i = 0; i < 2; i++)
        {
            await RestartAsync();
            Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Open, Again, PathOf(written) + announced)).Status);
        }

        await WritePagesAsync(300_000, bytes[300_000..]); // Resend the second chunk, as if its response was lost.
        Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Close, "00000000")).Status);
        await Eventually.True(() => behind.Gate.Settled.Contains((written.Open, Settlement.Keep)), "it is kept");
        foreach (var port in new[] { _port, behind })
            Assert.Equal(bytes, await File.ReadAllBytesAsync(((FolderDisk)port.Gate.Disk).PathOf(written.File)));
        Assert.Empty(PartFiles());
    }

    /// <summary>After an error reply and a disconnect, the client library would report a successful close.</summary>
    [Fact]
    public async Task A_stopping_server_leaves_failed_changes_unanswered_but_reports_a_failed_close()
    {
        var port = await DataPort.StartAsync(_folder.Of("stopping"));
        using var client = await RootClient.OpenedAsync(port.RootPort);
        await using (port)
        {
            port.Gate.Verdict = _ => new EosException(Errno.TryAgain, "no gateway");
            await client.AskAsync(Open, ForNew, PathOf(port.ToWrite(31)) + "&oss.asize=5");
            Assert.Equal(RootAnswer.Error, (await client.AskAsync(Write, At(0, 0), "bytes")).Status);

            port.BeginStop();
            await client.SendAsync(RootClient.Request(Write, At(0, 0), [.. "bytes"u8]));
            await client.SendAsync(RootClient.Request(Sync, "00000000"));
            Assert.Equal(RootAnswer.Error, (await client.AskAsync(Close, "00000000")).Status);
        }
        Assert.True(await client.IsClosedAsync());
    }

    [Theory]
    [InlineData("some\0\0\0\0\0\0")]
    [InlineData("some")]
    public async Task An_upload_cannot_resume_if_a_power_failure_lost_part_of_its_data(string left)
    {
        var written = await InterruptAsync();
        await File.WriteAllTextAsync(Directory.GetFiles(_folder.Of("00000000")).Single(), left);
        Assert.Equal("the data received before the server stopped was lost", (await OpenAsync(Again, written)).Message);
        Assert.Empty(PartFiles());
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 0)]
    public async Task Interrupted_uploads_expire_only_if_deletion_is_not_paused(bool isPaused, int files)
    {
        await InterruptAsync();
        var settings = FilesystemSettings.From(new Settings(Settings.Reference, "eos.fst"));
        var later = SystemClock.Instance.Now + (2 * settings.InterruptedLife);
        var facts = new FilesystemFacts(later, default, null!, default, settings)
        {
            DeletionPause = new() { IsAfterRestore = isPaused },
        };

        DiskJob.For(new FilesystemEffect.Measure(), _port.Gate.Disk, facts, () => default!).Run();

        Assert.Equal(files, PartFiles().Length);
    }

    [Fact]
    public async Task Interrupted_uploads_survive_the_sweep_and_are_deleted_when_they_expire()
    {
        var written = await InterruptAsync();
        var disk = _port.Gate.Disk;
        disk.DropInterrupted(SystemClock.Instance.Now + TimeSpan.FromHours(-1));
        Assert.Equal(2, PartFiles().Length);
        Assert.Empty(disk.Survey().Single().Partial);

        disk.DropInterrupted(SystemClock.Instance.Now + TimeSpan.FromHours(1));
        Assert.Empty(PartFiles());
        await OpenAsync(Again, written);
        Assert.Equal(3007, (await _client.AskAsync(Close, "00000000")).Number);
        Assert.Empty(_port.Gate.Committed);
    }

    [Fact]
    public async Task A_running_upload_is_not_treated_as_interrupted()
    {
        var written = _port.ToWrite(32);
        await OpenAsync(ForNew, written);
        await _client.AskAsync(Write, At(0, 0), "some bytes");
        _port.Gate.Disk.DropInterrupted(SystemClock.Instance.Now + TimeSpan.FromHours(1));
        Assert.Equal(RootAnswer.Error, (await OpenAsync(Again, written)).Status);
        Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Close, "00000000")).Status);
        Assert.Equal("some bytes", await _port.Client.GetStringAsync(DataPort.Url(_port.ToRead(written))));
    }

    [Fact]
    public async Task A_reconnecting_writer_waits_for_a_booting_filesystem()
    {
        var written = await InterruptAsync();
        _port.Gate.Admission = _ => new EosException(Errno.TryAgain, "it is booting");
        Assert.Equal(RootAnswer.Wait, (await OpenAsync(Again, written)).Status);
        _port.Gate.Admission = _ => null;
        await OpenAsync(Again, written);
        await _client.AskAsync(Write, At(0, 10), "!");
        await _client.AskAsync(Close, "00000000");
        Assert.Equal("some bytes!", await _port.Client.GetStringAsync(DataPort.Url(_port.ToRead(written))));
    }

    [Fact]
    public async Task An_in_place_update_cannot_resume_if_a_restart_lost_its_unsynced_changes()
    {
        var path = await PathToChangeAsync();
        await _client.AskAsync(Open, ForChange, path);
        Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Write, At(0, 0), "more")).Status);
        await RestartAsync();
        Assert.Equal("changes since the last sync are lost", (await _client.AskAsync(Open, Again, path)).Message);
    }

    [Fact]
    public async Task A_continued_copy_is_committed_before_its_last_write_is_acknowledged()
    {
        await _client.AskAsync(Open, ForChange, await PathToChangeAsync() + "&oss.asize=12");
        await _client.AskAsync(Write, At(0, 10), "!");
        Assert.Equal(10ul, _port.Gate.Committed.Last().Size);
        await _client.AskAsync(Write, At(0, 11), "!");
        Assert.Equal(12ul, _port.Gate.Committed.Last().Size);
    }

    [Fact]
    public async Task Reopening_a_committed_upload_does_not_drop_any_replica()
    {
        await using var behind = await DataPort.StartAsync(_folder.Of("behind"), id: 2);
        var written = _port.ToWrite(34, behind);
        _port.Gate.AfterCommit = _ => new EosException(Errno.TryAgain, "the outcome is not known");
        await OpenAsync(ForNew, written);
        await _client.AskAsync(Write, At(0, 0), "some bytes");
        await _client.AskAsync(Close, "00000000");

        Assert.Equal(RootAnswer.Error, (await OpenAsync(Again, written)).Status);
        await Eventually.Stays(() => !behind.Gate.Held.IsEmpty, TimeSpan.FromMilliseconds(500), "it is dropped");
    }

    private async Task<string> PathToChangeAsync()
    {
        var stored = await _port.StoreAsync(33, "some bytes"u8.ToArray());
        return PathOf(_port.ToWrite(33) with { Updates = stored.Open, Generation = 1 }) + "&mgm.for=1024";
    }

    private async Task<Capability> InterruptAsync()
    {
        var written = _port.ToWrite(31);
        await OpenAsync(ForNew, written);
        await _client.AskAsync(Write, At(0, 0), "some bytes");
        await RestartAsync();
        return written;
    }

    private async Task RestartAsync()
    {
        await _port.DisposeAsync();
        _client.Dispose();
        await InitializeAsync();
    }

    private string[] PartFiles() => Directory.GetFiles(_folder.Path, "*.part", SearchOption.AllDirectories);
}
