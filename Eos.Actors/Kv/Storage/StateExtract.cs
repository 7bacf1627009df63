using Eos.Kernel;

namespace Eos.Kv;

/// <summary>Returns the value to keep for a configuration row, or null to drop the row.</summary>
internal delegate string? ConfigurationFilter(string key, string value);

/// <summary>
/// Writes a checkpoint without some configuration rows. It is built row by row, so no page ever contains them.
/// </summary>
internal static class StateExtract
{
    private static readonly byte[] ConfigurationPrefix = [KeySpace.System, .. SystemKeys.Configuration];

    /// <summary>The lists of changed keys are dropped, because a key can contain a secret.</summary>
    private static readonly byte[] ChangesPrefix = [KeySpace.System, .. SystemKeys.ConfigurationChanges];

    /// <summary>Durably writes the checkpoint into an empty folder, under the state's file name.</summary>
    /// <remarks>The digest is adjusted rather than recomputed, so damaged rows fail the copy's verification.</remarks>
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
            foreach (var row in StateMaintenance.All(source, isClosing))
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
        if (key.StartsWith(ChangesPrefix))
            return digest.Without(key, row.Value.Span);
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
