using System.ComponentModel;
using Eos.Kernel;
using static Eos.Raft.RaftProtocol;

namespace Eos.Kv;

/// <summary>The result of verifying all rows.</summary>
/// <param name="At">The log position that was verified.</param>
/// <param name="Trouble">The error, or null if the rows match the digest.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StateVerdict(SnapshotInfo At, string Digest, long Rows, string? Trouble);

/// <summary>The statistics of a state. Sizes are in bytes.</summary>
/// <param name="At">The last applied position.</param>
/// <param name="Kept">The last durable position.</param>
/// <param name="Cached">The size of the rows in memory, including unwritten ones.</param>
/// <param name="Waiting">The size of the unwritten rows.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StateFigures(
    SnapshotInfo At,
    SnapshotInfo? Kept,
    string Digest,
    long Rows,
    long Cached,
    long Waiting,
    long FileSize,
    long WriteAheadSize,
    long SnapshotSize
);

/// <summary>Scans, verifies and copies a state file, on connections separate from the writer's.</summary>
internal static class StateMaintenance
{
    private const int CancellationCheckInterval = 4096;

    /// <summary>Enumerates all rows in order. Throws if the state is being closed.</summary>
    public static IEnumerable<KvRow> All(SqliteFile db, Func<bool> isClosing)
    {
        var count = 0;
        using var rows = StateTables.All(db);
        while (rows.Next())
        {
            if (++count % CancellationCheckInterval == 0 && isClosing())
                throw new OperationCanceledException("the state is being closed");
            yield return new KvRow(rows.Blob(0), rows.Blob(1));
        }
    }

    /// <summary>Reads the values of the configuration rows under a prefix, from a state that is not in use.</summary>
    public static List<string> ReadConfiguration(string file, string prefix, StateSettings settings)
    {
        using var reader = new StateReader(StateDatabase.OpenAlone(file, settings, settings.PageCacheBytes));
        byte[] from = [KeySpace.System, .. SystemKeys.Setting(SystemKeys.Bytes(prefix))];
        return [.. reader.Range(from, [.. from, byte.MaxValue]).Select(row => SystemKeys.Text(row.Value.Span))];
    }

    /// <summary>Enumerates all rows in order.</summary>
    /// <exception cref="StateRefused">The rows do not match the mark's digest; thrown after the last row.</exception>
    public static IEnumerable<KvRow> ReadVerified(SqliteFile db, StateMark mark, Func<bool> isClosing)
    {
        var digest = default(KvDigest);
        foreach (var row in All(db, isClosing))
        {
            digest = digest.With(row.Key.Span, row.Value.Span);
            yield return row;
        }
        if (Mismatch(digest, mark) is { } mismatch)
            throw StateRefused.Damaged(db.Path, mismatch);
    }

    /// <summary>Recomputes the digest from all rows and compares it with the stored one.</summary>
    public static StateVerdict Verify(string file, StateSettings settings, Func<bool> isClosing)
    {
        using var db = StateDatabase.OpenReader(file, settings, settings.PageCacheBytes);
        db.Run("BEGIN");
        var mark = StateMark.Load(db);
        return new StateVerdict(
            mark.Info(),
            mark.Machine.Digest.ToString(),
            mark.Machine.Digest.Rows,
            FindDamage(db, mark, isClosing) is { } trouble ? StateRefused.Damaged(file, trouble).Message : null
        );
    }

    /// <summary>Verifies a copy that no other connection has open.</summary>
    public static StateVerdict VerifyCopy(string file, StateSettings settings)
    {
        using var db = StateDatabase.OpenAlone(file, settings, settings.PageCacheBytes);
        var mark = StateMark.Load(db);
        var digest = mark.Machine.Digest;
        return new StateVerdict(mark.Info(), digest.ToString(), digest.Rows, FindDamage(db, mark, () => false));
    }

    /// <summary>Returns a description of the damage, or null if the rows match the mark's digest.</summary>
    public static string? FindDamage(SqliteFile db, StateMark mark, Func<bool> isClosing)
    {
        var digest = default(KvDigest);
        try
        {
            foreach (var row in All(db, isClosing))
                digest = digest.With(row.Key.Span, row.Value.Span);
        }
        catch (SqliteFailure e) when (e.IsDamage)
        {
            return e.Message;
        }
        return Mismatch(digest, mark);
    }

    private static string? Mismatch(KvDigest digest, StateMark mark) =>
        digest == mark.Machine.Digest
            ? null
            : $"its {digest.Rows} rows have the digest {digest}; expected {mark.Machine.Digest.Rows} rows with the digest {mark.Machine.Digest}";

    /// <summary>
    /// Writes a consistent copy of the state, with the same file name, into a new or empty folder. A partial copy is
    /// deleted.
    /// </summary>
    /// <exception cref="IOException">The folder can't be used, or the write failed.</exception>
    public static StateMark Copy(string file, string folder, StateSettings settings, Func<bool>? isClosing = null)
    {
        Directory.CreateDirectory(folder);
        if (Directory.EnumerateFileSystemEntries(folder).Any())
            throw new IOException($"the folder {folder} is not empty");
        var target = Path.Combine(folder, Path.GetFileName(file));
        try
        {
            using (var db = StateDatabase.OpenReader(file, settings, settings.PageCacheBytes))
                CopyInto(db, target + ".new", isClosing ?? (() => false));
            using (var handle = File.OpenHandle(target + ".new", FileMode.Open, FileAccess.ReadWrite))
                StableStorage.FlushFile(handle, target);
            File.Move(target + ".new", target);
            StableStorage.FlushFolder(folder);
            using var copy = StateDatabase.OpenAlone(target, settings, settings.PageCacheBytes);
            return StateMark.Load(copy);
        }
        catch
        {
            File.Delete(target + ".new");
            File.Delete(target);
            throw;
        }
    }

    /// <summary>Writes a compacted copy of the database to a new file, which the caller syncs.</summary>
    public static void CopyInto(SqliteFile db, string target, Func<bool> isClosing)
    {
        db.InterruptWhen(isClosing);
        try
        {
            db.Query("VACUUM INTO ?1").Bind(1, target).Run();
        }
        catch (SqliteFailure e) when (!e.IsDamage)
        {
            throw new IOException($"{target} can't be written: {e.Message}", e); // SQLite's error names the source.
        }
    }
}
