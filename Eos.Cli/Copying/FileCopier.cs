using System.Collections.Concurrent;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;
using Entry = Eos.Gateway.GatewayProtocol.Entry;

namespace Eos.Cli.Copying;

/// <summary>The options for copying files.</summary>
internal sealed record FileCopyOptions(bool Overwrite, bool PreserveTimes)
{
    /// <summary>The max number of parts of a file that are downloaded in parallel.</summary>
    public int Streams { get; init; } = 1;

    /// <summary>Whether data is appended to an existing target.</summary>
    public bool Appends { get; init; }

    /// <summary>The rate limiter, or null if the transfer rate is unlimited.</summary>
    public Pacer? Pacer { get; init; }
}

/// <summary>The size and checksum of a copied file.</summary>
internal sealed record CopyResult(long Size, Checksum Checksum);

/// <summary>
/// Copies single files and verifies their checksums. A target appears only when it is complete; local files are written
/// under a temporary name and then renamed.
/// </summary>
internal sealed partial class FileCopier(EosClient client, Terminal terminal, FileCopyOptions rules)
{
    private const int BufferSize = 1 << 20;

    private int _temporaryFileCount;

    /// <summary>The local directories that have new entries and must be flushed.</summary>
    private readonly ConcurrentDictionary<string, bool> _folders = new(StringComparer.Ordinal);

    public void MakeFolder(string path)
    {
        for (
            var made = Path.GetFullPath(path);
            !Directory.Exists(made) && Path.GetDirectoryName(made) is { } above;
            made = above
        )
            _folders.TryAdd(above, true);
        Directory.CreateDirectory(path);
    }

    /// <summary>Makes the new local directory entries durable. File data was flushed before each rename.</summary>
    public void FlushFolders()
    {
        foreach (var folder in _folders.Keys)
        {
            try
            {
                StableStorage.FlushFolder(folder);
            }
            catch (IOException lost)
            {
                throw Failure.FromLocal(folder, lost);
            }
        }
    }

    public async Task<CopyResult> CopyAsync(FileCopy copy, IProgress<long> progress, CancellationToken cancel)
    {
        if (
            rules.Appends
            && copy.To.Kind == TransferPathKind.Remote
            && await StatOrNullAsync(copy.To.Path, cancel) is { } there
        )
            return await AppendAsync(there, copy, progress, cancel);
        return await (
            (copy.From.Kind, copy.To.Kind) switch
            {
                (TransferPathKind.Local, TransferPathKind.Remote) => UploadAsync(copy, progress, cancel),
                (TransferPathKind.Stream, TransferPathKind.Remote) => PutAsync(
                    terminal.RawInput,
                    copy,
                    progress,
                    cancel
                ),
                (TransferPathKind.Remote, TransferPathKind.Local) => DownloadAsync(copy, progress, cancel),
                (TransferPathKind.Remote, TransferPathKind.Stream) => GetAsync(
                    copy,
                    terminal.RawOutput,
                    progress,
                    cancel
                ),
                (TransferPathKind.Remote, TransferPathKind.Remote) => PipedAsync(
                    WithOption(copy, "eos.copyof", copy.From.Path),
                    progress,
                    (target, token) => GetAsync(copy, target, new Progress<long>(), token),
                    cancel
                ),
                _ => throw new EosException(Errno.Invalid, $"neither {copy.From} nor {copy.To} is in the namespace"),
            }
        );
    }

    private async Task<CopyResult> UploadAsync(FileCopy copy, IProgress<long> progress, CancellationToken cancel)
    {
        var path = copy.From.Path;
        if (copy.Size is not null && LocalKinds.Detect(path) is not LocalKind.File and var other)
            throw new EosException(Errno.TryAgain, $"{path}: is now {other.Text()} instead of a regular file");
        await using var file = await OpenLocalAsync(path, () =>
            new FileStream(
                path,
                FileMode.Open,
                FileAccess.Read,
                FileShare.Read,
                1,
                FileOptions.Asynchronous | FileOptions.SequentialScan
            )
        );
        await using var source = new FixedLengthFileStream(file);
        var modified = rules.PreserveTimes
            ? Instant.From(File.GetLastWriteTimeUtc(file.SafeFileHandle))
            : copy.Modified;
        if (
            !OperatingSystem.IsWindows()
            && copy.Size is not null
            && File.GetUnixFileMode(file.SafeFileHandle) is var mode
            && !mode.HasFlag(UnixFileMode.OtherRead)
        )
            copy = WithOption(copy, "eos.source-mode", Convert.ToString((int)mode, 8));
        return await PutAsync(source, copy with { Size = source.KnownLength, Modified = modified }, progress, cancel);
    }

    /// <summary>Adds an option that describes the source, so that the instance keeps private files private.</summary>
    private static FileCopy WithOption(FileCopy copy, string option, string value) =>
        copy with
        {
            To = copy.To with { Query = copy.To.Query.SetItem(option, value) },
        };

    /// <summary>Runs an upload and creates missing parent directories, as the <c>root://</c> protocol does.</summary>
    private async Task<T> WithParentsAsync<T>(
        string path,
        Func<Task<T>> put,
        Func<bool> isUnread,
        CancellationToken cancel
    )
    {
        try
        {
            return await put();
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry && isUnread())
        {
            await client.MakeDirectoryAsync(path[..Math.Max(1, path.LastIndexOf('/'))], parents: true, cancel: cancel);
            return await put();
        }
    }

    private async Task<CopyResult> PutAsync(
        Stream source,
        FileCopy copy,
        IProgress<long> progress,
        CancellationToken cancel
    )
    {
        await using var summing = new ChecksummingStream(Paced(source), ChecksumType.Adler32);
        var query =
            rules.PreserveTimes && copy.Modified is { } modified
                ? copy.To.Query.SetItem(GatewayProtocol.ModifiedOption, modified.ToString())
                : copy.To.Query;

        // An append must not replace a file that another client has stored or updated meanwhile.
        var overwrites = rules.Appends ? copy.Extends is not null : rules.Overwrite;
        var options = new PutOptions((ulong?)copy.Size, overwrites) { Query = query }.Replacing(copy.Extends);
        var stored = await WithParentsAsync(
            copy.To.Path,
            () => client.PutAsync(copy.To.Path, summing, options, progress, cancel),
            () => summing.Count == 0,
            cancel
        );
        var sent = summing.Finish();
        if (stored.Size != (ulong)summing.Count || (stored.Checksum.Type == sent.Type && stored.Checksum != sent))
            throw new EosException(
                Errno.InputOutput,
                $"{copy.To}: verification failed: sent {summing.Count} bytes with checksum {sent.Hex}, stored {stored.Size} with {stored.Checksum.Hex}"
            );
        return new(summing.Count, stored.Checksum);
    }

    private async Task<CopyResult> DownloadAsync(FileCopy copy, IProgress<long> progress, CancellationToken cancel)
    {
        var path = Path.GetFullPath(copy.To.Path);
        if (LocalKinds.MustBeWrittenInPlace(path))
            return await InPlaceTarget.WriteAsync(path, rules, to => GetAsync(copy, to, progress, cancel), cancel);
        if (
            new FileInfo(path) is { LinkTarget: not null } link
            && link.ResolveLinkTarget(returnFinalTarget: true) is { } real
        )
            path = real.FullName;
        if (rules.Appends && File.Exists(path))
            return await AppendLocallyAsync(copy, path, progress, cancel);
        if (!rules.Overwrite && File.Exists(path))
            throw new EosException(Errno.Exists, $"{copy.To} exists");
        if (Directory.Exists(path))
            throw new EosException(Errno.IsADirectory, $"{copy.To} is a directory");
        var part = Path.Combine(
            Path.GetDirectoryName(path)!,
            $".{Environment.ProcessId}-{Interlocked.Increment(ref _temporaryFileCount)}.part"
        ); // The target name is not reused because it may already have the max length.
        try
        {
            CopyResult copied;
            var parts = ParallelDownload.PartCount(copy, rules.Streams);
            var share = parts == 1 ? FileShare.None : FileShare.ReadWrite;
            await using (
                var target = await OpenLocalAsync(part, () => DownloadFile.Create(part, path, copy.Mode, share))
            )
            {
                copied =
                    parts == 1
                        ? await GetAsync(copy, target, progress, cancel)
                        : await ParallelDownload.RunAsync(client, copy, part, parts, Paced, progress, cancel);
                StableStorage.FlushFile(target.SafeFileHandle, path);
            }
            if (copied.Checksum.Type == copy.Expected!.Type && copied.Checksum != copy.Expected)
                await ThrowMismatchAsync(copy, copied.Checksum, cancel);
            if (rules.PreserveTimes && copy.Modified is { } modified)
                File.SetLastWriteTimeUtc(part, modified.ToDateTimeOffset().UtcDateTime);
            File.Move(part, path, rules.Overwrite);
            _folders.TryAdd(Path.GetDirectoryName(path)!, true);
            return copied;
        }
        catch (IOException full) when (full is not HttpIOException)
        {
            throw Failure.FromLocal(copy.To.Path, full);
        }
        finally
        {
            File.Delete(part);
        }
    }

    private async Task<CopyResult> GetAsync(
        FileCopy copy,
        Stream target,
        IProgress<long> progress,
        CancellationToken cancel
    )
    {
        var expected = copy.Expected!;
        await using var summing = new ChecksummingStream(
            Paced(target),
            ChecksumStream.Knows(expected.Type) ? expected.Type : ChecksumType.None
        );
        (ulong, Checksum)? listed = copy.Size is { } size ? ((ulong)size, expected) : null;
        await client.GetListedAsync(copy.From.Path, listed, summing, progress, copy.From.Query, cancel);
        await summing.FlushAsync(cancel);
        var read = summing.Finish();
        if (read.Type == expected.Type && read != expected)
            await ThrowMismatchAsync(copy, read, cancel);
        return new(summing.Count, read);
    }

    /// <summary>Throws for a checksum mismatch: EAGAIN if the file was replaced meanwhile, otherwise EIO.</summary>
    private async Task ThrowMismatchAsync(FileCopy copy, Checksum read, CancellationToken cancel)
    {
        Entry now = await client.StatAsync(copy.From.Path, cancel);
        throw now.Checksum == copy.Expected
            ? new EosException(
                Errno.InputOutput,
                $"{copy.From}: checksum mismatch: read {read.Hex}, expected {copy.Expected.Hex}"
            )
            : new EosException(Errno.TryAgain, $"{copy.From} was replaced while it was read");
    }

    private Stream Paced(Stream stream) => rules.Pacer is { } pacer ? new PacedStream(stream, pacer) : stream;

    private async Task<Entry?> StatOrNullAsync(string path, CancellationToken cancel)
    {
        try
        {
            return await client.StatAsync(path, cancel);
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            return null;
        }
    }

    private static ValueTask<FileStream> OpenLocalAsync(string path, Func<FileStream> open)
    {
        try
        {
            return ValueTask.FromResult(open());
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw Failure.FromLocal(path, problem);
        }
    }
}
