using System.Globalization;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using static Eos.Raft.RaftProtocol;

namespace Eos.Host;

/// <summary>
/// The backups of one node in a folder, each a checkpoint in a folder `NODE-TIME`. Whatever else lies there is left
/// alone, so that nodes can share the folder. A backup gets its name only when it is verified.
/// </summary>
internal sealed class BackupFolder(string path, string node, StateSettings state)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss.fff'Z'",
        StateFile = "state.db";

    private static readonly int TimeLength = InstanceRows.Date(Instant.Epoch, TimeFormat).Length;

    private readonly string _prefix = string.Concat(node.Select(c => c is '/' or '\\' or ':' ? '_' : c)) + "-";

    /// <summary>The state of the backup that is being made.</summary>
    public string PartFile => Path.Combine(Part, StateFile);

    private string Part => Path.Combine(path, $".{_prefix}part");

    /// <summary>The backups of all nodes. A folder that can't be read has none.</summary>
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

    /// <summary>The oldest first.</summary>
    public IReadOnlyList<(string Folder, Instant Made)> List() =>
        [.. Enumerate(path).Where(backup => Path.GetFileName(backup.Folder)[..^TimeLength] == _prefix)];

    /// <summary>Makes one, reads it back from its disk, and only then removes the oldest.</summary>
    /// <exception cref="IOException">It has failed, and nothing of it is left.</exception>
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

    /// <summary>Makes an empty folder for a new backup, which only the node's user can enter.</summary>
    public void Begin()
    {
        StableStorage.CreateFolder(path);
        Discard();
        PrivateFolder.TryClose(Directory.CreateDirectory(Part).FullName);
    }

    /// <param name="copy">Writes the state into a folder, and calls back with the error, if there is one.</param>
    public async Task WriteAsync(Action<string, Action<SnapshotInfo?, string?>> copy)
    {
        var copied = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        copy(Part, (_, error) => copied.SetResult(error));
        if (await copied.Task is { } failure)
            throw new IOException(failure);
    }

    public StateVerdict VerifyPart() => Verify(Part, state);

    /// <summary>Verifies the new backup, and gives it its name.</summary>
    public (string Folder, StateVerdict Verdict) Finish(Instant now)
    {
        var folder = Path.Combine(path, _prefix + InstanceRows.Date(now, TimeFormat));
        var verdict = VerifyPart();
        Directory.Move(Part, folder);
        StableStorage.FlushFolder(path);
        return (folder, verdict);
    }

    /// <summary>Removes what is left of a backup that was not finished.</summary>
    public void Discard() => Remove(Part);

    /// <summary>Compares all rows with the digest that the backup has of them.</summary>
    /// <exception cref="IOException">It is damaged.</exception>
    public static StateVerdict Verify(string folder, StateSettings state)
    {
        var file = Path.Combine(folder, StateFile);
        if (!File.Exists(file))
            throw new IOException($"{file} is missing");
        try
        {
            StableStorage.Forget(file);
            var verdict = StateCare.VerifyCopy(file, state);
            return verdict.Trouble is null ? verdict : throw new IOException($"{file} is damaged: {verdict.Trouble}");
        }
        catch (Exception e) when (e is SqliteFailure or StateRefused)
        {
            throw new IOException($"{file} is damaged: {(e as StateRefused)?.What ?? e.Message}", e);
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
