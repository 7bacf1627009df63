using Eos.Kernel;

namespace Eos.Kv;

/// <summary>
/// Compacts a state file while it is being written. The file is vacuumed into a copy, and concurrent changes are
/// applied to the copy. Only the final changes and the rename need the state to be closed.
/// </summary>
internal sealed class StateCompaction : IDisposable
{
    private const string CopySuffix = "-compact";
    private const string SpoolSuffix = "-changes";

    /// <summary>The max bytes of changes left to apply while the state is closed.</summary>
    private const long MaxFinalBytes = 256 << 10;

    /// <summary>The max number of catch-up rounds, in case the writer is as fast as the compaction.</summary>
    private const int MaxRounds = 16;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly string _file;
    private readonly string _copy;
    private readonly StateSettings _settings;
    private readonly StateWriter _writer;
    private readonly ChangeSpool _changes;
    private GradualDeletion? _replaced;

    private StateCompaction(string file, StateSettings settings, StateWriter writer)
    {
        _file = file;
        _copy = file + CopySuffix;
        _settings = settings;
        _writer = writer;
        _changes = new ChangeSpool(_copy + SpoolSuffix);
    }

    /// <summary>Deletes the temporary files of a compaction.</summary>
    public static void Clean(string file)
    {
        foreach (var suffix in new[] { "", "-journal", SpoolSuffix, PageChecksums.Suffix })
            File.Delete(file + CopySuffix + suffix);
    }

    public static string Describe(string file, Exception error) =>
        $"{file} could not be compacted and was left as it was: {ErrorText.Of(error)}";

    /// <summary>Makes a copy that lacks only the latest changes. This reads the whole file.</summary>
    public static StateCompaction Prepare(string file, StateSettings settings, StateWriter writer, Func<bool> isClosing)
    {
        Clean(file);
        var compaction = new StateCompaction(file, settings, writer);
        try
        {
            compaction.Copy(isClosing);
            compaction.CatchUp(isClosing);
            return compaction;
        }
        catch
        {
            compaction.Dispose();
            throw;
        }
    }

    /// <summary>Replaces the closed state file. Returns null, or an error if the file is left unchanged.</summary>
    /// <exception cref="IOException">It is unknown which of the two files a crash would leave.</exception>
    public string? Install()
    {
        try
        {
            if (_writer.IsLost || new FileInfo(_file + "-wal") is { Exists: true, Length: > 0 })
                throw new IOException("its write-ahead file could not be emptied");
            using (var db = StateDatabase.OpenAlone(_file, _settings, _settings.PageCacheBytes))
                ApplyChanges(StateMark.Load(db));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or SqliteFailure or StateRefused)
        {
            return Describe(_file, e);
        }

        var replaced = new GradualDeletion(_file);
        StateDatabase.Replace(_file, _copy);
        _replaced = replaced;
        return null;
    }

    public void Dispose()
    {
        _writer.SpoolTo(null);
        _changes.Dispose();
        Clean(_file);
        using (_replaced)
            _replaced?.Free();
    }

    private void Copy(Func<bool> isClosing)
    {
        using var db = StateDatabase.OpenReader(_file, _settings, _settings.PageCacheBytes);
        CheckFreeSpace(db);
        if (PageChecksums.Of(db).IsEnabled)
            File.WriteAllBytes(_copy + PageChecksums.Suffix, []);

        // A flush may end up in both the copy and the spool, which is harmless.
        _writer.SpoolTo(_changes);
        _writer.TrackLongRead(begins: true);
        try
        {
            StateMaintenance.CopyInto(db, _copy, isClosing);
        }
        finally
        {
            _writer.TrackLongRead(begins: false);
        }
    }

    /// <summary>Requires space for the copy, plus half its size for concurrent changes.</summary>
    private void CheckFreeSpace(SqliteFile db)
    {
        var pages = db.Number("PRAGMA page_count") - db.Number("PRAGMA freelist_count");
        var needed = pages * db.Number("PRAGMA page_size") * 3 / 2;
        var free = new DriveInfo(Path.GetDirectoryName(_file)!).AvailableFreeSpace;
        if (free < needed)
            throw new IOException(
                $"not enough free space for compaction: {needed} bytes are needed, {free} are available"
            );
    }

    private void CatchUp(Func<bool> isClosing)
    {
        // The WAL has grown during the copy. Checkpoint it now, so that closing the state is quick.
        var checkpoint = new ManualResetEventSlim();
        _writer.Checkpoint(checkpoint.Set);
        while (!checkpoint.Wait(PollInterval))
            if (isClosing())
                throw new OperationCanceledException("the state is being closed");

        var rounds = 0;
        do ApplyChanges(final: null);
        while (_changes.UnreadBytes > MaxFinalBytes && ++rounds < MaxRounds && !isClosing());
    }

    /// <param name="final">The mark that the copy must reach, or null if more changes may follow.</param>
    private void ApplyChanges(StateMark? final)
    {
        using (var db = StateDatabase.OpenAlone(_copy, _settings, _settings.PageCacheBytes))
        {
            db.Run("PRAGMA journal_mode = OFF");
            db.Run("PRAGMA synchronous = OFF");
            db.Run("BEGIN");
            var mark = StateMark.Load(db);
            var digest = _changes.Read().Aggregate(mark.Machine.Digest, (sum, row) => Apply(db, row, sum));
            if (final is not null && digest != final.Machine.Digest)
                throw new IOException($"its copy has the digest {digest} instead of {final.Machine.Digest}");

            var machine = mark.Machine with { Digest = digest };
            (final ?? mark with { Machine = machine }).Save(db);
            db.Run("COMMIT");
            PageChecksums.Of(db).Sync();
        }

        using var handle = File.OpenHandle(_copy, FileMode.Open, FileAccess.ReadWrite);
        StableStorage.FlushFile(handle, _copy);
    }

    private static KvDigest Apply(SqliteFile db, ChangedRow row, KvDigest digest)
    {
        if (StateTables.Get(db, row.Key) is { } old)
            digest = digest.Without(row.Key, old);
        if (row.Value is null)
        {
            StateTables.Delete(db, row.Key);
            return digest;
        }

        StateTables.Put(db, row.Key, row.Value);
        return digest.With(row.Key, row.Value);
    }
}
