using System.ComponentModel;
using Eos.Kernel;
using Eos.Raft;

namespace Eos.Kv;

/// <summary>
/// The exception thrown when a member can't use its state file. The message names the file and the remedy.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StateRefused(string file, string what, string cure, Exception? cause = null)
    : Exception($"the state {file} {what}{cure}", cause)
{
    internal const string DamageRemedy =
        ". A member rebuilds its state by itself if there are other members, or if its log is complete. Otherwise "
        + "restore a backup: eos restore BACKUP --data FOLDER --cluster NEW-ID (see the runbook)";

    /// <summary>Whether the file is corrupt, as opposed to foreign, in use or on a failing disk.</summary>
    internal bool IsDamage { get; init; }

    /// <summary>The problem, without the file name and remedy, such as <c>is damaged: …</c>.</summary>
    public string What => what;

    internal static StateRefused Damaged(string file, string what, Exception? cause = null) =>
        new(file, $"is damaged: {what}", DamageRemedy, cause) { IsDamage = true };

    internal static StateRefused FromFailure(SqliteFailure e, string file) =>
        e switch
        {
            { IsDamage: true } => Damaged(file, e.Message, e),
            { IsBusy: true } => new StateRefused(file, "is in use by another process", ": stop that process first", e),
            _ => Unusable(file, e),
        };

    internal static StateRefused Unusable(string file, Exception e) =>
        new(
            file,
            $"can't be opened: {e.Message}",
            ". Make sure that its folder exists, is writable and has free space",
            e
        );

    /// <summary>Checks whether the failure is a disk error, which may be transient.</summary>
    internal static bool IsTransient(Exception failure) =>
        failure is SqliteFailure { IsDamage: false } or IOException or UnauthorizedAccessException
        || failure is StateRefused { InnerException: { } cause } && IsTransient(cause);
}

/// <summary>Opens connections to a state file and validates its identity, in constant time.</summary>
internal static class StateDatabase
{
    private const int ApplicationId = 0x456f7353; // "EosS", in the header of the file
    public const int SingleTableFormat = 1;

    /// <summary>
    /// The format in the file's header; see docs/reference/compatibility.md. Format 3 has the tables of format 2,
    /// with rows that earlier versions would misread.
    /// </summary>
    public const int Format = 3;

    /// <summary>
    /// Opens the write connection, creating the file if needed. Existing contents are durable on return.
    /// </summary>
    /// <exception cref="StateRefused">The file is unusable.</exception>
    public static SqliteFile OpenWriter(string file, StateOrigin origin, StateSettings settings)
    {
        RewriteWal(file, settings);
        return OpenAndPrepare(file, settings, create: true, db =>
        {
            var isNew = db.Number("PRAGMA application_id") == 0 && db.Number("SELECT count(*) FROM sqlite_master") == 0;
            if (isNew)
                CreateSchema(db, settings);
            else
                Open(db, origin.Cluster);
            ConfigureWriter(db, settings);
            if (isNew)
                Initialize(
                    db,
                    origin.Cluster,
                    new StateMark(LogPosition.Start, TimeSpan.Zero, origin.Founders, default)
                );
        });
    }

    /// <summary>
    /// Rewrites a closed file after a disk error. On return, its contents are durable and the WAL is empty.
    /// </summary>
    /// <exception cref="StateRefused">
    /// The disk is still failing (<see cref="StateRefused.IsTransient"/>), or the file is damaged.
    /// </exception>
    public static void Recover(string file, StateOrigin origin, StateSettings settings)
    {
        var db = OpenWriter(file, origin, settings);
        try
        {
            if (db.Number("PRAGMA wal_checkpoint(TRUNCATE)") != 0)
                throw new IOException($"{file} is being read and can't be rewritten yet");
        }
        catch (SqliteFailure e)
        {
            throw StateRefused.FromFailure(e, file);
        }
        finally
        {
            db.Abandon();
        }
    }

    /// <summary>
    /// Opens a read connection that never checkpoints. Only the writer may, because it handles the errors.
    /// </summary>
    public static SqliteFile OpenReader(string file, StateSettings settings, long pageCache)
    {
        var db = OpenAlone(file, settings, pageCache);
        db.LeaveWriteAhead();
        return db;
    }

    /// <summary>Opens a file that has no writer.</summary>
    public static SqliteFile OpenAlone(string file, StateSettings settings, long pageCache) =>
        OpenAndPrepare(file, settings, create: false, db => CachePages(db, pageCache));

    /// <summary>Returns the file's cluster id, and upgrades an older format so that it can be read.</summary>
    /// <exception cref="StateRefused">The file is unusable.</exception>
    public static string OwnerOf(string file, StateSettings settings)
    {
        var owner = "";
        OpenAndPrepare(file, settings, create: false, db => owner = Open(db)).Dispose();
        return owner;
    }

    /// <summary>Durably assigns the state to another cluster, with the given mark.</summary>
    public static void ChangeCluster(string file, string cluster, StateMark mark, StateSettings settings)
    {
        using var db = OpenAndPrepare(file, settings, create: false, db =>
        {
            ConfigureWriter(db, settings);
            db.Run("PRAGMA synchronous = FULL");
            db.Run("BEGIN IMMEDIATE");
            db.Query("UPDATE identity SET cluster = ?1").Bind(1, cluster).Run();
            mark.Save(db);
            db.Run("COMMIT");
            db.Run("PRAGMA wal_checkpoint(TRUNCATE)");
        });
    }

    /// <summary>Creates a file for a bulk load, without a WAL. The caller syncs it.</summary>
    public static SqliteFile OpenBuilder(string file, string cluster, StateMark mark, StateSettings settings) =>
        OpenAndPrepare(file, settings, create: true, db =>
        {
            CreateSchema(db, settings);
            db.Run("PRAGMA journal_mode = OFF");
            db.Run("PRAGMA synchronous = OFF");
            Initialize(db, cluster, mark);
        });

    /// <summary>
    /// Renames a synced database over a closed state file. A crash leaves one of the two, and never with the other's
    /// checksums.
    /// </summary>
    public static void Replace(string file, string replacement)
    {
        var folder = Path.GetDirectoryName(file)!;
        var wal = new FileInfo(file + "-wal");
        if (wal is { Exists: true, Length: > 0 })
            throw new IOException($"{wal.FullName} could not be emptied, so {replacement} can't replace the state");

        wal.Delete();
        File.Delete(file + "-shm");
        File.Delete(file + PageChecksums.Suffix);
        StableStorage.FlushFolder(folder);
        File.Move(replacement, file, overwrite: true);
        StableStorage.FlushFolder(folder);
        if (File.Exists(replacement + PageChecksums.Suffix))
            File.Move(replacement + PageChecksums.Suffix, file + PageChecksums.Suffix);
    }

    private static SqliteFile OpenAndPrepare(
        string file,
        StateSettings settings,
        bool create,
        Action<SqliteFile> prepare
    )
    {
        SqliteFile? db = null;
        try
        {
            db = SqliteFile.OpenVerified(file, create, settings.LockWait);
            prepare(db);
            return db;
        }
        catch (Exception e)
        {
            db?.Abandon();
            if (e is SqliteFailure failure)
                throw StateRefused.FromFailure(failure, file);
            throw;
        }
    }

    /// <summary>
    /// After a kill or a failed fsync, the page cache may hold data that never reached the disk. This drops the cached
    /// pages and rewrites the WAL from the disk. The database needs no rewrite, because the WAL has all its unsynced
    /// pages.
    /// </summary>
    private static void RewriteWal(string file, StateSettings settings)
    {
        var ahead = new FileInfo(file + "-wal");
        if (!File.Exists(file) || ahead is not { Exists: true, Length: > 0 })
            return;
        using var db = OpenAndPrepare(file, settings, create: false, db =>
        {
            db.LeaveWriteAhead();
            db.Run("PRAGMA locking_mode = EXCLUSIVE"); // Others could read stale pages.
            if (db.Number("PRAGMA application_id") != ApplicationId)
                return; // The file is rejected later, unchanged.
            try
            {
                StableStorage.WriteAgain(ahead.FullName);
                StableStorage.Forget(file); // Must be last: it releases the lock.
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw StateRefused.Unusable(file, e);
            }
        });
    }

    private static void CreateSchema(SqliteFile db, StateSettings settings)
    {
        db.Run($"PRAGMA page_size = {settings.PageSize}");
        db.Run("PRAGMA auto_vacuum = INCREMENTAL");
    }

    private static void ConfigureWriter(SqliteFile db, StateSettings settings)
    {
        db.Run("PRAGMA journal_mode = WAL");
        db.Run("PRAGMA synchronous = NORMAL");
        db.Run("PRAGMA wal_autocheckpoint = 0");
        CachePages(db, settings.PageCacheBytes);
        db.Run($"PRAGMA journal_size_limit = {settings.CheckpointAfter * 2}");
    }

    private static void CachePages(SqliteFile db, long bytes) =>
        db.Run($"PRAGMA cache_size = -{Math.Max(1, bytes >> 10)}");

    private static void Initialize(SqliteFile db, string cluster, StateMark mark)
    {
        db.Run("BEGIN IMMEDIATE");
        db.Run($"PRAGMA application_id = {ApplicationId}");
        db.Run($"PRAGMA user_version = {Format}");
        db.Run("CREATE TABLE identity (id INTEGER PRIMARY KEY, cluster TEXT NOT NULL) WITHOUT ROWID");
        db.Query("INSERT INTO identity (id, cluster) VALUES (1, ?1)").Bind(1, cluster).Run();
        db.Run(
            "CREATE TABLE mark (id INTEGER PRIMARY KEY, term INTEGER NOT NULL, position INTEGER NOT NULL, time "
                + "INTEGER NOT NULL, members BLOB NOT NULL, applied INTEGER NOT NULL, applied_time INTEGER NOT NULL, "
                + "high INTEGER NOT NULL, low INTEGER NOT NULL, rows INTEGER NOT NULL, crc INTEGER NOT NULL) "
                + "WITHOUT ROWID"
        );
        StateTables.CreateSmall(db);
        StateTables.CreateLarge(db);
        mark.Save(db);
        db.Run("COMMIT");
    }

    /// <summary>Validates the file, upgrades its format, and returns its cluster id.</summary>
    /// <param name="cluster">The required cluster id, or null for any.</param>
    private static string Open(SqliteFile db, string? cluster = null)
    {
        var (owner, format) = Identify(db, cluster);
        if (format == SingleTableFormat)
            StateConversion.Begin(db);
        else if (format < Format)
            db.Run($"PRAGMA user_version = {Format}");
        return owner;
    }

    /// <summary>Validates the file without changing it.</summary>
    /// <param name="cluster">The required cluster id, or null for any.</param>
    /// <exception cref="StateRefused">The file is unusable.</exception>
    public static (string Owner, long Format) Identify(SqliteFile db, string? cluster)
    {
        if (db.Number("PRAGMA application_id") != ApplicationId)
            throw new StateRefused(
                db.Path,
                "is a database, but not an Eos state file",
                ": give the node a data folder of its own, or move the file away"
            );
        var format = db.Number("PRAGMA user_version");
        if (format is < SingleTableFormat or > Format)
            throw new StateRefused(
                db.Path,
                $"has format {format}, but this version of Eos supports up to {Format}",
                ": start the version that wrote it"
            );
        CheckLength(db);
        var owner = OwnerOf(db);
        if (cluster is not null && owner != cluster)
            throw new StateRefused(
                db.Path,
                $"belongs to cluster {owner}, not to {cluster}",
                ": start this node with its own data folder, or correct the cluster's name"
            );
        return (owner, format);
    }

    private static string OwnerOf(SqliteFile db)
    {
        using var row = db.Query("SELECT cluster FROM identity WHERE id = 1").Rows();
        return row.Next() ? row.Text(0) : throw StateRefused.Damaged(db.Path, "it has no cluster id");
    }

    /// <summary>Detects truncation: the database and its WAL together must be large enough for all pages.</summary>
    private static void CheckLength(SqliteFile db)
    {
        var bytes = SqliteFile.SizeOf(db.Path);
        var expected = db.Number("PRAGMA page_count") * db.Number("PRAGMA page_size");
        if (bytes < expected)
            throw StateRefused.Damaged(db.Path, $"it has only {bytes} bytes of {expected}");
    }
}
