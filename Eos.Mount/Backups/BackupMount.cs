using Eos.Client;
using Microsoft.Win32.SafeHandles;

namespace Eos.Mount;

/// <summary>Mounts a <see cref="BackupView"/> in this process, for the user who runs it.</summary>
internal sealed class BackupMount : IAsyncDisposable
{
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly string _folder;
    private readonly SafeFileHandle _device;
    private readonly Task _receiving;

    private BackupMount(string folder, SafeFileHandle device, BackupView view)
    {
        (_folder, _device) = (folder, device);
        var (channel, system, scheduler) = (new FuseChannel(device), new BackupFileSystem(view), new MountScheduler());
        channel.Initialize();
        _receiving = Task.Factory.StartNew(ReceiveAll, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        void ReceiveAll()
        {
            while (channel.Receive(_stopped.Task) is { } request)
                scheduler.Run(() => _ = system.ServeAsync(request));
        }
    }

    public static async Task<BackupMount> StartAsync(string folder, BackupView view) =>
        new(folder, await Fusermount.MountAsync(folder, ["fsname=eos-backup", "ro", "noexec"]), view);

    public async ValueTask DisposeAsync()
    {
        await Fusermount.TryUnmountAsync(_folder, Console.Error.WriteLine);
        _stopped.SetResult();
        await _receiving;
        _device.Dispose();
    }
}
