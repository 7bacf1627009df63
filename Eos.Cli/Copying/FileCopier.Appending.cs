using System.IO.Pipelines;
using Eos.Client;
using Eos.Kernel;
using Entry = Eos.Gateway.GatewayProtocol.Entry;

namespace Eos.Cli.Copying;

/// <summary>The part of the copier that appends to existing files.</summary>
internal sealed partial class FileCopier
{
    /// <summary>Appends to a local file in place, and restores the original length on failure.</summary>
    private async Task<CopyResult> AppendLocallyAsync(
        FileCopy copy,
        string path,
        IProgress<long> progress,
        CancellationToken cancel
    )
    {
        await using var target = await OpenLocalAsync(path, () =>
            new FileStream(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.Read, 1, FileOptions.Asynchronous)
        );
        var before = target.Length;
        target.Position = before;
        try
        {
            var copied = await GetAsync(copy, target, progress, cancel);
            StableStorage.FlushFile(target.SafeFileHandle, path);
            return copied;
        }
        catch (IOException lost) when (lost is not HttpIOException)
        {
            target.SetLength(before);
            throw Failure.FromLocal(copy.To.Path, lost);
        }
        catch
        {
            target.SetLength(before);
            throw;
        }
    }

    /// <summary>Uploads the old data, then the new data. Readers see the old file or the complete new one.</summary>
    private async Task<CopyResult> AppendAsync(
        Entry there,
        FileCopy copy,
        IProgress<long> progress,
        CancellationToken cancel
    )
    {
        if (there.Kind == Gateway.GatewayProtocol.EntryKind.Directory)
            throw new EosException(Errno.IsADirectory, $"{copy.To} is a directory");
        there = await client.StatForCopyAsync(copy.To.Path, there, cancel);
        var old = new FileCopy(
            copy.To with
            {
                Query = Gateway.GatewayProtocol.NoOptions,
            },
            copy.To,
            (long)there.Size,
            there.Checksum,
            null
        );
        var whole = copy with { Size = copy.Size is { } more ? more + (long)there.Size : null, Extends = there };
        return await PipedAsync(
            whole,
            progress,
            async (target, token) =>
            {
                await GetAsync(old, target, new Progress<long>(), token);
                if (copy.From.Kind == TransferPathKind.Remote)
                {
                    await GetAsync(copy, target, new Progress<long>(), token);
                    return;
                }
                if (copy.From.Kind == TransferPathKind.Stream)
                {
                    await terminal.RawInput.CopyToAsync(target, token);
                    return;
                }
                await using var source = await OpenLocalAsync(copy.From.Path, () =>
                    new FileStream(copy.From.Path, FileMode.Open, FileAccess.Read, FileShare.Read)
                );
                await source.CopyToAsync(target, token);
            },
            cancel
        );
    }

    /// <summary>Uploads what <paramref name="feed"/> writes, through a bounded buffer in this process.</summary>
    private async Task<CopyResult> PipedAsync(
        FileCopy copy,
        IProgress<long> progress,
        Func<Stream, CancellationToken, Task> feed,
        CancellationToken cancel
    )
    {
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: BufferSize, resumeWriterThreshold: BufferSize / 2));
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var feeding = FeedAsync();
        try
        {
            await using var source = pipe.Reader.AsStream();
            var stored = await PutAsync(source, copy, progress, linked.Token);
            await feeding;
            return stored;
        }
        catch
        {
            await linked.CancelAsync();
            await feeding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (feeding.Exception?.InnerException is EosException cause)
                throw cause;
            throw;
        }

        async Task FeedAsync()
        {
            try
            {
                await feed(pipe.Writer.AsStream(leaveOpen: true), linked.Token);
                await pipe.Writer.CompleteAsync();
            }
            catch (Exception broken)
            {
                await pipe.Writer.CompleteAsync(broken);
                throw;
            }
        }
    }
}
