using System.Globalization;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using static Eos.Raft.RaftProtocol;

namespace Eos.Host;

/// <summary>
/// Manages a node's backups in a directory, each a checkpoint in a <c>NODE-TIME</c> subdirectory. Other entries are
/// ignored, so nodes can share the directory. A backup gets its final name only once verified.
/// </summary>
internal sealed class BackupFolder(string path, string node, StateSettings state)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss.fff'Z'",
        StateFile = "state.db";

    private static readonly int TimeLength = InstanceRows.Date(Instant.Epoch, TimeFormat).Length;

    private readonly string _prefix = string.Concat(node.Select(c => c is '/' or '\\' or ':' ? '_' : c)) + "-";

    /// <summary>The path of the state file of the backup in progress.</summary>
    public string PartialFile => Path.Combine(PartialFolder, StateFile);

    private string PartialFolder => Path.Combine(path, $".{_prefix}part");

    /// <summary>Lists the backups of all nodes. Returns none if the directory can't be read.</summary>
    public static IEnumerable<(string Folder, Instant Made)> ListAll(string path)
    {
        try
        {
            return [.. Enumerate(path)];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>Lists this node's backups, oldest first.</summary>
    public IReadOnlyList<(string Folder, Instant Made)> List() =>
        [.. Enumerate(path).Where(backup => Path.GetFileName(backup.Folder)[..^TimeLength] == _prefix)];

    /// <summary>Creates a backup, verifies it from disk, and only then removes the oldest backups.</summary>
    /// <exception cref="IOException">The backup failed and was removed.</exception>
    public async Task<(string Folder, StateVerdict Verdict)> MakeAsync(KvEngine engine, Instant now, int keep)
    {
        Begin();
        try
        {
            await WriteAsync(engine.Checkpoint);
            var made = Finish(now);
            foreach (var old in List().Where(other => other.Folder != made.Folder).SkipLast(keep - 1))
                Remove(old.Folder);
            return made;
        }
        finally
        {
            Discard();
        }
    }

    /// <summary>Creates an empty directory for a new backup, accessible only to the node's user.</summary>
    public void Begin()
    {
        StableStorage.CreateFolder(path);
        Discard();
        PrivateFolder.TryRestrict(Directory.CreateDirectory(PartialFolder).FullName);
    }

    /// <summary>Writes the backup with <c>copy</c>, which fills a directory and calls back with any error.</summary>
    public async Task WriteAsync(Action<string, Action<SnapshotInfo?, string?>> copy)
    {
        var copied = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        copy(PartialFolder, (_, error) => copied.SetResult(error));
        if (await copied.Task is { } failure)
            throw new IOException(failure);
    }

    public StateVerdict VerifyPartial() => Verify(PartialFolder, state);

    /// <summary>Verifies the new backup and gives it its final name.</summary>
    public (string Folder, StateVerdict Verdict) Finish(Instant now)
    {
        var folder = Path.Combine(path, _prefix + InstanceRows.Date(now, TimeFormat));
        var verdict = VerifyPartial();
        Directory.Move(PartialFolder, folder);
        StableStorage.FlushFolder(path);
        return (folder, verdict);
    }

    /// <summary>Removes the remains of an unfinished backup.</summary>
    public void Discard() => Remove(PartialFolder);

    /// <summary>Checks all rows against the backup's digest.</summary>
    /// <exception cref="IOException">The backup is damaged.</exception>
    public static StateVerdict Verify(string folder, StateSettings state)
    {
        var file = Path.Combine(folder, StateFile);
        if (!File.Exists(file))
            throw new IOException($"{file} is missing");
        try
        {
            StableStorage.Forget(file);
            var verdict = StateMaintenance.VerifyCopy(file, state);
            return verdict.Trouble is null ? verdict : throw new IOException($"{file} is damaged: {verdict.Trouble}");
        }
        catch (Exception e) when (e is SqliteFailure or StateRefused)
        {
            throw new IOException($"{file} is damaged: {(e as StateRefused)?.What ?? ErrorText.Of(e)}", e);
        }
    }

    private static void Remove(string folder)
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
    }

    private static IEnumerable<(string Folder, Instant Made)> Enumerate(string path) =>
        from folder in Directory.Exists(path) ? Directory.EnumerateDirectories(path) : []
        let made = TimeOf(Path.GetFileName(folder))
        where made is not null
        orderby made
        select (folder, made.Value);

    private static Instant? TimeOf(string name) =>
        name.Length > TimeLength
        && DateTimeOffset.TryParseExact(
            name[^TimeLength..],
            TimeFormat,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? Instant.From(time)
            : null;
}
