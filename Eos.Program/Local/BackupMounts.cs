using Eos.Cli;
using Eos.Client;
using Eos.Kernel;
using Eos.Mount;

namespace Eos.Program;

/// <summary>Mounts the folders of <c>backup run</c> and <c>backup restore</c>.</summary>
/// <param name="args">The command's arguments. A mount gets the connection options among them.</param>
internal sealed class BackupMounts(string[] args) : IBackupMounts
{
    public async Task<IAsyncDisposable> MountAsync(string folder, BackupView view)
    {
        var real = Fusermount.RealPathOf(folder);
        if (!Fusermount.IsMounted(real))
            Directory.CreateDirectory(real);
        return await BackupMount.StartAsync(real, view);
    }

    public async Task<IAsyncDisposable> MountAsync(string folder, string path)
    {
        string[] arguments = [folder, "--path", path, .. MountArguments.ConnectionOptionsIn(args)];
        return await MountCommands.MountAsync(Home.ForCurrentUser, arguments) is not 0 and var code
            ? throw new EosException((Errno)code, $"{path}: cannot be mounted")
            : new Mounted(Fusermount.RealPathOf(folder));
    }

    private sealed record Mounted(string Folder) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync() => await Fusermount.UnmountAsync(Folder, isLazy: true);
    }
}
