using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Raft;

[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RaftLogIdentity(string Cluster, MemberId Member);

/// <summary>The log state that a member starts with. The batches stay on disk, so the view's tail is empty.</summary>
/// <param name="Memberships">The memberships in the log, oldest first.</param>
/// <param name="LogTime">The log time of the last entry, even if that entry has been trimmed.</param>
/// <param name="Folder">A random id of the member's folder, generated when the log was created.</param>
/// <param name="Traces">The last known log state of each other member.</param>
/// <param name="Expected">The position of a pending snapshot: the only state that may be ahead of the log.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RaftLogContents(
    Term Term,
    MemberId? Vote,
    LogView View,
    ImmutableArray<(LogIndex At, Membership Membership)> Memberships,
    TimeSpan LogTime,
    LogPosition Expected,
    string Folder,
    ImmutableDictionary<MemberId, MemberTrace> Traces
);

/// <summary>Batches read from the log, and the position that precedes them.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RaftLogSlice(LogPosition Previous, ImmutableArray<LogBatch> Batches);

/// <summary>Thrown when a file can't be used as this member's log. The message names the file and the remedy.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RaftLogRefused : Exception
{
    internal const string DamageRemedy =
        ". A member that has lost data must not vote. While a majority of the members is running, the node is removed (raft-remove-member) and added again (raft-add-observer) automatically. Otherwise restore from this folder or from a backup: eos restore FROM --data FOLDER --cluster NEW-ID (see the runbook)";

    internal RaftLogRefused(string subject, string what, string cure, Exception? cause = null)
        : base($"{subject} {what}{cure}", cause) => What = what;

    /// <summary>The problem, without the file name and the remedy, such as <c>is damaged: …</c>.</summary>
    public string What { get; }

    /// <summary>Whether the log is damaged, missing or outdated, rather than foreign, locked or unreadable.</summary>
    internal bool IsDamage { get; init; }

    internal static RaftLogRefused File(string file, string what, string cure, Exception? cause = null) =>
        new($"the Raft log {file}", what, cure, cause);

    internal static RaftLogRefused Damaged(string file, string what, Exception? cause = null) =>
        new($"the Raft log {file}", $"is damaged: {what}", DamageRemedy, cause) { IsDamage = true };

    internal static RaftLogRefused Missing(string file) =>
        new($"the Raft log {file}", "is missing", $". Restore the file if you still have it{DamageRemedy}")
        {
            IsDamage = true,
        };

    internal static RaftLogRefused FromFailure(SqliteFailure e, string file) =>
        e switch
        {
            { IsDamage: true } or { Code: SQLitePCL.raw.SQLITE_ERROR } => Damaged(file, e.Message, e),
            { IsBusy: true } => File(file, "is in use by another process", ": stop that process first", e),
            _ => Unusable(file, e),
        };

    internal static RaftLogRefused Unusable(string file, Exception e) =>
        File(
            file,
            $"can't be opened: {e.Message}",
            ". Make sure that its folder exists, is writable and has free space",
            e
        );

    /// <summary>Checks whether an error may be transient. All other errors are permanent.</summary>
    internal static bool IsTransient(Exception failure) =>
        failure is SqliteFailure { IsDamage: false } or IOException or UnauthorizedAccessException;
}

/// <summary>Opens a log file exclusively and verifies its owner.</summary>
internal static class RaftLogFile
{
    private const int ApplicationId = 0x456f7352; // "EosR", stored in the file header
    private const int Format = 2;

    /// <summary>Opens a log file, and returns once its contents are on stable storage.</summary>
    /// <exception cref="RaftLogRefused">The file can't be used as this member's log.</exception>
    public static SqliteFile Open(string file, RaftLogIdentity identity, bool create, RaftLogSettings settings)
    {
        if (!create && !File.Exists(file))
            throw RaftLogRefused.Missing(file);
        SqliteFile? db = null;
        try
        {
            SyncAfterCrash(file, identity, settings);
            db = OpenExclusive(file, identity, create, settings, out var isNew);
            Prepare(db, settings);
            if (isNew)
                CreateSchema(db, identity, create);
            // SQLite also syncs the folder, but ignores errors.
            StableStorage.FlushFolder(Path.GetDirectoryName(Path.GetFullPath(file))!);
            return db;
        }
        catch (Exception e)
        {
            db?.Dispose();
            if (e is SqliteFailure failure)
                throw RaftLogRefused.FromFailure(failure, file);
            if (e is IOException or UnauthorizedAccessException)
                throw RaftLogRefused.Unusable(file, e);
            throw;
        }
    }

    /// <summary>
    /// Drops the cached pages of the database and rewrites its write-ahead file. After a crash during a commit or a
    /// failed fsync, the page cache may hold data that is not on disk and not marked dirty, and SQLite would read it.
    /// The database needs no rewrite, because the write-ahead file holds everything that was not synced to it.
    /// </summary>
    private static void SyncAfterCrash(string file, RaftLogIdentity identity, RaftLogSettings settings)
    {
        var ahead = file + "-wal";
        if (!File.Exists(file) || !File.Exists(ahead))
            return;
        var db = OpenExclusive(file, identity, create: false, settings, out _);
        try
        {
            StableStorage.WriteAgain(ahead);
            StableStorage.Forget(file); // Must come last, because it releases the file lock.
        }
        finally
        {
            db.Abandon();
        }
    }

    /// <summary>Opens the database with an exclusive lock, so SQLite needs no shared memory file.</summary>
    private static SqliteFile OpenExclusive(
        string file,
        RaftLogIdentity identity,
        bool create,
        RaftLogSettings settings,
        out bool isNew
    )
    {
        var db = SqliteFile.Open(file, create, settings.LockWait);
        try
        {
            db.Run("PRAGMA locking_mode = EXCLUSIVE");
            isNew = db.Number("PRAGMA application_id") == 0 && db.Number("SELECT count(*) FROM sqlite_master") == 0;
            if (isNew)
                db.Run($"PRAGMA page_size = {RaftLogRows.PageSize}");
            if (isNew)
                db.Run("PRAGMA auto_vacuum = INCREMENTAL");
            if (!isNew)
                CheckOwner(db, identity);
            return db;
        }
        catch
        {
            db.Dispose();
            throw;
        }
    }

    /// <summary>Returns the owner of a log file.</summary>
    /// <exception cref="RaftLogRefused">The file is not a readable Raft log.</exception>
    public static RaftLogIdentity OwnerOf(string file, RaftLogSettings settings)
    {
        SqliteFile? db = null;
        try
        {
            return OwnerOf(db = SqliteFile.Open(file, create: false, settings.LockWait));
        }
        catch (SqliteFailure e)
        {
            throw RaftLogRefused.FromFailure(e, file);
        }
        finally
        {
            db?.Dispose();
        }
    }

    private static void Prepare(SqliteFile db, RaftLogSettings settings)
    {
        db.Run("PRAGMA journal_mode = WAL");
        db.Run("PRAGMA synchronous = FULL");
        db.Run("PRAGMA wal_autocheckpoint = 0"); // Automatic checkpoints do not report errors.
        db.Run($"PRAGMA journal_size_limit = {settings.CheckpointAfter * 2}");
    }

    private static void CreateSchema(SqliteFile db, RaftLogIdentity identity, bool create)
    {
        if (!create)
            throw RaftLogRefused.Damaged(db.Path, "it is empty");
        db.Run("BEGIN IMMEDIATE");
        db.Run($"PRAGMA application_id = {ApplicationId}");
        db.Run($"PRAGMA user_version = {Format}");
        db.Run(
            "CREATE TABLE identity (id INTEGER PRIMARY KEY, cluster TEXT NOT NULL, member TEXT NOT NULL, folder "
                + "TEXT NOT NULL) WITHOUT ROWID"
        );
        db.Query("INSERT INTO identity (id, cluster, member, folder) VALUES (1, ?1, ?2, lower(hex(randomblob(16))))")
            .Bind(1, identity.Cluster)
            .Bind(2, identity.Member.Value)
            .Run();
        RaftLogRows.Create(db);
        db.Run("COMMIT");
    }

    private static void CheckOwner(SqliteFile db, RaftLogIdentity identity)
    {
        if (OwnerOf(db) is var owner && owner != identity)
            throw RaftLogRefused.File(
                db.Path,
                $"belongs to member {owner.Member} of cluster {owner.Cluster}, not to {identity.Member} of "
                    + $"{identity.Cluster}",
                ": start this node with its own data folder, or correct its name"
            );
    }

    private static RaftLogIdentity OwnerOf(SqliteFile db)
    {
        if (db.Number("PRAGMA application_id") != ApplicationId)
            throw RaftLogRefused.File(
                db.Path,
                "is a database, but not a Raft log",
                ": give the node a data folder of its own, or move the file away"
            );
        var format = db.Number("PRAGMA user_version");
        if (format != Format)
            throw RaftLogRefused.File(
                db.Path,
                $"has format {format}, but this version of Eos supports only format {Format}",
                ": start the version that wrote it"
            );
        using var row = db.Query("SELECT cluster, member FROM identity WHERE id = 1").Rows();
        return row.Next()
            ? new RaftLogIdentity(row.Text(0), new MemberId(row.Text(1)))
            : throw RaftLogRefused.Damaged(db.Path, "its identity row is missing");
    }
}
