using System.Buffers;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>
/// Uploads one file, for every protocol. It retries on other filesystems up to the configured limit, and whenever the
/// target can recover, as long as the source can be rewound.
/// </summary>
internal sealed class Upload(UploadTarget target)
{
    private readonly List<FileId> _tried = [];
    private readonly UploadOpen _open = new();
    private readonly TransferSettings _settings = target.Client.Link.Transfer;
    private readonly TransferBackoff _pause = new(target.Client.Link.Transfer);
    private readonly DiskBusyRetries _busy = new();
    private readonly long _resendsAtStart = ResendsOf(target.Client);
    private int _attempts;
    private int _retriesLeft = target.Client.Link.Transfer.Tries - 1;
    private string _path = "";
    private TransferFault? _diskError;

    /// <summary>The upload that the caller must still commit, or null if it is committed.</summary>
    public HeldUpload? Held { get; private set; }

    /// <summary>
    /// Whether a request that was given up may still read <see cref="PutOptions.Bytes"/> after the upload has
    /// succeeded: an earlier attempt, a replica that timed out before a redirect, or a copy that the link has resent.
    /// </summary>
    public bool MayStillReadBytes => _attempts > 1 || _tried.Count > 0 || ResendsOf(target.Client) != _resendsAtStart;

    private SuspectFilesystems Suspects => target.Client.Suspects;

    /// <summary>Opens an upload whose data another party sends.</summary>
    public static async Task<Redirect> OpenAsync(
        EosClient client,
        Func<Head, OpenWrite> request,
        CancellationToken cancel
    )
    {
        var open = new UploadOpen();
        return (Redirect)await RepeatAsync(open, () => open.TryOpenAsync(client, request, cancel), _ => false);
    }

    public async Task<Stored> RunAsync(
        Stream data,
        PutOptions options,
        IProgress<long>? progress,
        CancellationToken cancel
    )
    {
        byte[]? buffer = null;
        if ((long?)options.Size is { } size && UploadPlan.WantsData(size, options.Sender) && options.MayBuffer(size))
        {
            buffer = ArrayPool<byte>.Shared.Rent((int)size);
            var exact = new ReplayStream(data, 0, cancel);
            await exact.ExpectAsync(options.Size);
            await exact.ReadExactlyAsync(buffer.AsMemory(0, (int)size), cancel);
            (data, options) = (
                new MemoryStream(buffer, 0, (int)size),
                options with
                {
                    Bytes = buffer.AsMemory(0, (int)size),
                }
            );
        }

        var source = new ReplayStream(data, options.Replay ?? _settings.Replay, cancel);
        // A join sends the names of its parts, so the stream length differs from the file size.
        if (options.Opening != Opening.Join)
            options = options with { Size = await source.ExpectAsync(options.Size) };

        var result = await RepeatAsync(_open, NextAsync, TryRecover);
        if (buffer is not null && !MayStillReadBytes)
            ArrayPool<byte>.Shared.Return(buffer);
        return result;

        async Task<Stored?> NextAsync()
        {
            if (_attempts++ > 0)
                source.Rewind();
            (_path, var wanted) = await target.ResolveAsync(options, cancel);
            var stored = await AttemptAsync(source, wanted, progress, cancel);
            options = options with { Bytes = default };
            return stored;
        }

        bool TryRecover(EosException error)
        {
            if (!source.CanRewind || !target.TryRecover(error))
                return false;
            source.ThrowIfFailed();
            _tried.Clear();
            return true;
        }
    }

    /// <inheritdoc cref="UploadOpen.AbandonAsync"/>
    public Task AbandonAsync() => _open.AbandonAsync();

    private static long ResendsOf(EosClient sender) => sender.Link is GatewayLink link ? link.Resends : 0;

    /// <summary>The only loop that retries an upload. Each cause of a retry has its own limit.</summary>
    private static async Task<T> RepeatAsync<T>(
        UploadOpen open,
        Func<Task<T?>> attempt,
        Func<EosException, bool> tryRecover
    )
        where T : class
    {
        while (true)
        {
            try
            {
                if (await attempt() is { } result)
                    return result;
            }
            catch (Exception failure)
            {
                await open.AbandonAsync();
                if (failure is not EosException error || !tryRecover(error))
                    throw;
            }
        }
    }

    /// <returns>The file, or null if another attempt should follow.</returns>
    private async Task<Stored?> AttemptAsync(
        ReplayStream source,
        PutOptions wanted,
        IProgress<long>? progress,
        CancellationToken cancel
    )
    {
        var avoided = Suspects.Current;
        IFinal? answer;
        try
        {
            answer = await _open.TryOpenAsync(
                target.Client,
                head => wanted.ToConcurrentRequest(head, _path, avoided, _tried.LastOrDefault()),
                cancel
            );
        }
        catch (EosException full)
            when (full.Why is Errno.NoSpace or Errno.NoNetwork or Errno.TryAgain
                && avoided.Length > 0
                && _retriesLeft > 0
            )
        {
            _retriesLeft--;
            Suspects.Clear();
            await _pause.WaitAsync(cancel);
            return null;
        }
        catch (EosException none) when (none.Why is Errno.NoNetwork or Errno.TryAgain && _diskError is not null)
        {
            throw _diskError.ToEosException(); // No other disk can take over from the failed one.
        }
        catch (EosException exists) when (exists.Why == Errno.Exists && _tried.Count > 0)
        {
            if (await FindEarlierSuccessAsync(cancel) is { } stored)
                return stored;
            if (exists.Reason == ErrorReason.AlreadyStored) // The file was renamed, replaced or removed since.
                return new(_tried[^1], wanted.Size ?? source.Size, Checksum.None);
            throw;
        }

        return answer switch
        {
            null => null,
            Redirect redirect => await SendAsync(redirect, source, wanted, progress, cancel),
            Status { Entry: var file } => new(new FileId(file.Id), file.Size, file.Checksum)
            {
                Modified = file.Attributes.Times.Modified,
            },
            Done => new(default, (ulong)wanted.Bytes.Length, Checksum.None), // The file was replaced since.
            _ => throw new EosException(Errno.BadMessage, $"unexpected response {answer.GetType().Name}"),
        };
    }

    /// <inheritdoc cref="AttemptAsync"/>
    private async Task<Stored?> SendAsync(
        Redirect to,
        ReplayStream source,
        PutOptions wanted,
        IProgress<long>? progress,
        CancellationToken cancel
    )
    {
        _tried.Add(to.File);
        wanted.OnOpened?.Invoke();
        source.BeforeEnd =
            to.QuotaLeft is { } left && wanted.Opening != Opening.Join
                ? size => CheckQuotaAsync(wanted, size, left, cancel)
                : null;
        TransferFault fault;
        try
        {
            if (wanted.Server is not { } server || !server.Serves(SignedCapability.Peek(to.Capability)!))
            {
                var length = wanted.Opening == Opening.Join ? null : wanted.Size; // A join sends only a list of parts.
                return await target.Client.DataPorts.PutAsync(to, source, length, progress, cancel);
            }

            (var sent, Held) = await server.SendAsync(to.Capability, source, cancel);
            return new(to.File, sent.Size, sent.Checksum!) { Modified = sent.Modified };
        }
        catch (PeerFault failed)
        {
            fault = new(failed.Fs, failed.Why, failed.Message) { Reason = failed.Reason };
        }
        catch (TransferFault failed)
        {
            fault = failed;
        }

        var stored = await RecoverAsync(fault, source, cancel);
        if (stored is null)
            progress?.Report(0);
        return stored;
    }

    /// <summary>
    /// Reserves quota for an upload whose size was unknown at its open, since others may have used it meanwhile. The
    /// commit refuses a size above <paramref name="left"/>, and reports any other error.
    /// </summary>
    private async Task CheckQuotaAsync(PutOptions wanted, ulong size, ulong left, CancellationToken cancel)
    {
        if (size > left || !QuotaReservations.IsNeeded(size, left))
            return;

        try
        {
            await target.Client.AskAsync<Done>(head => wanted.ToRequest(head, _path).AsQuotaCheck(size), cancel);
        }
        catch (EosException error) when (error.Why != Errno.QuotaExceeded)
        {
            // The upload was authorized at its open, and stays within the quota that was left then.
        }
    }

    /// <inheritdoc cref="AttemptAsync"/>
    private async Task<Stored?> RecoverAsync(TransferFault fault, ReplayStream source, CancellationToken cancel)
    {
        if (source.CanRewind && _busy.Covers(fault.Reason))
        {
            await _busy.WaitAsync(cancel); // A busy disk has not failed.
            return null;
        }

        source.ThrowIfFailed();
        var mayBeStored =
            fault.IsServerFault || (_tried.Count > 1 && fault.Why is Errno.Exists or Errno.Stale or Errno.Busy);
        if (mayBeStored && await FindEarlierSuccessAsync(cancel) is { } stored)
            return stored; // Only the response was lost.

        // Servers time out a client that sends no data.
        var hasStalled = fault.IsServerFault && source.LongestWait > _settings.Patience;
        if (hasStalled && (_retriesLeft == 0 || !source.CanRewind))
            throw new EosException(
                Errno.TimedOut,
                $"{_path}: the upload timed out because its source provided no data "
                    + $"for {source.LongestWait.TotalSeconds:0} s"
            );
        if (!fault.IsServerFault || _retriesLeft == 0)
            throw fault.ToEosException();
        if (!source.CanRewind)
            throw fault.ToEosException("; the upload was not retried because its source can't be read again");

        _retriesLeft--;
        _diskError = fault.Why == Errno.InputOutput ? fault : null;
        if (!hasStalled)
            Suspects.Add(fault.Fs);
        await _pause.WaitAsync(cancel);
        return null;
    }

    /// <summary>Returns the stored file if an earlier attempt succeeded despite its error; otherwise null.</summary>
    private async Task<Stored?> FindEarlierSuccessAsync(CancellationToken cancel)
    {
        try
        {
            return
                await target.Client.InfoAsync(_path, cancel) is FileInformation { File: var file }
                && _tried.Contains(file.Id)
                ? new Stored(file.Id, file.Content.Size, file.Content.Checksum) { Modified = file.Times.Modified }
                : null;
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            return null;
        }
    }
}

/// <summary>The path that an upload writes to. This one never changes.</summary>
internal class UploadTarget(EosClient client, string path)
{
    public virtual EosClient Client => client;

    /// <summary>Returns the path and the options for the next attempt.</summary>
    public virtual ValueTask<(string Path, PutOptions Options)> ResolveAsync(
        PutOptions options,
        CancellationToken cancel
    ) => new((path, options));

    /// <summary>Adapts to an error. Returns false if another attempt would fail too.</summary>
    public virtual bool TryRecover(EosException error) => false;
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
