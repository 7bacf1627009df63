using System.Collections.Immutable;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Fst;

/// <summary>
/// What a metadata store records about itself and its disks. The rows lie beside the configuration, so `config reset`
/// and `config load` leave them alone. All methods throw EAGAIN if the store does not answer.
/// </summary>
internal sealed class StoreRows(IInstanceBook book)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private const string DiskPrefix = "store.disk.";

    /// <summary>Null: there is no such row.</summary>
    public async Task<string?> ReadAsync(string key) => (await ReadVersionedAsync(key)).Value;

    public async Task<ulong> ReadVersionAsync() => (await ReadVersionedAsync(StoreId.Row)).Version;

    /// <summary>Gives the store this id unless it has one, and returns the id that it has then.</summary>
    public async Task<string> GetOrSetIdAsync(string id)
    {
        while (true)
        {
            var (version, existing) = await ReadVersionedAsync(StoreId.Row);
            if (existing is not null)
                return existing;
            await WriteAsync(version, StoreId.Row, id);
        }
    }

    /// <summary>Records a disk before it is labelled, so that a lost label can be written again.</summary>
    public Task RegisterAsync(FsId id, string uuid) => WriteAsync(null, DiskPrefix + uuid, id.ToString());

    /// <summary>Whether a labelled disk belongs to the store.</summary>
    /// <param name="store">Null: the store has no id yet, or is restored from a time when it had none.</param>
    /// <param name="label">Null: the disk has only its id and uuid.</param>
    public async Task<bool> OwnsAsync(string? store, StoreLabel? label, string uuid)
    {
        if (label is not null)
            return store is null ? StoreId.IsUpgraded(label.Store) : label.Store == store;
        return store is null || StoreId.IsUpgraded(store) || await ReadAsync(DiskPrefix + uuid) is not null;
    }

    private async Task<(ulong Version, string? Value)> ReadVersionedAsync(string key) =>
        await book.ReadAsync(new ReadConfiguration(key, null), Timeout) is ConfigurationRead { Values: { } rows } read
            ? (read.Version, rows.GetValueOrDefault(key))
            : throw Unanswered();

    /// <summary>Changes nothing if the configuration has another version.</summary>
    private async Task WriteAsync(ulong? version, string key, string value)
    {
        var changes = ImmutableSortedDictionary<string, string?>.Empty.Add(key, value);
        var answer = await book.WriteAsync(new SetConfiguration(version, changes, null), Timeout);
        if (answer is not (ConfigurationSet or Refused { Why: Errno.Stale }))
            throw Unanswered();
    }

    private static EosException Unanswered() => new(Errno.TryAgain, "the metadata store does not answer");
}

/// <summary>The metadata store, as the filesystems of a node need it.</summary>
/// <param name="Id">Gives its id as last heard; null: it has none.</param>
/// <param name="Format">Gives the format of the instance.</param>
/// <param name="ReserveFileIds">Keeps all file ids up to this one from being used.</param>
internal sealed record MetadataStore(
    StoreRows Rows,
    Func<string?> Id,
    Func<int> Format,
    Func<ulong, Task> ReserveFileIds
)
{
    /// <summary>Goes into the labels, so that the next start notices a rollback.</summary>
    public StorePosition Position { get; init; }
}
