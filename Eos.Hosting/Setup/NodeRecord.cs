using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Configuration;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>A disk that was named by its path, and the filesystem that it is.</summary>
/// <param name="IsRemoved">`fs rm` has removed it; its path is not taken for that of a new disk.</param>
internal sealed record DiskRecord(string Path, uint Id, string Uuid, bool IsRemoved = false);

/// <summary>
/// What a node was told once and needs at every start: `node.json` in its data folder. A node that has all of that in
/// its settings has no such file.
/// </summary>
internal sealed record NodeRecord
{
    private const string FileName = "node.json";
    private static readonly Lock Changing = new();
    private static readonly JsonSerializerOptions Form = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    public string? Name { get; init; }

    /// <summary>Empty: as the command line says.</summary>
    public ImmutableArray<string> Roles { get; init; } = [];

    /// <summary>They count where the command line and its file say nothing.</summary>
    public ImmutableSortedDictionary<string, string> Settings { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The id of the token by which the node came; null: it came by none.</summary>
    public string? Token { get; init; }

    [JsonIgnore]
    public bool HasJoined => Token is not null;

    /// <summary>By this the node that gave a token tells a repeated request from a second use.</summary>
    public string Attempt { get; init; } = "";

    /// <summary>The members of the group as last heard, without this node.</summary>
    public ImmutableArray<string> Members { get; init; } = [];

    /// <summary>Paths of disks that have no number yet.</summary>
    public ImmutableArray<string> NewDisks { get; init; } = [];

    public ImmutableArray<DiskRecord> Disks { get; init; } = [];

    /// <exception cref="ConfigurationException">The file is damaged.</exception>
    public static NodeRecord Read(string folder)
    {
        var file = Path.Combine(folder, FileName);
        try
        {
            return File.Exists(file)
                ? JsonSerializer.Deserialize<NodeRecord>(File.ReadAllBytes(file), Form) ?? throw new JsonException()
                : new NodeRecord();
        }
        catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException($"{file} can't be read: {e.Message}", e);
        }
    }

    /// <summary>Returns when the change is stored.</summary>
    public static NodeRecord Change(string folder, Func<NodeRecord, NodeRecord> change)
    {
        lock (Changing)
        {
            var before = Read(folder);
            var after = change(before);
            var bytes = JsonSerializer.SerializeToUtf8Bytes(after, Form);
            if (!bytes.AsSpan().SequenceEqual(JsonSerializer.SerializeToUtf8Bytes(before, Form)))
                StableStorage.WriteFile(Path.Combine(folder, FileName), bytes);
            return after;
        }
    }

    public Config ToConfig()
    {
        var lines = Settings.Select(setting => $"{setting.Key} = {SettingsFile.Quote(setting.Value)}");
        if (HasJoined)
            lines = lines.Append($"eos.qdb.members = [{string.Join(", ", Members.Select(SettingsFile.Quote))}]");
        return ConfigurationFactory.ParseString(string.Join('\n', lines));
    }
}
