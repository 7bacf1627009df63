using Eos.Kernel;
using SQLitePCL;

namespace Eos.Kv;

/// <summary>
/// Checks a state file before its member starts, and moves a damaged file aside. The member then starts with an empty
/// state, and fills it from its log or from the leader's snapshot.
/// </summary>
/// <param name="maxVerifiedBytes">A larger file is fully read only if it is marked as suspect.</param>
internal sealed class StateCheck(string file, string cluster, StateSettings settings, long maxVerifiedBytes)
{
    private const string Diverged = "its digest differs from that of a majority of the members";

    private string Marker => file + "-suspect";

    private string Checksums => file + PageChecksums.Suffix;

    /// <summary>Makes the next start verify all rows.</summary>
    public void MarkSuspect() => StableStorage.WriteFile(Marker, []);

    /// <summary>Makes the next start discard the file, even if its rows match its own digest.</summary>
    public void MarkDiverged() => StableStorage.WriteFile(Marker, System.Text.Encoding.UTF8.GetBytes(Diverged));

    /// <summary>Returns the damage if the file was moved aside, or else null.</summary>
    /// <exception cref="StateRefused">The file is damaged and can't be rebuilt. It is left in place.</exception>
    public string? Run(bool canRebuild)
    {
        var damage = File.Exists(file) ? FindDamage() : null;
        if (damage is not null && !canRebuild)
            throw new StateRefused(file, damage, StateRefused.DamageRemedy) { IsDamage = true };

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

        // The page checksums may themselves be damaged or stale, so rely on the digest of the rows.
        MarkSuspect();
        File.Delete(Checksums);
        return Inspect(readsAll: true, isStrict: true) is null ? null : damage;
    }

    /// <summary>Returns the damage found, or null. Other errors surface when the file is next opened.</summary>
    /// <param name="isStrict">Whether a bad header counts as damage too, after a checksum mismatch.</param>
    private string? Inspect(bool readsAll, bool isStrict)
    {
        try
        {
            using var db = StateDatabase.OpenReader(file, settings, settings.PageCacheBytes);
            db.Run(isStrict ? "BEGIN IMMEDIATE" : "BEGIN");
            if (StateDatabase.Identify(db, cluster).Format == StateDatabase.SingleTableFormat && !isStrict)
                return null;

            var mark = StateMark.Load(db);
            var trouble = readsAll
                ? db.FindCorruption() ?? StateMaintenance.FindDamage(db, mark, () => false) ?? FindHiddenRow(db)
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
            return e.IsDamage || (isStrict && !StateRefused.IsTransient(e)) ? e.What : null;
        }
    }

    /// <summary>Finds a key that a bit flip turned into text. It still fits the digest, but lookups miss it.</summary>
    private static string? FindHiddenRow(SqliteFile db) =>
        StateMaintenance.All(db, () => false).Any(row => StateTables.Get(db, row.Key.Span) is null)
            ? "a row cannot be found by its key"
            : null;

    /// <summary>Moves the database first, because SQLite ignores a WAL without a database.</summary>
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
