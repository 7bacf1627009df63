using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Scheduler;

public sealed class DiskSchedulerTests
{
    private readonly DiskScheduler _disk = new(new());

    [Fact]
    public async Task Many_hung_disks_block_only_a_few_pool_threads_and_no_other_disk()
    {
        var hung = Enumerable.Range(0, 12).Select(_ => new HungDisk(new DiskScheduler(new()), 100)).ToList();
        await Eventually.True(() => hung.All(disk => disk.Started == 8), "each disk runs its max");

        Assert.InRange(hung.Sum(disk => disk.OnPoolThreads), 0, DiskThreads.MaxShared);
        Assert.Equal(7, await _disk.For(IoClass.Client).RunAsync(() => 7));
        foreach (var disk in hung)
            await disk.DisposeAsync();
    }

    [Fact]
    public async Task A_cancelled_call_leaves_the_queue_and_never_runs()
    {
        using var cancel = new CancellationTokenSource();
        var hasRun = false;
        await using (new HungDisk(_disk))
        {
            var queued = _disk.Activity.Queued;
            var call = _disk.For(IoClass.Repair).Start(() => hasRun = true, cancel.Token);
            await cancel.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
            Assert.Equal(queued, _disk.Activity.Queued);
        }
        Assert.False(hasRun);
    }

    [Fact]
    public async Task A_file_whose_open_was_abandoned_is_closed_when_the_disk_responds()
    {
        using var cancel = new CancellationTokenSource();
        using var responds = new ManualResetEventSlim();
        using var file = new MemoryStream();
        var opening = _disk
            .For(IoClass.Repair)
            .OpenAsync(() => responds.Wait(Eventually.Timeout) ? file : Stream.Null, cancel.Token);

        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => opening);
        responds.Set();
        await Eventually.True(() => !file.CanRead, "the file is closed");
    }

    [Fact]
    public async Task A_call_on_another_thread_belongs_to_the_trace_of_its_caller()
    {
        using var span = new System.Diagnostics.Activity("upload");
        span.Start();
        Assert.Same(span, await _disk.For(IoClass.Repair).Start(() => System.Diagnostics.Activity.Current));
    }

    [Fact]
    public async Task Only_device_errors_count_against_the_disk()
    {
        DiskFault[] faults =
        [
            DiskFault.From(new IOException("failed", (int)Errno.InputOutput)),
            DiskFault.From(new IOException("full", (int)Errno.NoSpace)),
            new(Errno.InputOutput, "checksum mismatch"),
        ];
        foreach (var fault in faults)
            await Assert.ThrowsAsync<DiskFault>(() => _disk.For(IoClass.Repair).Start<int>(() => throw fault));
        Assert.Equal((3UL, 1UL), (_disk.Activity.Calls, _disk.Activity.Errors));
    }

    [Fact]
    public void The_defaults_are_those_of_the_reference_settings() =>
        Assert.Equal(new(), DiskSchedulerSettings.From(new Settings(Settings.Reference, "eos.fst.scheduler")));
}
