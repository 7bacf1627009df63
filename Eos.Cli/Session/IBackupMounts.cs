using Eos.Client;

namespace Eos.Cli;

/// <summary>Mounts folders for a backup program. Disposing a result unmounts its folder.</summary>
internal interface IBackupMounts
{
    /// <summary>Mounts a view from which the program reads.</summary>
    Task<IAsyncDisposable> MountAsync(string folder, BackupView view);

    /// <summary>Mounts a directory of the instance, into which the program restores.</summary>
    Task<IAsyncDisposable> MountAsync(string folder, string path);
}
