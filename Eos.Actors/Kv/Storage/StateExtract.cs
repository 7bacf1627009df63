using Eos.Kernel;

namespace Eos.Kv;

/// <summary>Takes key and value of a configuration row, and gives the value to keep; null drops the row.</summary>
internal delegate string? ConfigurationFilter(string key, string value);

/// <summary>
/// A checkpoint without some rows of the configuration. It is built row by row, so no page of it ever holds them.
/// </summary>
internal static class StateExtract
{
    private static readonly byte[] ConfigurationPrefix = [KeySpace.System, .. SystemKeys.Configuration];

    /// <summary>Writes a file with the name of the state into an empty folder, on stable storage.</summary>
    /// <remarks>The digest is adjusted and not computed again, so damaged rows fail the copy's verification.</remarks>
    public static StateMark Write(
        string file,
        string folder,
        string cluster,
        ConfigurationFilter filter,
        StateSettings settings,
        Func<bool> isClosing
    )
    {
        var target = Path.Combine(folder, Path.GetFileName(file));
        using var source = StateDatabase.OpenReader(file, settings, settings.PageCacheBytes);
        source.Run("BEGIN");
        var mark = StateMark.Load(source);
        using (var copy = StateDatabase.OpenBuilder(target, cluster, mark, settings))
        {
            copy.Run("BEGIN");
            var loader = new StateLoader(copy);
            var digest = mark.Machine.Digest;
            foreach (var row in StateCare.All(source, isClosing))
                digest = Copy(row, loader, filter, digest);
            loader.Flush();
            mark = mark with { Machine = mark.Machine with { Digest = digest } };
            mark.Save(copy);
            copy.Run("COMMIT");
        }

        using var handle = File.OpenHandle(target, FileMode.Open, FileAccess.ReadWrite);
        StableStorage.FlushFile(handle, target);
        StableStorage.FlushFolder(folder);
        return mark;
    }

    private static KvDigest Copy(KvRow row, StateLoader copy, ConfigurationFilter filter, KvDigest digest)
    {
        var key = row.Key.Span;
        if (!key.StartsWith(ConfigurationPrefix))
        {
            copy.Add(row);
            return digest;
        }

        digest = digest.Without(key, row.Value.Span);
        if (filter(SystemKeys.Text(key[ConfigurationPrefix.Length..]), SystemKeys.Text(row.Value.Span)) is not { } text)
            return digest;
        var value = SystemKeys.Bytes(text);
        copy.Add(row with { Value = value });
        return digest.With(key, value);
    }
}
