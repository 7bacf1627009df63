using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>
/// Uploads one file. After a failure, retries on other filesystems up to the configured limit, as long as the source
/// can be rewound.
/// </summary>
internal sealed class Upload(
    EosClient client,
    Transfer transfer,
    SuspectFilesystems suspects,
    TransferSettings settings
)
{
    private readonly List<FileId> _tried = [];
    private readonly UploadOpen _open = new(client);

    public async Task<Stored> RunAsync(
        string path,
        ReplayStream source,
        PutOptions wanted,
        IProgress<long>? progress,
        CancellationToken cancel
    )
    {
        try
        {
            return await TransferAsync(path, source, wanted, progress, cancel);
        }
        catch
        {
            await _open.AbandonAsync(path);
            throw;
        }
    }

    private async Task<Stored> TransferAsync(
        string path,
        ReplayStream source,
        PutOptions wanted,
        IProgress<long>? progress,
        CancellationToken cancel
    )
    {
        var pause = new TransferBackoff(settings);
        var busy = new DiskBusyRetries();
        for (var left = settings.Tries - 1; ; left--)
        {
            var avoided = suspects.Current;
            Redirect redirect;
            try
            {
                var answer = await _open.OpenAsync(head => wanted.ToConcurrentRequest(head, path, avoided), cancel);
                if (answer is not Redirect && !wanted.Bytes.IsEmpty)
                    return answer is Status { Entry: var file }
                        ? new(new FileId(file.Id), file.Size, file.Checksum)
                        : new(default, (ulong)wanted.Bytes.Length, Checksum.None); // The file was replaced since.
                redirect = (Redirect)answer;
                wanted = wanted with { Bytes = default };
            }
            catch (EosException full)
                when (full.Why is Errno.NoSpace or Errno.NoNetwork or Errno.TryAgain && avoided.Length > 0 && left > 0)
            {
                suspects.Clear();
                await pause.WaitAsync(cancel);
                continue;
            }
            catch (EosException exists) when (exists.Why == Errno.Exists && _tried.Count > 0)
            {
                if (await FindEarlierSuccessAsync(path, cancel) is { } stored)
                    return stored;
                throw;
            }

            try
            {
                _tried.Add(redirect.File);
                wanted.OnOpened?.Invoke();
                var length = wanted.Opening == Opening.Join ? null : wanted.Size; // A join sends only a list of parts.
                return await (
                    wanted.StoreHere?.Invoke(redirect, source)
                    ?? transfer.PutAsync(redirect, source, length, progress, cancel)
                );
            }
            catch (TransferFault fault) when (source.CanRewind && busy.Covers(fault.Why, fault.Message))
            {
                left++; // A busy disk has not failed.
                source.Rewind();
                progress?.Report(0);
                await busy.WaitAsync(cancel);
            }
            catch (TransferFault fault)
            {
                source.ThrowIfFailed();
                var mayBeStored = fault.IsServerFault || (_tried.Count > 1 && fault.Why is Errno.Exists or Errno.Stale);
                if (mayBeStored && await FindEarlierSuccessAsync(path, cancel) is { } stored)
                    return stored; // Only the response was lost.
                // Servers time out a client that sends no data.
                var hasStalled = fault.IsServerFault && source.LongestWait > settings.Patience;
                if (hasStalled && (left == 0 || !source.CanRewind))
                    throw new EosException(
                        Errno.TimedOut,
                        $"{path}: the upload timed out because its source provided no data for {source.LongestWait.TotalSeconds:0} s"
                    );
                if (!fault.IsServerFault || left == 0)
                    throw fault.ToEosException();
                if (!source.CanRewind)
                    throw fault.ToEosException("; the upload was not retried because its source can't be read again");
                if (!hasStalled)
                    suspects.Add(fault.Fs);
                source.Rewind();
                progress?.Report(0);
                await pause.WaitAsync(cancel);
            }
        }
    }

    /// <summary>Returns the stored file if an earlier attempt succeeded despite its error; otherwise null.</summary>
    private async Task<Stored?> FindEarlierSuccessAsync(string path, CancellationToken cancel)
    {
        try
        {
            return
                await client.InfoAsync(path, cancel) is FileInformation { File: var file } && _tried.Contains(file.Id)
                ? new Stored(file.Id, file.Content.Size, file.Content.Checksum)
                : null;
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            return null;
        }
    }
}

/// <summary>Exponential backoff between attempts. The first retry is immediate.</summary>
internal sealed class TransferBackoff(TransferSettings settings)
{
    private TimeSpan _next = TimeSpan.Zero;

    public static async Task DelayAsync(TimeSpan time, CancellationToken cancel)
    {
        if (time == TimeSpan.Zero)
            return;

        using var timer = new PeriodicTimer(time);
        await timer.WaitForNextTickAsync(cancel);
    }

    public Task WaitAsync(CancellationToken cancel)
    {
        var now = _next;
        _next = now == TimeSpan.Zero ? settings.Pause : now * 2;
        return DelayAsync(now, cancel);
    }
}
