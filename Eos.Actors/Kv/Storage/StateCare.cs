using System.ComponentModel;
using Eos.Kernel;
using static Eos.Raft.RaftProtocol;

namespace Eos.Kv;

/// <summary>What checking all rows found.</summary>
/// <param name="At">The state that was checked.</param>
/// <param name="Trouble">Null: the rows are those that the digest tells of.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StateVerdict(SnapshotInfo At, string Digest, long Rows, string? Trouble);

/// <summary>Sizes of a state. Bytes.</summary>
/// <param name="At">Up to where it is applied.</param>
/// <param name="Kept">Up to where it is on stable storage.</param>
/// <param name="Cached">Rows in memory, with those that wait to be written.</param>
/// <param name="Waiting">Rows that wait to be written.</param>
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

/// <summary>Work on all rows of a state's file, on connections of its own beside the one that writes.</summary>
internal static class StateCare
{
    private const int LookEvery = 4096;

    /// <summary>All rows in order; ends in an exception when the state is being closed.</summary>
    public static IEnumerable<KvRow> All(SqliteFile db, Func<bool> isClosing)
    {
        var count = 0;
        using var rows = StateTables.All(db);
        while (rows.Next())
        {
            if (++count % LookEvery == 0 && isClosing())
                throw new OperationCanceledException("the state is being closed");
            yield return new KvRow(rows.Blob(0), rows.Blob(1));
        }
    }

    /// <summary>All rows in order. After the last one it throws if they do not have the digest of the mark.</summary>
    /// <exception cref="StateRefused"/>
    public static IEnumerable<KvRow> Verified(SqliteFile db, StateMark mark, Func<bool> isClosing)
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

    /// <summary>Computes the digest from all rows and compares it with the one that was kept up to date.</summary>
    public static StateVerdict Verify(string file, StateSettings settings, Func<bool> isClosing)
    {
        using var db = StateDatabase.OpenReader(file, settings, settings.PageCacheBytes);
        db.Run("BEGIN");
        var mark = StateMark.Load(db);
        return new StateVerdict(
            mark.Info(),
            mark.Machine.Digest.ToString(),
            mark.Machine.Digest.Rows,
            Trouble(db, mark, isClosing) is { } trouble ? StateRefused.Damaged(file, trouble).Message : null
        );
    }

    /// <summary>The same of a copy that nobody else has open.</summary>
    public static StateVerdict VerifyCopy(string file, StateSettings settings)
    {
        using var db = StateDatabase.OpenAlone(file, settings, settings.PageCacheBytes);
        var mark = StateMark.Load(db);
        var digest = mark.Machine.Digest;
        return new StateVerdict(mark.Info(), digest.ToString(), digest.Rows, Trouble(db, mark, () => false));
    }

    /// <summary>What is wrong with the rows; null: they are those that the mark tells of.</summary>
    public static string? Trouble(SqliteFile db, StateMark mark, Func<bool> isClosing)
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
            : $"its {digest.Rows} rows have the digest {digest}; it should have {mark.Machine.Digest.Rows} with "
                + $"{mark.Machine.Digest}";

    /// <summary>
    /// Writes a copy of the state, of one moment, as a file of that name in a new or empty folder. Leaves none behind
    /// that may not be whole.
    /// </summary>
    /// <exception cref="IOException">The folder can't be used, or its disk does not store.</exception>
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

    /// <summary>Writes the database without gaps to a new file, which the caller syncs.</summary>
    public static void CopyInto(SqliteFile db, string target, Func<bool> isClosing)
    {
        db.InterruptWhen(isClosing);
        try
        {
            db.Query("VACUUM INTO ?1").Bind(1, target).Run();
        }
        catch (SqliteFailure e) when (!e.IsDamage)
        {
            throw new IOException($"{target} can't be written: {e.Message}", e); // SQLite names the state
        }
    }
}
