using Eos.Kernel;
using SQLitePCL;

namespace Eos.Kv;

/// <summary>
/// Looks for damage in a state's file before its member starts, and moves a damaged file aside. The member then starts
/// with an empty state, and fills it from its log or from the leader's snapshot.
/// </summary>
/// <param name="maxVerifiedBytes">A larger file is read whole only if it is suspect.</param>
internal sealed class StateCheck(string file, string cluster, StateSettings settings, long maxVerifiedBytes)
{
    private const string Diverged = "its digest differs from that of a majority of the members";

    private string Marker => file + "-suspect";

    private string Checksums => file + PageChecksums.Suffix;

    /// <summary>Has the next start verify all rows.</summary>
    public void MarkSuspect() => StableStorage.WriteFile(Marker, []);

    /// <summary>Has the next start discard the file, although its rows may match its own digest.</summary>
    public void MarkDiverged() => StableStorage.WriteFile(Marker, System.Text.Encoding.UTF8.GetBytes(Diverged));

    /// <summary>Returns what was wrong with the file that it has moved aside, or null if the file stays.</summary>
    /// <exception cref="StateRefused">It is damaged and can't be rebuilt. It stays where it is.</exception>
    public string? Run(bool canRebuild)
    {
        var damage = File.Exists(file) ? FindDamage() : null;
        if (damage is not null && !canRebuild)
            throw new StateRefused(file, damage, StateRefused.DamageCure) { IsDamage = true };

        if (damage is not null)
            MoveAside();
        File.Delete(Marker);
        return damage is null ? null : $"the state {file} {damage}";
    }

    private string? FindDamage()
    {
        var marker = new FileInfo(Marker);
        if (marker is { Exists: true, Length: > 0 })
            return $"is damaged: {Diverged}";

        var readsAll = marker.Exists || SqliteFile.SizeOf(file) <= maxVerifiedBytes;
        var damage = Inspect(readsAll, isStrict: false);
        if (damage is null || !File.Exists(Checksums))
            return damage;

        // The checksums themselves may be damaged or stale. The digest of the rows decides.
        MarkSuspect();
        File.Delete(Checksums);
        return Inspect(readsAll: true, isStrict: true) is null ? null : damage;
    }

    /// <summary>Errors that are not damage are left to the code that opens the file next.</summary>
    /// <param name="isStrict">A checksum was wrong, so a header that does not fit is damage too.</param>
    private string? Inspect(bool readsAll, bool isStrict)
    {
        try
        {
            using var db = StateDatabase.OpenReader(file, settings, settings.PageCacheBytes);
            db.Run(isStrict ? "BEGIN IMMEDIATE" : "BEGIN");
            if (StateDatabase.Identify(db, cluster).Format == StateDatabase.FormatOfOneTable && !isStrict)
                return null;

            var mark = StateMark.Load(db);
            var trouble = readsAll
                ? db.FindCorruption() ?? StateCare.Trouble(db, mark, () => false) ?? FindHiddenRow(db)
                : null;
            return trouble is null ? null : $"is damaged: {trouble}";
        }
        catch (SqliteFailure e)
        {
            var isSchemaError = e.Code == raw.SQLITE_ERROR || (isStrict && e.Code == raw.SQLITE_READONLY);
            return e.IsDamage || isSchemaError ? $"is damaged: {e.Message}" : null;
        }
        catch (StateRefused e)
        {
            return e.IsDamage || (isStrict && !StateRefused.MayPass(e)) ? e.What : null;
        }
    }

    /// <summary>One bit turns a key's type into text. Its bytes still fit the digest, but no lookup finds it.</summary>
    private static string? FindHiddenRow(SqliteFile db) =>
        StateCare.All(db, () => false).Any(row => StateTables.Get(db, row.Key.Span) is null)
            ? "a row is not found by its key"
            : null;

    /// <summary>The database goes first: SQLite ignores a write-ahead file that has none.</summary>
    private void MoveAside()
    {
        var aside = file + ".damaged";
        File.Delete(aside + "-wal");
        File.Delete(Checksums);
        File.Move(file, aside, overwrite: true);
        if (File.Exists(file + "-wal"))
            File.Move(file + "-wal", aside + "-wal");
        File.Delete(file + "-shm");
        StableStorage.FlushFolder(Path.GetDirectoryName(Path.GetFullPath(file))!);
    }
}
