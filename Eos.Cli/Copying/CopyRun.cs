using System.Collections.Concurrent;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Cli.Copying;

/// <summary>The progress counters of a copy command, shared by concurrent file copies.</summary>
internal sealed class CopyCounters(int files)
{
    private int _copied;
    private long _bytes;
    private int _errno;

    public int Files => files;
    public int Copied => _copied;
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>The errno of the first failure, or 0 if nothing has failed.</summary>
    public int Errno => _errno;

    public void AddBytes(long bytes) => Interlocked.Add(ref _bytes, bytes);

    public void Finished() => Interlocked.Increment(ref _copied);

    public void Failed(Errno why) => Interlocked.CompareExchange(ref _errno, (int)why, 0);
}

/// <summary>
/// Executes a copy plan: creates the directories, then copies the files in parallel. A failed file does not stop the
/// others, and all failures are reported at the end.
/// </summary>
internal sealed class CopyRun(Session session, FileCopier copier, int jobs)
{
    private readonly Lock _printing = new();
    private readonly ConcurrentQueue<EosException> _failures = new();

    /// <summary>Whether the start and end of each file copy are logged to standard error.</summary>
    public bool Traces { get; init; }

    public async Task RunAsync(CopyPlan plan, CopyCounters tally, bool printsChecksums, CancellationToken cancel)
    {
        foreach (var skipped in plan.Skipped)
            Fail(tally, skipped);
        try
        {
            var directories = new TargetDirectories(session, copier.MakeFolder, jobs);
            await directories.MakePrivateAsync(plan.Private, cancel);
            await directories.MakeAsync(plan.Directories, cancel);
            foreach (var lost in directories.Failures)
                Fail(tally, lost);
            var options = new ParallelOptions { MaxDegreeOfParallelism = jobs, CancellationToken = cancel };
            await Parallel.ForEachAsync(
                plan.Files.Where(file => !directories.HasFailed(file.To.Path)),
                options,
                async (file, token) => await CopyAsync(file, tally, printsChecksums, token)
            );
            FlushFolders(tally);
        }
        finally
        {
            foreach (var failure in _failures)
                session.Terminal.WriteFailure(failure);
        }
    }

    private async Task CopyAsync(FileCopy file, CopyCounters tally, bool printsChecksum, CancellationToken cancel)
    {
        var progress = new FileProgress(tally);
        var started = TimeProvider.System.GetTimestamp();
        if (Traces)
            Trace(
                $"{file.From} => {file.To} started, {file.Size?.ToString(CultureInfo.InvariantCulture) ?? "unknown"} bytes"
            );
        try
        {
            var copied = await copier.CopyAsync(file, progress, cancel);
            tally.Finished();
            if (Traces)
                Trace(
                    $"{file.From} => {file.To} finished, {copied.Size} bytes, checksum {copied.Checksum.Hex}, {TimeProvider.System.GetElapsedTime(started).TotalMilliseconds:0} ms"
                );
            if (printsChecksum)
                PrintChecksum(file.To, copied);
        }
        catch (EosException failure) when (failure.Why != Errno.NoNetwork)
        {
            progress.Undo();
            Fail(tally, failure);
        }
        catch (Exception local)
            when (local is IOException or UnauthorizedAccessException && file.To.Kind != TransferPathKind.Stream)
        {
            progress.Undo();
            Fail(
                tally,
                Failure.FromLocal((file.From.Kind == TransferPathKind.Local ? file.From : file.To).Path, local)
            );
        }
    }

    private void FlushFolders(CopyCounters tally)
    {
        try
        {
            copier.FlushFolders();
        }
        catch (EosException lost)
        {
            Fail(tally, lost);
        }
    }

    private void Fail(CopyCounters tally, EosException failure)
    {
        tally.Failed(failure.Why);
        _failures.Enqueue(failure);
    }

    private void Trace(string line)
    {
        lock (_printing)
            session.Terminal.Error.WriteLine("debug: " + line);
    }

    /// <summary>Prints to standard error if the data goes to standard output.</summary>
    private void PrintChecksum(TransferPath target, CopyResult copied)
    {
        var writer = target.Kind == TransferPathKind.Stream ? session.Terminal.Error : session.Out;
        lock (_printing)
            writer.WriteLine($"path={target} size={copied.Size} checksum={copied.Checksum.Hex}");
    }

    /// <summary>Converts the cumulative byte count of one file into increments of the shared counters.</summary>
    private sealed class FileProgress(CopyCounters tally) : IProgress<long>
    {
        private long _last;

        public void Report(long value)
        {
            tally.AddBytes(value - _last);
            _last = value;
        }

        public void Undo() => Report(0);
    }
}
