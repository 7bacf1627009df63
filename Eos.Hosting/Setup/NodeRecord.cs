using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Configuration;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>Maps the path of a disk to the filesystem on it.</summary>
/// <param name="IsRemoved">Whether <c>fs rm</c> removed the disk, so that it is not added as a new one.</param>
internal sealed record DiskRecord(string Path, uint Id, string Uuid, bool IsRemoved = false);

/// <summary>
/// The contents of <c>node.json</c> in the data folder: values that are given once and needed at every start. The file
/// is absent if the node's settings provide all of them.
/// </summary>
internal sealed record NodeRecord
{
    private const string FileName = "node.json";
    private static readonly Lock ChangeLock = new();
    private static readonly JsonSerializerOptions JsonOptions = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
    };

    public string? Name { get; init; }

    /// <summary>The node's roles, or empty to use those on the command line.</summary>
    public ImmutableArray<string> Roles { get; init; } = [];

    /// <summary>The recorded settings. The command line and the configuration file take precedence.</summary>
    public ImmutableSortedDictionary<string, string> Settings { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The id of the token that the node joined with, or null if it did not use one.</summary>
    public string? Token { get; init; }

    [JsonIgnore]
    public bool HasJoined => Token is not null;

    /// <summary>Marks a folder that has been set up, if it has neither settings nor a store to show that.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsSetUp { get; init; }

    /// <summary>Whether the node has applied <c>eos network protect-redis</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ProtectsRedis { get; init; }

    /// <summary>The id of the join attempt, which lets the token's issuer distinguish a retry from a reuse.</summary>
    public string Attempt { get; init; } = "";

    /// <summary>The last known members of the Raft group, excluding this node.</summary>
    public ImmutableArray<string> Members { get; init; } = [];

    /// <summary>The paths of disks that have no filesystem id yet.</summary>
    public ImmutableArray<string> NewDisks { get; init; } = [];

    public ImmutableArray<DiskRecord> Disks { get; init; } = [];

    /// <exception cref="ConfigurationException">The file is corrupt or unreadable.</exception>
    public static NodeRecord Read(string folder)
    {
        var file = Path.Combine(folder, FileName);
        try
        {
            return File.Exists(file)
                ? JsonSerializer.Deserialize<NodeRecord>(File.ReadAllBytes(file), JsonOptions)
                    ?? throw new JsonException()
                : new NodeRecord();
        }
        catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException($"{file} can't be read: {ErrorText.Of(e, file)}", e);
        }
    }

    /// <summary>Applies a change to the record, stores the result durably and returns it.</summary>
    public static NodeRecord Change(string folder, Func<NodeRecord, NodeRecord> change)
    {
        lock (ChangeLock)
        {
            var before = Read(folder);
            var after = change(before);
            var bytes = JsonSerializer.SerializeToUtf8Bytes(after, JsonOptions);
            if (!bytes.AsSpan().SequenceEqual(JsonSerializer.SerializeToUtf8Bytes(before, JsonOptions)))
                StableStorage.WriteFile(Path.Combine(folder, FileName), bytes);
            return after;
        }
    }

    public Config ToConfig()
    {
        var members = ConfigurationFactory.ParseString(
            HasJoined ? $"eos.qdb.members = [{string.Join(", ", Members.Select(SettingsFile.Quote))}]" : ""
        );
        return Settings.Aggregate(members, (all, setting) =>
            all.SafeWithFallback(SettingsFile.ParseOverride($"{setting.Key}={setting.Value}"))
        );
    }
}
