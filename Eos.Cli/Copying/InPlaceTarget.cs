using Eos.Kernel;

namespace Eos.Cli.Copying;

/// <summary>Writes a download into a pipe, a device or the file of an open descriptor.</summary>
internal static class InPlaceTarget
{
    public static async Task<CopyResult> WriteAsync(
        string path,
        FileCopyOptions options,
        Func<Stream, Task<CopyResult>> download,
        CancellationToken cancel
    )
    {
        var kind = LocalKinds.Detect(path);
        var storesData = kind is LocalKind.File or LocalKind.BlockDevice;
        if (storesData && !options.Overwrite)
            throw new EosException(Errno.Exists, $"{path} exists");

        var fileMode = options.Appends ? FileMode.Append : FileMode.Truncate;
        var mode = kind == LocalKind.File ? fileMode : FileMode.Open;

        // Opening a named pipe blocks until it has a reader.
        var opening = Task.Run(() => new FileStream(path, mode, FileAccess.Write, FileShare.ReadWrite, 0), cancel);
        await using var target = await opening.WaitAsync(cancel);
        var copied = await download(target);
        if (storesData)
            StableStorage.FlushFile(target.SafeFileHandle, path);
        return copied;
    }
}
