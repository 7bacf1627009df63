using System.Globalization;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;

namespace Eos.Host;

/// <summary>
/// The backups of one node in a folder, each a checkpoint in a folder `NODE-TIME`. Whatever else lies there is left
/// alone, so that nodes can share the folder. A backup gets its name only when it is verified.
/// </summary>
internal sealed class BackupFolder(string path, string node, StateSettings state)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss.fff'Z'",
        StateFile = "state.db";

    private readonly string _prefix = string.Concat(node.Select(c => c is '/' or '\\' or ':' ? '_' : c)) + "-";

    /// <summary>The oldest first.</summary>
    public IReadOnlyList<(string Folder, Instant Made)> List() =>
        !Directory.Exists(path)
            ? []
            :
            [
                .. from folder in Directory.EnumerateDirectories(path)
                let made = TimeOf(Path.GetFileName(folder))
                where made is not null
                orderby made
                select (folder, made.Value),
            ];

    /// <summary>Makes one, reads it back from its disk, and only then removes the oldest.</summary>
    /// <exception cref="IOException">It has failed, and nothing of it is left.</exception>
    public async Task<(string Folder, StateVerdict Verdict)> MakeAsync(KvEngine engine, Instant now, int keep)
    {
        var folder = Path.Combine(path, _prefix + InstanceRows.Date(now, TimeFormat));
        var part = Path.Combine(path, $".{_prefix}part");
        StableStorage.CreateFolder(path);
        Remove(part);
        try
        {
            PrivateFolder.TryClose(Directory.CreateDirectory(part).FullName); // it has the signing key
            var copied = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
            engine.Checkpoint(part, (_, trouble) => copied.SetResult(trouble));
            if (await copied.Task is { } trouble)
                throw new IOException(trouble);
            var verdict = Verify(part);
            Directory.Move(part, folder);
            StableStorage.FlushFolder(path);
            foreach (var old in List().Where(other => other.Folder != folder).SkipLast(keep - 1))
                Remove(old.Folder);
            return (folder, verdict);
        }
        finally
        {
            Remove(part);
        }
    }

    /// <summary>Compares all rows with the digest that the backup has of them.</summary>
    /// <exception cref="IOException">It is damaged.</exception>
    public StateVerdict Verify(string folder)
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

    private Instant? TimeOf(string name) =>
        name.StartsWith(_prefix, StringComparison.Ordinal)
        && DateTimeOffset.TryParseExact(
            name[_prefix.Length..],
            TimeFormat,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? Instant.From(time)
            : null;
}
