using Eos.Api;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Mount;

/// <summary>Caches the items of a mounted top folder.</summary>
internal sealed class TopFolderCache(EosClient client)
{
    private Instant _readAt;

    /// <summary>The items as last read, or null if this worker has read none.</summary>
    public TopFolder? Last { get; private set; }

    /// <param name="maxAge">The age at which the items are read again, or null to accept any.</param>
    public async Task<TopFolder> GetAsync(TimeSpan? maxAge = null)
    {
        if (Last is not null && !(BootClock.Instance.Now - _readAt >= maxAge))
            return Last;

        Last = TopFolder.Of(await client.AdministerAsync("share", "top", []));
        _readAt = BootClock.Instance.Now;
        return Last;
    }

    /// <summary>Checks whether a path is in one of the items, which may have been renamed.</summary>
    public async Task<bool> ContainsAsync(string path) =>
        (Last?.NameOf(path) ?? (await GetAsync(TimeSpan.Zero)).NameOf(path)) is not null;
}
